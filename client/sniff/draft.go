package sniff

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"dorisgo/client/streamload"
	"dorisgo/load"
)

// Draft is a table that is being made for some files, by all of their values; of a stream, by
// those of its sample. It keeps only the first file, whose plan gets its warnings.
type Draft struct {
	first *File
	all   plan
	// typed are the columns of the files that have their own types, and folders those of their paths.
	typed, folders []streamload.Column
	// places are those of the fields by their names, also by the other spellings that files have.
	places map[string]int
	// NullWords names the columns whose types Columns has chosen by taking words such as NA for NULL.
	NullWords []string
}

// Add makes room for a file. It refuses one with rows that the server would refuse, since a
// table that is made of the others may be wrong.
func (d *Draft) Add(ctx context.Context, f *File) (err error) {
	if f.o.NewTable = true; d.first == nil {
		d.first, d.places = f, map[string]int{}
	}
	for _, x := range foldersOf(f.source.Name) {
		if typ := x.typeName(); typ != "" {
			d.folders = merged(d.folders, streamload.Column{Name: x.name, Type: typ})
		}
	}
	switch {
	case f.format() == "parquet":
		columns, err := f.parquetColumns(ctx)
		d.typed = merged(d.typed, columns...)
		return err
	case d.typed != nil && !f.isText():
		return nil
	case !f.isText():
		return fmt.Errorf("a table cannot be made from format %s: write its CREATE TABLE", f.format())
	}
	fresh, err := freshTable(f.o.Headers)
	if err != nil {
		return err
	}
	t, err := f.lay(ctx, fresh)
	if err != nil {
		return err
	}
	if log, ok := t.(*timedLog); ok {
		d.typed = merged(d.typed, log.columns()...)
		return nil
	}
	rows, all := t.plan(), &d.all
	if rows.flaw != "" && f.o.Headers["max_filter_ratio"] == "" {
		return fmt.Errorf("%s, so no table is made. Mend the file; -H 'skip_lines: …' leaves out a title, -H 'column_separator: …' names the separator, -H 'format: lines' makes a row of each line, and -H 'max_filter_ratio: 0.1' loads the good rows if at most a tenth are bad", rows.flaw)
	}
	if all.doubt == "" && rows.doubt != "" {
		if all.doubt = rows.doubt; f != d.first {
			all.doubt = "in " + f.source.Name + ", " + rows.doubt
		}
		all.warn("%s", all.doubt)
	}
	if err := d.place(f, rows); err != nil {
		return err
	}
	for _, x := range rows.fields {
		if i, ok := d.places[x.name]; ok {
			x.evidence = all.fields[i].evidence
		}
		x.room = remembered / max(len(all.fields), 1)
	}
	if err := f.survey(ctx, t, true); err != nil {
		return err
	}
	for _, x := range rows.fields {
		if i, ok := d.places[x.name]; ok {
			all.fields[i].evidence = x.evidence
		}
	}
	all.commaLand = all.commaLand || rows.commaLand
	return nil
}

// place finds or adds the fields of a file. Keys that differ in case are different fields, and so
// are such names of one header. A name that only another file's header spells otherwise is the same.
func (d *Draft) place(f *File, rows *plan) error {
	all, taken := &d.all, map[int]string{}
	for _, x := range rows.fields {
		i, ok := d.places[x.name]
		if other := taken[i]; ok && other != "" {
			return fmt.Errorf("%s and %s are two columns here, and one in the files before: name this file first", other, x.name)
		} else if ok {
			taken[i] = x.name
		}
	}
	earlier := all.fields
	for _, x := range rows.fields {
		if _, ok := d.places[x.name]; ok || x.column == "" {
			continue
		}
		i := slices.IndexFunc(earlier, func(other *field) bool { return strings.EqualFold(other.name, x.name) })
		if i < 0 || rows.byKeys || taken[i] != "" {
			i, all.fields = len(all.fields), append(all.fields, &field{name: x.name, column: x.column, kind: undecided})
		} else {
			all.warn("%s of %s goes to column %s, whose name differs only in case", x.name, f.source.Name, all.fields[i].name)
		}
		d.places[x.name], taken[i] = i, x.name
	}
	if len(all.fields) > maxKeys && rows.byKeys {
		return errManyKeys
	}
	all.byKeys = all.byKeys || rows.byKeys
	return nil
}

// name gives each field a column of its own.
func (d *Draft) name() {
	names := make([]string, len(d.all.fields))
	for i, x := range d.all.fields {
		names[i] = x.column
	}
	var renamed []string
	for i, name := range distinct(names, strings.ToLower) {
		if d.all.fields[i].column = name; name != names[i] {
			renamed = append(renamed, names[i]+" is "+name)
		}
	}
	if renamed != nil && d.all.byKeys { // a header's plan tells of its own
		d.all.warn("some keys differ only in case, which the names of columns cannot: %s", firstOf(renamed))
	}
}

// freshTable is one that is yet to be made, with the names of the header columns if there is one.
func freshTable(headers map[string]string) (*table, error) {
	t := &table{fresh: true}
	var derived []load.Derived
	if text := headers["columns"]; text != "" {
		var names []string
		var err error
		if names, derived, err = load.ParseColumns(text); err != nil {
			return nil, err
		}
		for _, name := range names {
			t.sources = append(t.sources, column{name: name, kind: undecided})
		}
		t.known, t.named = t.sources, true
	}
	if derived != nil || headers["jsonpaths"] != "" || headers["json_root"] != "" {
		return nil, errors.New("a table cannot be made for expressions in columns, for jsonpaths or for json_root: write its CREATE TABLE")
	}
	return t.index(), nil
}

// Columns resolves the types, after the last Add.
func (d *Draft) Columns() ([]streamload.Column, error) {
	all := &d.all
	if len(all.fields)+len(d.typed) == 0 {
		return nil, errors.New("there are no columns to make a table of: the file is empty")
	}
	d.name()
	for _, x := range all.fields {
		all.decide(x, &d.first.o)
	}
	// Each file's own plan tells of its spellings.
	told := all.notes
	if err := all.resolve(&d.first.o); err != nil {
		return nil, err
	}
	all.notes = told
	for _, x := range all.fields {
		all.keepApart(x, &d.first.o)
	}
	columns := make([]streamload.Column, len(all.fields))
	for i, x := range all.fields {
		columns[i] = streamload.Column{Name: x.column, Type: x.typeName()}
		if x.nullWord && x.kind != anyText {
			d.NullWords = append(d.NullWords, x.column)
			all.warn("column %s has words such as NA, none or -, which are read as NULL", x.column)
		}
	}
	d.first.warnings, d.first.o.NullWords = append(d.first.warnings, all.warnings...), d.NullWords
	for _, c := range d.typed {
		if digits, scale, _ := digitsOf(c.Type); scale > 0 { // some writers choose the scale for each file
			c.Type = decimalType(digits, scale)
		}
		columns = merged(columns, c)
	}
	for _, c := range d.folders {
		if indexOf(columns, c.Name) < 0 {
			columns = append(columns, c)
		}
	}
	return columns, nil
}
