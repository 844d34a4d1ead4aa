package change

import (
	"context"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// OnDuplicate is what an INSERT does with a row whose key exists.
type OnDuplicate uint8

// The choices.
const (
	Refuse  OnDuplicate = iota // error 1062
	Ignore                     // INSERT IGNORE
	Replace                    // REPLACE
	Assign                     // ON DUPLICATE KEY UPDATE
)

// ErrContested says that an INSERT must wait for the rows that are under way with automatic ids, and then run again.
var ErrContested = doriserr.New(doriserr.Conflict, "AUTO_INCREMENT may have given a row's id to another write")

// insertion is an INSERT that looks at the rows of its keys.
type insertion struct {
	*target
	on OnDuplicate
	// rounds hold the first row for each key, then the second, and so on.
	rounds [][]proposal
	// stages are the assignments, cut wherever one uses the result of another: as in MySQL,
	// they apply from left to right. Their input has the old row and then the proposed one.
	stages []*formula
}

type proposal struct {
	row
	key int // its place in Step.keys
}

// NewInsert makes the step that inserts a copy of rows into a UNIQUE KEY table in database
// db. set is for Assign.
func NewInsert(env Env, db string, t *meta.Table, rows *block.Block, on OnDuplicate, set []syntax.Assignment) (*Step, error) {
	g, list, err := newTarget(env, db, t.Name, t, set)
	if err != nil {
		return nil, err
	}
	if rows.Bytes()+rows.Rows()*keyBytes > MaxBytes {
		return nil, ErrTooLarge
	}
	in := &insertion{target: g, on: on}
	s := &Step{table: g.table, conv: g.conv, keys: g.newKeys(), compute: in.compute, size: rows.Bytes()}
	for len(list) > 0 {
		n := 1
		for n < len(list) && !g.depends(list[n], list[:n]) {
			n++
		}
		f, err := g.newFormula(withProposed(t), list[:n], nil, nil)
		if err != nil {
			return nil, err
		}
		in.stages, list, s.size = append(in.stages, f), list[n:], s.size+f.size
	}
	own, seen := block.New(g.types), make([]int, rows.Rows())
	own.AppendBlock(rows)
	for i := range own.Rows() {
		key := s.keys.add(row{own, i}, g.keyCols)
		if seen[key] == len(in.rounds) {
			in.rounds = append(in.rounds, nil)
		}
		in.rounds[seen[key]] = append(in.rounds[seen[key]], proposal{row{own, i}, key})
		seen[key]++
	}
	return s, nil
}

// depends reports whether a may use or replace the result of earlier assignments.
func (g *target) depends(a assignment, earlier []assignment) bool {
	changed := func(name string) bool { return assigned(earlier, g.Table.ColumnByName(name)) >= 0 }
	// In the name of a field of a STRUCT, the column comes earlier.
	return assigned(earlier, a.column) >= 0 ||
		syntax.Contains(a.expr, func(c *syntax.Column) bool { return changed(c.Name) || changed(c.Table) || changed(c.DB) })
}

// withProposed is a table with each column of t a second time.
func withProposed(t *meta.Table) *meta.Table {
	wide := &meta.Table{Name: t.Name, Keys: meta.DuplicateKeys, Columns: slices.Concat(t.Columns, t.Columns)}
	for i := range wide.Columns {
		c := &wide.Columns[i]
		if c.UniqueID = int32(i); i >= len(t.Columns) {
			c.Name = proposed(c.Name)
		}
	}
	return wide
}

func (in *insertion) compute(ctx context.Context, o *outcome) error {
	present := slices.Clone(o.saw)
	for _, round := range in.rounds {
		var clashes []proposal
		for _, p := range round {
			old, counts := present[p.key], &o.counts[p.key]
			switch {
			case !old.exists() && in.Contested && in.automaticID(p.row) == 0:
				return ErrContested
			case !old.exists():
				present[p.key] = in.live(p.appendTo(o.wrote))
				counts.add(Counts{Affected: 1, FirstID: in.automaticID(p.row)})
			case in.automaticID(p.row) != 0 && in.Columns[in.AutoColumn()].Key:
				return in.duplicate(p.row) // another write has named the id, and its row is a different one
			case in.on == Assign:
				clashes = append(clashes, p)
			case in.on == Refuse && in.live(p.row).exists():
				return in.duplicate(p.row)
			case in.on == Ignore, !in.replaces(p.row, old):
				counts.Matched++
			default:
				present[p.key] = in.live(p.appendTo(o.wrote))
				counts.add(Counts{Matched: 1, Changed: 1, Affected: 2, FirstID: in.automaticID(p.row)})
			}
		}
		if err := in.assign(ctx, o, present, clashes); err != nil {
			return err
		}
	}
	return nil
}

// automaticID is the id that r was given, 0 if it brought its own.
func (in *insertion) automaticID(r row) int64 {
	if in.FirstID != 0 {
		if id := r.b.Col(in.AutoColumn()).Int64(r.i); id >= in.FirstID {
			return id
		}
	}
	return 0
}

// assign applies ON DUPLICATE KEY UPDATE to the present rows of distinct keys.
func (in *insertion) assign(ctx context.Context, o *outcome, present []row, clashes []proposal) (err error) {
	if len(clashes) == 0 {
		return nil
	}
	next := make([]row, len(clashes))
	for i, p := range clashes {
		next[i] = present[p.key]
	}
	for _, f := range in.stages {
		input := block.New(slices.Concat(in.types, in.types))
		for i, p := range clashes {
			for c := range in.types {
				input.Col(c).AppendFrom(next[i].b.Col(c), next[i].i)
				input.Col(len(in.types)+c).AppendFrom(p.b.Col(c), p.i)
			}
			input.EndRow()
			next[i] = lastRow(input)
		}
		if next, err = f.apply(ctx, next); err != nil {
			return err
		}
	}
	for i, p := range clashes {
		now, counts, err := in.write(o.wrote, present[p.key], next[i], 2)
		if err != nil {
			return err
		}
		present[p.key] = in.live(now)
		o.counts[p.key].add(counts)
	}
	return nil
}

func (t *table) duplicate(r row) error {
	var parts []string
	for _, i := range t.keyCols {
		part := "NULL"
		if c := r.b.Col(i); !c.IsNull(r.i) {
			part = token.Shown(value.AppendText(nil, c.Type(), c.Raw(r.i)))
		}
		parts = append(parts, part)
	}
	return doriserr.New(doriserr.DuplicateEntry, "Duplicate entry '%s' for key 'PRIMARY'", strings.Join(parts, "-"))
}
