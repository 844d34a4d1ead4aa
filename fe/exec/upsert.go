package exec

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/meta"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
)

// parseUpsert reads the row alias and ON DUPLICATE KEY UPDATE that may follow the rows of an INSERT, from pos on.
func (in *inserter) parseUpsert(p *insertPlan, st *statement, pos int) (err error) {
	columns := make([]string, p.target.Width())
	for i := range columns {
		columns[i] = p.target.Column(i).Name
	}
	st.assign, err = change.ParseUpsert(&token.Lexer{Src: st.text, Pos: pos, NoBackslash: in.vars.NoBackslashEscapes()}, p.table.Name, columns)
	return err
}

// onDuplicate returns what an INSERT does with keys that exist, and whether the INSERT has to look for them.
func (in *inserter) onDuplicate(p *insertPlan, st *statement) (_ change.OnDuplicate, looks bool) {
	switch {
	case standsAlone(p.header):
		return change.Refuse, false
	case st.assign != nil:
		return change.Assign, true
	case p.header.Replace:
		// mysqldump --replace writes REPLACE for tables without a key too, where REPLACE is a plain INSERT.
		return change.Replace, p.table.Keys != meta.DuplicateKeys || !in.vars.LoadsDump()
	case p.header.Ignore:
		return change.Ignore, p.table.Keys == meta.UniqueKeys
	}
	return change.Refuse, p.table.Props.RefuseDuplicates && len(p.target.Kept()) == 0 && !in.getsNewKeys(p)
}

// getsNewKeys reports whether every row gets an automatic key and is stored right away, so that no other row can have that key.
func (in *inserter) getsNewKeys(p *insertPlan) bool {
	auto := p.table.AutoColumn()
	return auto >= 0 && p.table.Columns[auto].Key && slices.Contains(p.target.Omitted(), auto) && !in.txns.inTransaction()
}

// upsert stores the rows of an INSERT that looks for their keys, and returns the affected rows.
func (in *inserter) upsert(ctx context.Context, p *insertPlan, st *statement, on change.OnDuplicate, rows *block.Block, res *insert.Result, w *output) (int64, error) {
	switch {
	case p.table.Keys != meta.UniqueKeys:
		return 0, doriserr.New(doriserr.Analysis, "REPLACE and ON DUPLICATE KEY UPDATE need a UNIQUE KEY table, and %s is %s: use a plain INSERT", p.table.Name, modelName(p.table))
	case on == change.Assign && p.header.Replace:
		return 0, doriserr.New(doriserr.Parse, "REPLACE takes no ON DUPLICATE KEY UPDATE")
	case on == change.Assign:
		if err := in.user.Check("SELECT", meta.Scope{DB: p.db, Table: p.table.Name}); err != nil {
			return 0, err
		}
	}
	ctx, end := w.UntilGone(in.withDeadline(ctx, st, meta.OffMode))
	defer end()
	env := in.updates.changeEnv()
	env.FirstID = res.FirstID
	var n change.Counts
	err := in.beforeAutomaticRows(ctx, p.table, on, rows, res.FirstID, func(contested bool) error {
		env.Contested = contested
		var step *change.Step
		err := in.translator.withRoom(ctx, st.text, func() (err error) {
			step, err = change.NewInsert(env, p.db, p.table, rows, on, st.assign)
			return err
		})
		if err == nil {
			n, err = in.updates.runStep(ctx, p.table, step, p.header.Label, logOf(p.table, st.token))
		}
		return err
	})
	if err == nil {
		err = w.setFirstID(n.FirstID)
	}
	if err != nil {
		return 0, err
	}
	in.warnOfNoGroup(looksForKeys)
	duplicates := n.Matched
	if on == change.Assign && !env.FoundRows {
		duplicates = n.Changed
	}
	info, records, warnings := "", res.Loaded+res.Filtered, res.Filtered+len(in.user.Warnings)
	if records > 1 || p.header.Select {
		info = fmt.Sprintf("Records: %d  Duplicates: %d  Warnings: %d", records, duplicates, warnings)
	}
	return int64(n.Affected), w.OK(uint64(n.Affected), uint64(warnings), info)
}

// beforeAutomaticRows runs an upsert so that no row which is under way with an automatic id can replace a row that it adds.
// Upserts often name rows that were just inserted, so unlike a plain INSERT it waits only once it has found an id to be free.
func (in *inserter) beforeAutomaticRows(ctx context.Context, t *meta.Table, on change.OnDuplicate, rows *block.Block, firstID int64, run func(contested bool) error) error {
	at := t.AutoColumn()
	if on == change.Refuse || !t.Props.RefuseDuplicates || at < 0 || !t.Columns[at].Key {
		return run(false)
	}
	lowest, highest := int64(math.MaxInt64), int64(-1)
	for row := range rows.Rows() {
		if id := rows.Col(at).Int64(row); firstID == 0 || id < firstID {
			lowest, highest = min(lowest, id), max(highest, id)
		}
	}
	contested, err := in.srv.IDs.Contested(ctx, t, lowest, highest)
	if err != nil {
		return err
	}
	if err := run(contested); !errors.Is(err, change.ErrContested) {
		return err
	}
	if err := in.srv.IDs.Await(ctx, t, lowest, highest); err != nil {
		return err
	}
	return run(false)
}

// checkUniqueIndexes warns that an upsert ignores UNIQUE indexes, in which MySQL would look for duplicates too. It refuses an upsert
// whose keys are all automatic, since that relies on such an index and would add a row each time. Call it before rows get their ids.
func (in *inserter) checkUniqueIndexes(p *insertPlan, st *statement, rows *block.Block) error {
	if st.assign == nil && !p.header.Replace && !p.header.Ignore {
		return nil
	}
	t := p.table
	at := slices.IndexFunc(t.Indexes, func(x meta.Index) bool {
		return x.Kind == meta.UniqueIndex && slices.ContainsFunc(t.Columns, func(c meta.Column) bool { return c.Key && !inIndex(x, c.Name) })
	})
	if at < 0 {
		return nil
	}
	text := fmt.Sprintf("duplicates are found by the PRIMARY KEY only, not by UNIQUE KEY '%s'", t.Indexes[at].Name)
	auto := t.AutoColumn()
	allNew := auto >= 0 && t.Columns[auto].Key && rows.Rows() > 0 && rows.Col(auto).NullCount() == rows.Rows()
	// ORMs insert each associated row with an upsert that assigns only keys.
	onlyLinks := st.assign != nil && !slices.ContainsFunc(st.assign, func(a syntax.Assignment) bool { return !isLink(t, a.Column.Name) })
	if allNew && !onlyLinks {
		return doriserr.New(doriserr.Unsupported, "%s: give column %s a value, use a plain INSERT, or create the table with PRIMARY KEY (%s)",
			text, t.Columns[auto].Name, strings.Join(t.Indexes[at].Columns, ", "))
	}
	in.user.Warn(text)
	return nil
}

// isLink reports whether a column is in the table's key or in a foreign key.
func isLink(t *meta.Table, column string) bool {
	return slices.ContainsFunc(t.Columns, func(c meta.Column) bool { return c.Key && strings.EqualFold(c.Name, column) }) ||
		slices.ContainsFunc(t.Indexes, func(x meta.Index) bool { return x.Kind == meta.ForeignKey && inIndex(x, column) })
}

func inIndex(x meta.Index, column string) bool {
	return slices.ContainsFunc(x.Columns, func(name string) bool { return strings.EqualFold(name, column) })
}
