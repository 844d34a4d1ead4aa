package exec

import (
	"cmp"
	"context"
	"fmt"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/meta"
	"dorisgo/sql/insert"
	"dorisgo/sql/token"
)

// parseUpsert reads what follows the rows of an INSERT, from pos on.
func (s *Session) parseUpsert(c *cachedTarget, st *statement, pos int) (err error) {
	columns := make([]string, c.target.Width())
	for i := range columns {
		columns[i] = c.target.Column(i).Name
	}
	st.assign, err = change.ParseUpsert(&token.Lexer{Src: st.text, Pos: pos, NoBackslash: s.vars.NoBackslashEscapes()}, c.table.Name, columns)
	s.warnOfDivision(st.text)
	return cmp.Or(s.checkModes(st.text[pos:], c.table), err)
}

// onDuplicate is what an INSERT does with keys that exist, if it has to look for them.
func (s *Session) onDuplicate(c *cachedTarget, st *statement) (_ change.OnDuplicate, looks bool) {
	switch {
	case standsAlone(c.header):
		return change.Refuse, false
	case st.assign != nil:
		return change.Assign, true
	case c.header.Replace:
		// mysqldump --replace writes it for tables without a key too, where it is an INSERT.
		return change.Replace, c.table.Keys != meta.DuplicateKeys || !s.vars.LoadsDump()
	case c.header.Ignore:
		return change.Ignore, c.table.Keys == meta.UniqueKeys
	}
	return change.Refuse, c.table.Props.RefuseDuplicates && len(c.target.Kept()) == 0
}

// upsert stores the rows of an INSERT that looks for their keys, and returns the affected rows.
func (s *Session) upsert(ctx context.Context, c *cachedTarget, st *statement, on change.OnDuplicate, rows *block.Block, res *insert.Result, w *output) (int64, error) {
	switch {
	case c.table.Keys != meta.UniqueKeys:
		return 0, doriserr.New(doriserr.Analysis, "REPLACE and ON DUPLICATE KEY UPDATE need a UNIQUE KEY table, and %s is %s: use a plain INSERT", c.table.Name, modelName(c.table))
	case on == change.Assign && c.header.Replace:
		return 0, doriserr.New(doriserr.Parse, "REPLACE takes no ON DUPLICATE KEY UPDATE")
	case on == change.Assign:
		if err := s.user.Check("SELECT", meta.Scope{DB: c.db, Table: c.table.Name}); err != nil {
			return 0, err
		}
	}
	ctx, end := w.UntilGone(s.insertContext(ctx, st, meta.OffMode))
	defer end()
	env := s.changeEnv()
	env.FirstID = res.FirstID
	var step *change.Step
	err := s.translating(ctx, st.text, func() (err error) {
		step, err = change.NewInsert(env, c.db, c.table, rows, on, st.assign)
		return err
	})
	if err != nil {
		return 0, err
	}
	n, err := s.runStep(ctx, c.table, step, c.header.Label)
	if err == nil {
		err = s.generated(n.FirstID, w)
	}
	if err != nil {
		return 0, err
	}
	duplicates := n.Matched
	if on == change.Assign && !s.info.FoundRows() {
		duplicates = n.Changed
	}
	info, records, warnings := "", res.Loaded+res.Filtered, res.Filtered+len(s.user.Warnings)
	if records > 1 || c.header.Select {
		info = fmt.Sprintf("Records: %d  Duplicates: %d  Warnings: %d", records, duplicates, warnings)
	}
	return int64(n.Affected), w.OK(uint64(n.Affected), uint64(warnings), info)
}
