package ingest

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/sql/token"
)

// mapping says how fields become columns. It is that of the connection's last load if that still holds.
func (l *Load) mapping(ctx context.Context, now time.Time) (*load.Mapping, error) {
	key := mappingKey{l.plan.Table, l.plan.Location, l.plan.Rejected != nil}
	if m := l.setup.keptMapping(key, now); m != nil {
		return m, nil
	}
	reusable := !l.spec.namesFromBody()
	m, err := l.newMapping(ctx, now)
	if err == nil && l.setup.spec != nil && reusable {
		l.setup.mapping, l.setup.mappedBy = m, key
	}
	return m, err
}

func (l *Load) newMapping(ctx context.Context, now time.Time) (_ *load.Mapping, err error) {
	h := l.spec
	o := load.MappingOptions{
		Derived: h.computed(l.plan.Table), Where: h.where, Strict: h.strict, Location: cmp.Or(h.location, l.plan.Location),
		Now: now, StringLimit: l.limits.StringLimit, MaxRow: l.limits.MaxDecodedBytes, Partial: h.update != "", Flexible: h.update == updateFlexible,
		Lossless: l.plan.Rejected != nil && (h.strict || !h.strictSet), JSONStrings: h.json, OnOmission: h.onOmission,
		Sparse:  h.json || h.parquet || h.arrow || h.csv.AnyWidth,
		Compile: func(s *load.ProgramSpec) (*load.Program, error) { return l.p.o.Compile(ctx, s) },
	}
	o.CheckKeys = l.d.part == nil // a direct write has its own rules
	if batch := l.d.Messages; batch != nil {
		o.Filter, o.Origin = batch.Filter, "COLUMNS or PRECEDING FILTER"
	}
	if h.statement != nil {
		return l.statementMapping(ctx, o)
	}
	if h.namesFromBody() {
		if err := l.readColumns(ctx); err != nil {
			return nil, err
		}
	}
	if o.Columns, err = h.fields(l.plan.Table); err != nil {
		return nil, err
	}
	return load.NewMapping(l.plan.Table, o)
}

// fields are the names of a row's fields, nil for the table's visible columns. Those of
// header hidden_columns come last.
func (h *spec) fields(t *meta.Table) ([]string, error) {
	names, paths := slices.Clip(h.columns), len(h.jsonForm.Paths)
	if names == nil && (paths > 0 || h.hiddenColumns != "") {
		for _, c := range t.Visible() {
			names = append(names, c.Name)
		}
	}
	for name := range strings.FieldsFuncSeq(h.hiddenColumns, func(r rune) bool { return r == ',' || r == ' ' }) {
		same := func(other string) bool { return strings.EqualFold(name, other) }
		if !slices.ContainsFunc(t.Columns[len(t.Visible()):], func(c meta.Column) bool { return same(c.Name) }) {
			if same(meta.SequenceColumn) { // Doris' name, which it skips too
				continue
			}
			return nil, invalid("Invalid hidden_columns: table %s has no hidden column %s", t.Name, name)
		}
		if !slices.ContainsFunc(names, same) {
			names = append(names, name)
		}
	}
	switch {
	case paths == 0:
		return names, nil
	case paths > len(names), paths < len(names) && h.hiddenColumns != "":
		return nil, invalid("Invalid jsonpaths: %d paths for the %d columns of the table", paths, len(names))
	}
	return names[:paths], nil
}

// computed are the derived columns, with the hidden ones that headers fill.
func (h *spec) computed(t *meta.Table) []load.Derived {
	all := slices.Clip(h.derived)
	switch h.merge {
	case "DELETE":
		all = append(all, load.Derived{Column: meta.DeleteSignColumn, Expr: "1"})
	case "MERGE":
		all = append(all, load.Derived{Column: meta.DeleteSignColumn, Expr: h.deleteOn, Condition: true})
	}
	if h.sequenceCol != "" && t.Sequence() == meta.SequenceColumn {
		expr := string(token.AppendName(nil, h.sequenceCol))
		if i := slices.IndexFunc(all, func(d load.Derived) bool { return strings.EqualFold(d.Column, h.sequenceCol) }); i >= 0 {
			expr = all[i].Expr
		}
		all = append(all, load.Derived{Column: meta.SequenceColumn, Expr: expr})
	}
	return all
}
