package files

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/json"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/function"
	"dorisgo/value"
)

const (
	maxColumns = 4096
	maxName    = 1024
)

// The columns come from a sample, so that a LIMIT need not wait for a whole lake. What does not fit them fails the read.
const (
	sampleFiles = 256
	// sampleBytes is how much JSON is searched for keys, in all files together.
	sampleBytes = 64 << 20
)

// columnSet has the columns of several files, matched by name.
type columnSet struct {
	list   []value.Column
	places map[string]int
}

// add gives a column that is there already a type for the values of both.
func (s *columnSet) add(name string, typ value.Type) {
	key := strings.ToLower(name)
	if at, ok := s.places[key]; ok {
		s.list[at].Type = commonType(s.list[at].Type, typ)
	} else if len(s.list) <= maxColumns {
		s.places[key], s.list = len(s.list), append(s.list, value.Column{Name: name, Type: typ})
	}
}

// commonType passes over the type of a column that can only be NULL.
func commonType(a, b value.Type) value.Type {
	if a.Kind == value.Invalid || b.Kind == value.Invalid {
		return cmp.Or(a, b)
	}
	return function.Wider(a, b)
}

// addAll adds the columns of one file.
func (s *columnSet) addAll(cols []value.Column) error {
	if name, ok := repeated(cols); ok {
		return doriserr.New(doriserr.Analysis, "Duplicate column name '%s'", name)
	}
	for _, c := range cols {
		s.add(c.Name, c.Type)
	}
	return nil
}

// sample is up to sampleFiles of some names, evenly spaced from the first to the last.
func sample(names []string) []string {
	out := make([]string, min(len(names), sampleFiles))
	for i := range out {
		out[i] = names[i*(len(names)-1)/max(1, len(out)-1)]
	}
	return out
}

// findColumns takes those of CSV from the first file that has any, since fields are found by position.
func (r *reading) findColumns(ctx context.Context, names []string) ([]value.Column, error) {
	set, spread := &columnSet{places: map[string]int{}}, sample(names)
	if r.columns != nil {
		err := set.addAll(r.columns)
		return set.list, err
	}
	parquet := func(f *parquetFile) error { return set.addAll(f.schema()) }
	text := func(in *load.Input) error {
		if r.format == "json" {
			return r.addKeys(set, in, sampleBytes/len(spread))
		}
		fields, err := r.fieldNames(in)
		cols := make([]value.Column, len(fields))
		for i, name := range fields {
			cols[i] = value.Column{Name: name, Type: stringType}
		}
		return cmp.Or(err, set.addAll(cols))
	}
	for _, name := range names {
		if len(set.list) > 0 && (strings.HasPrefix(r.format, "csv") || !slices.Contains(spread, name)) {
			continue
		}
		if err := r.visit(ctx, name, parquet, text); err != nil {
			return nil, err
		}
	}
	return set.list, nil
}

// addKeys adds those of the objects in about the first limit bytes of a file.
func (r *reading) addKeys(set *columnSet, in *load.Input, limit int) error {
	o, whole := r.json, []string{"row"}
	o.Paths = []json.Path{{}}
	err := decode(whole, whole, true, func(m *load.Mapping) load.Decoder { return json.NewDecoder(in, m, o) }, func(b *block.Block, _ *load.Rows) error {
		for row := range b.Rows() {
			for _, key := range json.Keys(b.Col(0).Raw(row)) {
				set.add(key, stringType)
			}
		}
		limit -= b.Bytes()
		if limit <= 0 {
			return errEnough
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// describe sends the columns. A frontend that knows no instants gets local times.
func (r *reading) describe(ctx context.Context, names []string, instants bool) error {
	cols, err := r.findColumns(ctx, names)
	if err != nil {
		return err
	}
	if len(cols) == 0 {
		cols = []value.Column{{Name: "__dummy_col"}} // as in Doris
	}
	if len(cols) > maxColumns {
		return doriserr.New(doriserr.ExceededLimit, "%s has more than %d columns", r.path, maxColumns)
	}
	for i := range cols {
		name := columnName(cols[i].Name, i)
		if len(name) > maxName || !utf8.ValidString(name) || strings.ContainsFunc(name, func(r rune) bool { return r < ' ' }) {
			return doriserr.New(doriserr.DataQuality, "%s has the invalid column name %.40q: check format and column_separator", r.path, name)
		}
		cols[i].Name, cols[i].Type = name, cmp.Or(cols[i].Type, stringType)
		if !instants {
			cols[i].Type = cols[i].Type.Local()
		}
	}
	if name, ok := repeated(cols); ok {
		return doriserr.New(doriserr.Analysis, "Duplicate column name '%s' in %s", name, r.path)
	}
	return r.send(&bepb.QueryChunk{Columns: schema.ToPB(cols)})
}

// wantsAll reports whether the query uses all columns, as * does. It must not miss one that the sample lacks.
func (r *reading) wantsAll() bool { return len(r.want) == len(r.names) }

// columnName calls columns without a name c1, c2 and so on.
func columnName(name string, index int) string {
	return cmp.Or(name, "c"+strconv.Itoa(index+1))
}

func repeated(cols []value.Column) (name string, ok bool) {
	seen := map[string]bool{}
	for _, c := range cols {
		if seen[strings.ToLower(c.Name)] {
			return c.Name, true
		}
		seen[strings.ToLower(c.Name)] = true
	}
	return "", false
}
