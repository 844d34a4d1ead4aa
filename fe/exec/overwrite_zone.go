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
// that replaces partitions with the rows of its own day could lose the rows at their edges. Such a statement is
// refused, unless running it in the table's zone only brings those rows back. A TIMESTAMPTZ shows its offset, and gets only a warning.

// foreignPeriods returns where the session's periods split the partitions that an INSERT may replace, now or by REPLACE PARTITION.
func (in *inserter) foreignPeriods(p *insertPlan) []partition.Split {
	h, t := p.header, p.table
	if !standsAlone(h) || !h.Detect && len(h.Partitions) == 0 {
		return nil
	}
	if h.Temporary {
		t = t.Temporaries()
	}
	return partition.Splits(t, h.Partitions, in.vars.Location())
}

// isConfined reports whether a row beyond the named partitions fails an INSERT.
func (in *inserter) isConfined(p *insertPlan) bool { return !p.header.Detect && in.vars.InsertStrict() }

func partitionColumn(t *meta.Table) *meta.Column { return &t.Columns[t.Partitioning.Columns[0]] }

// checkRowPeriods is checkQueryPeriods for constant rows. Those that replace the days that the session sees always pass.
func (in *inserter) checkRowPeriods(ctx context.Context, p *insertPlan, rows *block.Block) error {
	splits := in.foreignPeriods(p)
	if splits == nil {
		return nil
	}
	in.user.WarnOnce(partition.ZoneWarning(p.table, in.vars.Location()))
	if !partitionColumn(p.table).Type.HasLocalZone() || in.isConfined(p) || in.haveSameDates(p.table, rows) {
		return nil
	}
	given := newCoverage(splits)
	for row := range rows.Rows() {
		given.add(rows.Col(p.table.Partitioning.Columns[0]), row, 1)
	}
	return in.checkSides(ctx, p, splits, given.sides)
}

// haveSameDates reports whether each row has the same date in the session as in the table's zone.
func (in *inserter) haveSameDates(t *meta.Table, rows *block.Block) bool {
	times := rows.Col(t.Partitioning.Columns[0])
	for i := range rows.Rows() {
		at := time.UnixMicro(times.Int64(i))
		if !times.IsNull(i) && at.In(in.vars.Location()).YearDay() != at.In(partition.Zone(t)).YearDay() {
			return false
		}
	}
	return true
}

// checkQueryPeriods refuses an INSERT whose query has no rows for a side of a split on which the table has rows, unless
// the table's zone fills those sides. tr translates q. The result is the environment in which the query must run.
func (in *inserter) checkQueryPeriods(ctx context.Context, p *insertPlan, text []byte, q syntax.Query, env *translate.Env, tr *translate.Translated) (*translate.Env, error) {
	splits := in.foreignPeriods(p)
	if splits == nil {
		return env, nil
	}
	in.user.WarnOnce(partition.ZoneWarning(p.table, in.vars.Location()))
	if !partitionColumn(p.table).Type.HasLocalZone() || !in.mayFollowSessionDays(ctx, p, text, q, env, tr) {
		return env, nil
	}
	given, err := in.givenSides(ctx, p, text, q, env, splits)
	if err != nil {
		return nil, err
	}
	refusal := in.checkSides(ctx, p, splits, given.sides)
	if refusal == nil || readsOtherInstants(p, tr) || !readsTarget(p, tr) {
		return env, refusal
	}
	tableEnv := inTableZone(p, env)
	meant, err := in.givenSides(ctx, p, text, q, tableEnv, splits)
	switch {
	case err != nil:
		return nil, refusal
	case slices.Equal(given.sides, meant.sides): // both zones leave out the same sides, so the query means to remove their rows
		return env, nil
	case !doriserr.Is(refusal, doriserr.Unsupported) || readsOtherTables(p, q, tr) || !meant.extends(given, p.header.Detect):
		return nil, refusal
	}
	if err := in.checkSides(ctx, p, splits, meant.sides); err != nil {
		return nil, err
	}
	in.user.WarnOnce(fmt.Sprintf("the statement ran in time zone %s, which the partitions of table %s follow", partition.Zone(p.table), p.table.Name))
	return tableEnv, nil
}

// givenSides runs the query of an INSERT to find the sides that it has rows for.
func (in *inserter) givenSides(ctx context.Context, p *insertPlan, text []byte, q syntax.Query, env *translate.Env, splits []partition.Split) (*coverage, error) {
	names, at := make([]string, p.target.Width()), -1
	for i := range names {
		names[i] = fmt.Sprint("c", i)
		if p.target.Column(i).Name == partitionColumn(p.table).Name {
			at = i
		}
	}
	if at < 0 { // a default time selects no period
		return newCoverage(splits), nil
	}
	spans := spansOf(&syntax.Derived{Query: q, Alias: "q", Columns: names}, names[at])
	plain := *env
	plain.Instants = nil
	spanned, err := in.translator.translate(ctx, text, spans, &plain)
	if err != nil {
		return nil, err
	}
	return in.readSides(ctx, spanned, splits)
}

func inTableZone(p *insertPlan, env *translate.Env) *translate.Env {
	env = new(*env)
	env.Now = env.Now.In(partition.Zone(p.table))
	return env
}

func readsTarget(p *insertPlan, tr *translate.Translated) bool {
	return slices.ContainsFunc(tr.Tables, func(ref logical.TableRef) bool { return ref.Table.ID == p.table.ID })
}

func readsOtherTables(p *insertPlan, q syntax.Query, tr *translate.Translated) bool {
	return syntax.Contains[*syntax.TableFunc](q, nil) ||
		slices.ContainsFunc(tr.Tables, func(ref logical.TableRef) bool { return ref.Table.ID != p.table.ID })
}

func readsOtherInstants(p *insertPlan, tr *translate.Translated) bool {
	return slices.ContainsFunc(tr.Tables, func(ref logical.TableRef) bool {
		return ref.Table.ID != p.table.ID && slices.ContainsFunc(ref.Table.Columns, func(c meta.Column) bool { return c.Type.IsInstant() })
	})
}

// mayFollowSessionDays reports whether the rows of a query may be those of a period of the session's zone.
func (in *inserter) mayFollowSessionDays(ctx context.Context, p *insertPlan, text []byte, q syntax.Query, env *translate.Env, tr *translate.Translated) bool {
	switch {
	case readsOtherInstants(p, tr):
		return true
	case !readsTarget(p, tr):
		return !in.isConfined(p)
	}
	// A query of the table itself is harmless if it means the same in both zones.
	other, err := in.translator.translate(ctx, text, q, inTableZone(p, env))
	return err != nil || other.SQL != tr.SQL
}

// checkSides compares the sides that a statement has rows for with those that the table has rows for.
func (in *inserter) checkSides(ctx context.Context, p *insertPlan, splits []partition.Split, given []sides) error {
	var doubted []partition.Split
	var kept []sides
	for i, sp := range splits {
		if given[i] != bothSides && (given[i] != 0 || !p.header.Detect) {
			doubted, kept = append(doubted, sp), append(kept, given[i])
		}
	}
	if doubted == nil {
		return nil
	}
	column := partitionColumn(p.table).Name
	q := spansOf(&syntax.TableName{DB: p.db, Name: p.table.Name}, column)
	q.Where = &syntax.Between{X: &syntax.Column{Name: column}, Low: instantLiteral(doubted[0].From), High: instantLiteral(doubted[len(doubted)-1].To - 1)}
	env := in.translator.env()
	env.Catalog = in.user.Catalog // to replace rows, the user need not be allowed to read them
	tr, err := translate.Query(q, env)
	if err != nil {
		return err
	}
	stored, err := in.readSides(ctx, tr, doubted)
	if err != nil {
		return err
	}
	for i, sp := range doubted {
		if lost := stored.sides[i] &^ kept[i]; lost != 0 {
			at := new(value.Clock{Zone: in.vars.Location()}).AppendExactly(nil, sp.At, value.Type{})
			return doriserr.New(doriserr.Unsupported, "the partitions of table %s are periods of %s, so replacing them in this session's time zone "+
				"would lose all rows of partition %s %s %s: run SET time_zone = '%[2]s' first", p.table.Name, partition.Zone(p.table), sp.Name, sideNames[lost], at)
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

// coverage describes the rows of a query around each of some splits.
type coverage struct {
	splits []partition.Split
	sides  []sides
	totals map[splitSide]sideTotal
}

// splitSide is one side of the split with an index.
type splitSide struct {
	split int
	side  sides
}

// sideTotal tells two sets of rows apart, by their number and a checksum of their times.
type sideTotal struct{ rows, times int64 }

func newCoverage(splits []partition.Split) *coverage {
	return &coverage{splits: splits, sides: make([]sides, len(splits)), totals: map[splitSide]sideTotal{}}
}

// extends reports whether c differs from other only on sides that other has no rows for. With detect, a partition
// that c has no rows for is not replaced, and so does not count.
func (c *coverage) extends(other *coverage, detect bool) bool {
	for at, total := range other.totals {
		if c.totals[at] != total && (c.sides[at.split] != 0 || !detect) {
			return false
		}
	}
	return len(c.totals) > 0
}

// spansOf selects a column's first and last instant, and the number of rows, in each quarter of an hour, by which all zones differ.
func spansOf(from syntax.Table, column string) *syntax.Select {
	const form = "SELECT min($), max($), count(*) FROM t GROUP BY floor($ / 900000000)"
	micros := "microsecond_timestamp(CAST(" + string(token.AppendName(nil, column)) + " AS TIMESTAMPTZ(6)))"
	q, _ := syntax.ParseQuery(strings.ReplaceAll(form, "$", micros), false) // any quoted name parses
	s := q.(*syntax.Select)
	s.From = []syntax.Table{from}
	return s
}

// readSides runs a query of spansOf.
func (in *inserter) readSides(ctx context.Context, tr *translate.Translated, splits []partition.Split) (*coverage, error) {
	found := newCoverage(splits)
	err := in.reader.readForWrite(ctx, in.newID(), tr, dispatch.Sink{Block: func(b *block.Block) error {
		for row := range b.Rows() {
			found.add(b.Col(0), row, b.Col(2).Int64(row))
			found.add(b.Col(1), row, 0)
		}
		return nil
	}})
	return found, dispatch.NotStored(err)
}

// add notes count rows at the instant that a column has in a row.
func (c *coverage) add(times *block.Column, row int, count int64) {
	if times.IsNull(row) {
		return
	}
	at := times.Int64(row)
	first := sort.Search(len(c.splits), func(i int) bool { return c.splits[i].To > at })
	for i := first; i < len(c.splits) && c.splits[i].From <= at; i++ {
		key := splitSide{i, laterSide}
		if at < c.splits[i].At {
			key.side = earlierSide
		}
		c.sides[i] |= key.side
		c.totals[key] = sideTotal{c.totals[key].rows + count, c.totals[key].times + at}
	}
}
