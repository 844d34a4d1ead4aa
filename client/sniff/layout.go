package sniff

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"dorisgo/load/csv"
)

// topRows is how many records show a dialect, and how far down a header is looked for.
const topRows = 100

// sheet is a CSV that is laid out for a table.
type sheet struct {
	rows plan
	dialect
	// heads counts the lines before the first row; names are the header's, nil without one.
	heads int
	names []string
	// total is a last row of sums, as it is written.
	total string
}

func (s *sheet) plan() *plan { return &s.rows }

// records are the first n of a text that are not blank, after skip lines.
func (d dialect) records(text []byte, skip, n int) (all []record) {
	_ = d.read(bytes.NewReader(text), skip, func(r *record) bool { // a sample is less than maxRecord
		if r.line > skip && strings.Trim(r.raw, " ") != "" {
			c := *r
			c.cells = slices.Clone(r.cells)
			all = append(all, c)
		}
		return len(all) < n
	})
	return all
}

// names are a record's cells as names of columns.
func (r *record) names() []string {
	names, taken := make([]string, len(r.cells)), map[string]bool{}
	for i, c := range r.cells {
		names[i] = columnName(c.text, i, taken)
	}
	return names
}

// width is the commonest number of cells, and how many records have it.
func width(records []record) (cells, count int) {
	counts := map[int]int{}
	for _, r := range records {
		n := len(r.cells)
		if counts[n]++; counts[n] > count || counts[n] == count && n > cells {
			cells, count = n, counts[n]
		}
	}
	return cells, count
}

// layCSV finds dialect, header and fields.
func (f *File) layCSV(ctx context.Context, t *table) (text, error) {
	given := f.o.Headers
	s := &sheet{rows: plan{headers: maps.Clone(given)}}
	if s.rows.headers == nil {
		s.rows.headers = map[string]string{}
	}
	skip, named := atoi(given["skip_lines"]), strings.HasPrefix(f.format(), "csv_with_names")
	if named {
		skip = 1 + strings.Count(f.format(), "types")
	}
	candidates, err := f.dialects()
	if err != nil {
		return nil, err
	}
	if t.sources == nil && !t.fresh {
		s.dialect, s.heads, s.rows.bare, s.rows.described = candidates[0], skip, true, true
		if given["column_separator"] == "" || skip == 0 {
			s.rows.warn("the table's columns cannot be read, so the file is sent as the headers describe it: a CSV needs -H 'column_separator: ,' -H 'format: csv_with_names' -H 'enclose: \"'")
		}
		return s, nil
	}
	sample := f.lines()
	header := s.findNames(sample, candidates, t)
	if header == nil || given["skip_lines"] == "0" {
		header, s.dialect = nil, pick(ctx, sample, skip, candidates, t)
	}
	s.rows.described = given["column_separator"] != "" || s.separator == "\t"
	if header == nil && given["skip_lines"] != "0" {
		if header, err = s.guessHeader(sample, skip, named, t); err != nil {
			return nil, err
		}
	}
	if s.heads = skip; header != nil {
		if header, err = s.takeHeader(sample, header, skip, t); err != nil {
			return nil, err
		}
	}
	s.rows.described = s.rows.described && s.heads == skip
	s.rows.bare = s.separator == "\t" && s.heads == 0 && !t.fresh
	s.rows.commaLand = s.separator == ";"
	s.settleQuotes(sample, given)
	if err := s.bind(sample, header, skip > 0, t); err != nil {
		return nil, err
	}
	if err := s.inspect(f); err != nil {
		return nil, err
	}
	s.describe(skip, named)
	return s, nil
}

// dialects are those that the headers allow, tabs first.
func (f *File) dialects() (all []dialect, err error) {
	given := f.o.Headers
	d := dialect{eol: "\n", quote: '"'}
	lf, cr := bytes.Count(f.sample, []byte("\n")), bytes.Count(f.sample, []byte("\r"))
	if text := given["line_delimiter"]; text != "" {
		if d.eol, err = csv.Separator(text); err != nil {
			return nil, err
		}
	} else if cr > 2*lf && bytes.IndexByte(f.sample, '\r') < bytes.IndexByte(append(slices.Clip(f.sample), '\n'), '\n')-1 {
		d.eol = "\r"
	}
	if text, ok := given["enclose"]; ok {
		d.quote = (text + "\x00")[0]
	}
	d.escape = (given["escape"] + "\x00")[0]
	separators := []string{"\t", ",", ";", "|", "\x01"}
	if text := given["column_separator"]; text != "" {
		sep, err := csv.Separator(text)
		if err != nil {
			return nil, err
		}
		separators = []string{sep}
	}
	for _, d.separator = range separators {
		all = append(all, d)
	}
	return all, nil
}

// findNames takes the dialect in which a record has the most names of the table, and returns
// that record if they are most of its cells or of the columns.
func (s *sheet) findNames(sample []byte, candidates []dialect, t *table) (header *record) {
	best := 0
	for _, d := range candidates {
		records := d.records(sample, 0, topRows)
		for i := range records {
			r := &records[i]
			_, found := t.match(r.names())
			// A title or a value may be one name by chance.
			lone := found == 1 && (i > 0 || len(r.cells) == 1 && len(t.sources) > 1)
			if found > best && 2*found > min(r.filled(), len(t.sources)) && !lone {
				best, header, s.dialect = found, r, d
			}
		}
	}
	return header
}

// pick chooses the dialect of a file without the table's names: the first that gives rows as
// wide as the table, or else the most regular one, with DuckDB's choice first.
func pick(ctx context.Context, sample []byte, skip int, candidates []dialect, t *table) dialect {
	for _, d := range candidates {
		if d.separator == "\t" {
			d.quote = 0
		}
		records := d.records(sample, skip, topRows)
		if n, _ := width(records); n == len(t.sources) || d.separator == "\t" && n > 1 && !t.fresh {
			d.quote = candidates[0].quote
			return d
		}
	}
	if len(candidates) == 1 {
		return candidates[0]
	}
	best, most := candidates[0], 0
	sniffed := best
	sniffed.separator = cmp.Or(sniffSeparator(ctx, sample), best.separator)
	for _, d := range append([]dialect{sniffed}, candidates...) {
		records := d.records(sample, skip, topRows)
		if n, count := width(records); n > 1 && count > most && 2*count >= len(records) {
			best, most = d, count
		}
	}
	return best
}

// misfits counts the cells of a record that their columns cannot hold, and those that they can.
func misfits(r *record, columns []column) (bad, good int) {
	for i, c := range r.cells[:min(len(r.cells), len(columns))] {
		switch k := columns[i].kind; {
		case k == anyText, isNull(c.text):
		case k.fits(c.text):
			good++
		default:
			bad++
		}
	}
	return bad, good
}

func (r *record) hasValue() bool {
	return slices.ContainsFunc(r.cells, func(c cell) bool { return numbers.reads(c.text) || dates.reads(c.text) })
}

// guessHeader finds a header that has few or none of the table's names.
func (s *sheet) guessHeader(sample []byte, skip int, named bool, t *table) (*record, error) {
	records := s.records(sample, 0, topRows)
	if len(records) == 0 {
		return nil, nil
	}
	if t.fresh {
		n, _ := width(s.records(sample, skip, topRows))
		for i := range records {
			switch r := &records[i]; {
			case len(r.cells) < n || r.filled() == 0:
			case r.hasValue() && r.line > skip && (r.filled() > 2 || r.filled() == n):
				return nil, nil
			case r.filled() >= max(n-1, min(n, 2)):
				return r, nil
			}
		}
		return nil, nil
	}
	first := &records[0]
	if named {
		return first, nil
	}
	if bad, good := misfits(first, t.sources); skip > 0 || bad == 0 || good > 0 || first.hasValue() || len(records) < 2 {
		return nil, nil
	}
	if bad, _ := misfits(&records[1], t.sources); bad > 0 {
		return nil, nil
	}
	err := fmt.Errorf("line %d looks like a header, but has other names than the table: %s. -H 'format: csv_with_names' skips it and takes the fields in the table's order, -H 'columns: …' in another",
		first.line, listOf("field", first.names()))
	if s.rows.described {
		s.rows.warn("%s", err)
		return nil, nil
	}
	return nil, err
}

// takeHeader leaves out a header and what is above it, unless that looks like rows.
func (s *sheet) takeHeader(sample []byte, header *record, skip int, t *table) (*record, error) {
	found, _ := t.match(header.names())
	columns := make([]column, len(found))
	for i, c := range found {
		if c != nil {
			columns[i] = *c
		}
	}
	for _, r := range s.records(sample, skip, topRows) {
		if r.line >= header.line {
			break
		}
		if bad, good := misfits(&r, columns); len(r.cells) == len(columns) && bad == 0 && (good > 0 || r.filled() == len(columns)) {
			err := fmt.Errorf("line %d has the names of the columns, but line %d above it looks like a row: -H 'skip_lines: %d' skips both, -H 'skip_lines: 0' loads both", header.line, r.line, header.last)
			if !s.rows.described {
				return nil, err
			}
			s.rows.warn("%s", err)
			return nil, nil
		}
	}
	s.heads, s.names = max(skip, header.last), header.names()
	s.rows.tidy = header.last > header.line // whose lines a server may count as one
	return header, nil
}

// settleQuotes keeps quotes only where the rows bear them out, and finds an escape and blanks
// after separators.
func (s *sheet) settleQuotes(sample []byte, given map[string]string) {
	if !s.rows.described && s.separator != "\t" {
		records := s.records(sample, max(0, s.heads-1), topRows)
		// A writer may leave the blank out before a quote or an empty value.
		plain := func(r record) bool {
			return len(r.cells) > 1 && r.cells[1].raw != "" && r.cells[1].raw[0] != ' ' && !r.cells[1].quoted
		}
		padded := func(r record) bool { return strings.Contains(r.raw, s.separator+" ") }
		s.padded = len(records) > 1 && padded(records[0]) && padded(records[1]) && !slices.ContainsFunc(records, plain)
		s.rows.tidy = s.rows.tidy || s.padded
	}
	if _, ok := given["enclose"]; ok {
		return
	}
	malformed := func(d dialect) (bad, quoted int) {
		records := d.records(sample, s.heads, len(sample))
		for i, r := range records {
			if r.malformed && (i < len(records)-1 || len(sample) < SampleBytes/2) { // a sample may end within quotes
				bad++
			} else if slices.ContainsFunc(r.cells, func(c cell) bool { return c.quoted }) {
				quoted++
			}
		}
		return bad, quoted
	}
	if s.rows.bare || strings.EqualFold(given["trim_double_quotes"], "true") {
		s.quote = 0
		return
	}
	bad, quoted := malformed(s.dialect)
	escaped := s.dialect
	escaped.escape = '\\'
	if _, ok := given["escape"]; bad > 0 && !ok {
		if bad, _ := malformed(escaped); bad == 0 {
			s.dialect = escaped
			return
		}
	}
	if bad > quoted || s.separator == "\t" && (bad > 0 || quoted == 0 && s.rows.described) {
		if s.quote = 0; bad > 0 {
			s.rows.warn("quotes are read as data, since %d rows have some that enclose no field; -H 'enclose: \"' reads them as quotes", bad)
		}
	}
}

// bind gives each field its column. told says that a header of the load skips the names.
func (s *sheet) bind(sample []byte, header *record, told bool, t *table) error {
	p, records := &s.rows, s.records(sample, s.heads, topRows)
	unused := func(i int) bool {
		return !slices.ContainsFunc(records, func(r record) bool { return i < len(r.cells) && !r.cells[i].empty() })
	}
	n, _ := width(records)
	names := s.names
	for header != nil && len(records) > 0 && len(names) > n && header.cells[len(names)-1].empty() {
		names = names[:len(names)-1]
	}
	found, count := t.match(names)
	inPlace := len(names) == len(t.sources)
	for i, c := range found {
		inPlace = inPlace && (c == nil || c.name == t.sources[i].name)
	}
	switch {
	case t.fresh:
		for i := range max(len(names), n) {
			x := &field{name: "c" + strconv.Itoa(i+1), kind: undecided}
			if i < len(names) {
				x.name = names[i]
			}
			if !unused(i) || header == nil || i < len(names) && !header.cells[i].empty() {
				x.column = x.name
			}
			p.fields = append(p.fields, x)
		}
		return nil
	case inPlace && count < len(names) && !told && !t.named:
		i := slices.Index(found, nil)
		return fmt.Errorf("the header has %s where the table has %s: -H 'format: csv_with_names' takes the fields in the table's order, and -H 'columns: …' names them", names[i], t.sources[i].name)
	case count == 0, inPlace, t.named:
		for _, c := range t.sources {
			p.fields = append(p.fields, &field{name: c.name, column: c.name, kind: c.kind})
		}
		if inPlace && count < len(names) && !t.named {
			p.warn("fields are taken in the table's order, though the header has other names: %s", listOf("field", names))
		}
	default:
		var extra []string
		for i, c := range found {
			x := &field{name: names[i]}
			if c != nil {
				x.column, x.kind = c.name, c.kind
			} else if !unused(i) {
				extra = append(extra, x.name)
			}
			p.fields = append(p.fields, x)
		}
		if extra != nil {
			p.warn("the table has no %s: left out", listOf("column", extra))
		}
		p.lacking(t)
	}
	for i := len(p.fields); i < n && !p.bare && !t.named && unused(i); i++ { // a separator ends each row
		p.fields = append(p.fields, &field{name: "__unused_" + strconv.Itoa(i)})
	}
	if slices.EqualFunc(p.fields, t.sources, func(x *field, c column) bool { return x.column == c.name }) {
		return nil
	}
	var list []string
	for _, x := range p.fields {
		list = append(list, Quoted(cmp.Or(x.column, x.name)))
	}
	if derived := p.headers["columns"]; derived != "" {
		list = append(list, derived)
	}
	p.headers["columns"] = strings.Join(list, ",")
	return nil
}

// describe sets the headers for what was found, and says it.
func (s *sheet) describe(skip int, named bool) {
	p := &s.rows
	if p.bare {
		p.find("tabs and no header")
	} else {
		p.find("CSV, separator %q", s.separator)
	}
	if p.headers["column_separator"] == "" && s.separator != "\t" {
		p.headers["column_separator"] = s.separator
	}
	if p.headers["line_delimiter"] == "" && s.eol != "\n" {
		p.headers["line_delimiter"] = `\r`
		p.find("CR line ends")
	}
	if s.quote != 0 {
		p.headers["enclose"] = string(s.quote)
		p.find("quotes %c", s.quote)
	}
	if s.escape != 0 {
		p.headers["escape"] = string(s.escape)
		p.find("escape %c", s.escape)
	}
	if s.padded {
		p.find("blanks after separators")
	}
	if s.heads != skip {
		if p.headers["skip_lines"] = strconv.Itoa(s.heads); named {
			p.headers["format"] = "csv"
		}
	}
	switch {
	case s.names != nil && s.heads == 1:
		p.find("header on line 1")
	case s.names != nil:
		p.find("header and title on lines 1 to %d", s.heads)
	case !p.bare && s.heads == 0:
		p.find("no header")
	}
}
