package exec

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/meta"
	"dorisgo/sql/logical"
	"dorisgo/sql/partition"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// The partitions of instants are periods of the table's zone. A session in another zone has other days, so a statement
// that replaces partitions with the rows of its own day could lose the rows at their edges. It always runs in the
// session's zone: with a warning, or not at all. A TIMESTAMPTZ shows its offset, and gets only the warning.

// foreignPeriods are the splits of the partitions that the rows of an INSERT may replace, now or by REPLACE PARTITION.
func (s *Session) foreignPeriods(c *cachedTarget) []partition.Split {
	h, t := c.header, c.table
	if !standsAlone(h) || !h.Detect && len(h.Partitions) == 0 {
		return nil
	}
	if h.Temporary {
		t = t.Temporaries()
	}
	return partition.Splits(t, h.Partitions, s.vars.Location())
}

// confined reports whether a row beyond the named partitions fails an INSERT.
func (s *Session) confined(c *cachedTarget) bool { return !c.header.Detect && s.vars.InsertStrict() }

func partitionColumn(t *meta.Table) *meta.Column { return &t.Columns[t.Partitioning.Columns[0]] }

func errForeignPeriods(t *meta.Table, loss string) error {
	return doriserr.New(doriserr.Unsupported, "the partitions of table %s are periods of %s, so replacing them in this session's time zone %s: "+
		"run SET time_zone = '%[2]s' first", t.Name, partition.Zone(t), loss)
}

const mayLoseEdges = "could lose the rows at their edges"

// checkRowPeriods refuses constant rows that would replace another day than the one that the session sees.
func (s *Session) checkRowPeriods(c *cachedTarget, rows *block.Block) error {
	if s.foreignPeriods(c) == nil {
		return nil
	}
	if partitionColumn(c.table).Type.HasLocalZone() && !s.confined(c) && !s.haveSameDates(c.table, rows) {
		return errForeignPeriods(c.table, mayLoseEdges)
	}
	s.user.WarnOnce(partition.ZoneWarning(c.table, s.vars.Location()))
	return nil
}

// haveSameDates reports whether each row has the same date in the session as in the table's zone.
func (s *Session) haveSameDates(t *meta.Table, rows *block.Block) bool {
	times := rows.Col(t.Partitioning.Columns[0])
	for i := range rows.Rows() {
		at := time.UnixMicro(times.Int64(i))
		if !times.IsNull(i) && at.In(s.vars.Location()).YearDay() != at.In(partition.Zone(t)).YearDay() {
			return false
		}
	}
	return true
}

// checkQueryPeriods refuses an INSERT whose query q, which tr translates, has no rows for a side of a split that has some now.
func (s *Session) checkQueryPeriods(ctx context.Context, c *cachedTarget, text []byte, q syntax.Query, env *translate.Env, tr *translate.Translated) error {
	splits := s.foreignPeriods(c)
	if splits == nil {
		return nil
	}
	s.user.WarnOnce(partition.ZoneWarning(c.table, s.vars.Location()))
	if !partitionColumn(c.table).Type.HasLocalZone() || !s.mayFollowSessionDays(ctx, c, text, q, env, tr) {
		return nil
	}
	given, err := s.givenSides(ctx, c, text, q, env, splits)
	if err != nil {
		return err
	}
	refusal := s.checkSides(ctx, c, splits, slices.Clone(given))
	if refusal == nil || readsOtherInstants(c, tr) || !readsTarget(c, tr) {
		return refusal
	}
	// If the table's own zone leaves out the same sides, the query means to remove their rows.
	meant, err := s.givenSides(ctx, c, text, q, inTableZone(c, env), splits)
	if err == nil && slices.Equal(given, meant) {
		return nil
	}
	return refusal
}

// givenSides runs the query of an INSERT to find the sides that it has rows for.
func (s *Session) givenSides(ctx context.Context, c *cachedTarget, text []byte, q syntax.Query, env *translate.Env, splits []partition.Split) ([]sides, error) {
	names, at := make([]string, c.target.Width()), -1
	for i := range names {
		names[i] = fmt.Sprint("c", i)
		if c.target.Column(i).Name == partitionColumn(c.table).Name {
			at = i
		}
	}
	if at < 0 {
		return nil, errForeignPeriods(c.table, mayLoseEdges)
	}
	spans := spansOf(&syntax.Derived{Query: q, Alias: "q", Columns: names}, names[at])
	spanned, err := s.translateTree(ctx, text, spans, withoutInstants(env))
	if err != nil {
		return nil, err
	}
	return s.readSides(ctx, spanned, splits)
}

func inTableZone(c *cachedTarget, env *translate.Env) *translate.Env {
	env = new(*env)
	env.Now = env.Now.In(partition.Zone(c.table))
	return env
}

func readsTarget(c *cachedTarget, tr *translate.Translated) bool {
	return slices.ContainsFunc(tr.Tables, func(ref logical.TableRef) bool { return ref.Table.ID == c.table.ID })
}

func readsOtherInstants(c *cachedTarget, tr *translate.Translated) bool {
	return slices.ContainsFunc(tr.Tables, func(ref logical.TableRef) bool {
		return ref.Table.ID != c.table.ID && slices.ContainsFunc(ref.Table.Columns, func(c meta.Column) bool { return c.Type.IsInstant() })
	})
}

func withoutInstants(env *translate.Env) *translate.Env {
	env = new(*env)
	env.Instants = nil
	return env
}

// mayFollowSessionDays reports whether the rows of a query may be those of a period of the session's zone.
func (s *Session) mayFollowSessionDays(ctx context.Context, c *cachedTarget, text []byte, q syntax.Query, env *translate.Env, tr *translate.Translated) bool {
	switch {
	case readsOtherInstants(c, tr):
		return true
	case !readsTarget(c, tr):
		return !s.confined(c)
	}
	// A query of the table itself is harmless if it means the same in both zones.
	other, err := s.translateTree(ctx, text, q, inTableZone(c, env))
	return err != nil || other.SQL != tr.SQL
}

// checkSides compares the sides that a statement has rows for with those that the table has rows for.
func (s *Session) checkSides(ctx context.Context, c *cachedTarget, splits []partition.Split, given []sides) error {
	var doubted []partition.Split
	for i, sp := range splits {
		if given[i] != bothSides && (given[i] != 0 || !c.header.Detect) {
			doubted, given[len(doubted)] = append(doubted, sp), given[i]
		}
	}
	if doubted == nil {
		return nil
	}
	column := partitionColumn(c.table).Name
	q := spansOf(&syntax.TableName{DB: c.db, Name: c.table.Name}, column)
	q.Where = &syntax.Between{X: &syntax.Column{Name: column}, Low: instantLiteral(doubted[0].From), High: instantLiteral(doubted[len(doubted)-1].To - 1)}
	env := s.env()
	env.Catalog = s.user.Catalog // to replace rows, the user need not be allowed to read them
	tr, err := translate.Query(q, env)
	if err != nil {
		return err
	}
	stored, err := s.readSides(ctx, tr, doubted)
	if err != nil {
		return err
	}
	for i, sp := range doubted {
		if lost := stored[i] &^ given[i]; lost != 0 {
			at := new(value.Clock{Zone: s.vars.Location()}).AppendExactly(nil, sp.At, value.Type{})
			return errForeignPeriods(c.table, fmt.Sprintf("would lose all rows of partition %s %s %s", sp.Name, sideNames[lost], at))
		}
	}
	return nil
}

func instantLiteral(at int64) syntax.Expr {
	return &syntax.Literal{Kind: syntax.String, Value: string(new(value.Clock).Append(nil, at, value.MaxDateTimeScale))}
}

// sides says on which sides of a split there are rows.
type sides uint8

const (
	earlierSide sides = 1 << iota
	laterSide
	bothSides = earlierSide | laterSide
)

var sideNames = [...]string{earlierSide: "before", laterSide: "since", bothSides: "around"}

// spansOf selects the first and the last instant of a column in each quarter of an hour, by which all zones differ.
func spansOf(from syntax.Table, column string) *syntax.Select {
	const form = "SELECT min($), max($) FROM t GROUP BY floor($ / 900000000)"
	micros := "microsecond_timestamp(CAST(" + string(token.AppendName(nil, column)) + " AS TIMESTAMPTZ(6)))"
	q, _ := syntax.ParseQuery(strings.ReplaceAll(form, "$", micros), false) // any quoted name parses
	s := q.(*syntax.Select)
	s.From = []syntax.Table{from}
	return s
}

// readSides runs a query of spansOf.
func (s *Session) readSides(ctx context.Context, tr *translate.Translated, splits []partition.Split) ([]sides, error) {
	found := make([]sides, len(splits))
	note := func(at int64) {
		first := sort.Search(len(splits), func(i int) bool { return splits[i].To > at })
		for i := first; i < len(splits) && splits[i].From <= at; i++ {
			if at < splits[i].At {
				found[i] |= earlierSide
			} else {
				found[i] |= laterSide
			}
		}
	}
	err := s.readForWrite(ctx, s.newID(), tr, dispatch.Sink{Block: func(b *block.Block) error {
		for row := range b.Rows() {
			if !b.Col(0).IsNull(row) {
				note(b.Col(0).Int64(row))
				note(b.Col(1).Int64(row))
			}
		}
		return nil
	}})
	return found, dispatch.NotStored(err)
}
