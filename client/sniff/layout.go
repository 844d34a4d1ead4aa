package sniff

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"regexp"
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
	// heads counts the lines before the first row; header is nil if none of them has names.
	heads  int
	header *record
	// width is the number of cells of a row.
	width int
	// wary says that the rows of a stream are checked as they are sent.
	wary bool
	// total is a last row of sums, as it is written.
	total string
}

func (s *sheet) plan() *plan { return &s.rows }

// records are the first n of a text that are neither blank nor a rule, after skip lines.
func (d dialect) records(text []byte, skip, n int) (all []record) {
	_ = d.read(bytes.NewReader(text), skip, func(r *record) bool { // a sample is less than maxRecord
		if r.line > skip && strings.Trim(r.raw, " ") != "" && !isRule(r.raw) {
			all = append(all, r.clone())
		}
		return len(all) < n
	})
	return all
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

// body is the records without a title of narrower lines that outnumber the rows.
func body(records []record) []record {
	n, _ := width(records)
	for i := 1; i+1 < len(records); i++ {
		r, next := &records[i], &records[i+1]
		if len(r.cells) <= n || len(next.cells) != len(r.cells) {
			continue
		}
		begins := r.line > records[i-1].last+1 || next.hasValue() && !r.hasValue()
		if cells, count := width(records[i:]); begins && cells == len(r.cells) && count+maxFooter >= len(records)-i {
			return records[i:]
		}
	}
	return records
}

// maxFooter is how many lines of another width may follow the rows of a short file.
const maxFooter = 2

// layCSV finds dialect, header and fields.
func (f *File) layCSV(ctx context.Context, t *table) (*sheet, error) {
	given := f.o.Headers
	s := &sheet{rows: plan{headers: f.headers()}}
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
		if named { // the server would match the names, but only the first chunk has them
			s.rows.headers["format"], s.rows.headers["skip_lines"] = "csv", strconv.Itoa(skip)
		}
		if given["column_separator"] == "" || skip == 0 {
			s.rows.warn("the table's columns cannot be read, so the file is sent as the headers describe it: a CSV needs -H 'column_separator: ,' -H 'format: csv_with_names' -H 'enclose: \"'")
		}
		return s, nil
	}
	sample := f.lines()
	header := s.findNames(sample, candidates, t)
	if header == nil || given["skip_lines"] == "0" {
		header, s.dialect = nil, pick(sample, skip, candidates, t)
		if n, _ := width(s.records(sample, skip, topRows)); n < 2 && len(t.sources) > 1 && given["column_separator"] == "" && given["skip_lines"] != "0" {
			header = s.findNames(sample, f.withSeparators(s.dialect, rareSeparators), t)
		}
	}
	top := s.records(sample, 0, topRows+skip)
	if i := slices.IndexFunc(top, t.tooWide); i >= 0 {
		return nil, fmt.Errorf("line %d has %d fields, more than a table has columns: -H 'column_separator: …' names another separator, and -H 'line_delimiter: …' the end of a row", top[i].line, len(top[i].cells))
	}
	s.rows.described = given["column_separator"] != "" || s.separator == "\t" && !f.o.NewTable
	switch {
	case header != nil || given["skip_lines"] == "0":
	case t.fresh && !t.named && !named:
		header = s.guessHeader(sample, skip)
	default:
		if header, err = s.otherHeader(sample, skip, named, t); err != nil {
			return nil, err
		}
	}
	if s.heads = skip; header != nil {
		if err := s.takeHeader(sample, header, skip, t); err != nil {
			return nil, err
		}
	}
	s.rows.described = s.rows.described && s.heads == skip
	s.rows.bare = s.separator == "\t" && s.heads == 0 && !f.o.NewTable
	s.rows.commaLand = s.separator == ";" || s.separator == "\t" && isDecimalColumn(s.records(sample, s.heads, topRows))
	s.findPadding(sample)
	// Where the headers leave nothing open, a script gets its load without a pass over the file.
	_, enclose := given["enclose"]
	if s.quote == '\'' && !enclose && s.rows.described && !s.rows.bare {
		s.quote, s.escape = '"', (given["escape"] + "\x00")[0]
		s.rows.warn(`fields seem to be in single quotes, which are kept: -H "enclose: '" reads them as quotes`)
	}
	open := !s.rows.bare && !(s.rows.described && enclose)
	all := open && f.rereadable()
	c, err := s.resolveQuotes(ctx, f, all)
	if err != nil {
		return nil, err
	}
	if err := s.bind(sample, c, skip > 0, t); err != nil {
		return nil, err
	}
	if err := s.inspect(f, c, all || f.whole); err != nil {
		return nil, err
	}
	if open && !all && !f.whole && !s.rows.described {
		s.wary, s.rows.tidy = !enclose && c.malformed.n == 0, true
	}
	s.rows.partly = !all && !f.whole && !s.rows.bare
	s.describe(skip, named)
	return s, nil
}

// quotedWords is the header of R's write.table, the only sign that blanks separate fields.
var quotedWords = regexp.MustCompile(`^"[^"\n]*"( "[^"\n]*")+\r?\n`)

// usualSeparators are looked for in every file, tabs first.
var usualSeparators = []string{"\t", ",", ";", "|", "\x01"}

// lineDialect reads each line as one field.
func (f *File) lineDialect() (dialect, error) {
	d := dialect{separator: csv.NoSeparator, eol: "\n"}
	lf, cr := bytes.Count(f.sample, []byte("\n")), bytes.Count(f.sample, []byte("\r"))
	if text := f.o.Headers["line_delimiter"]; text != "" {
		eol, err := csv.Separator(text)
		d.eol = cmp.Or(eol, d.eol)
		return d, err
	}
	if cr > 2*lf && bytes.IndexByte(f.sample, '\r') < bytes.IndexByte(append(slices.Clip(f.sample), '\n'), '\n')-1 {
		d.eol = "\r"
	}
	return d, nil
}

// dialects are those that the headers allow.
func (f *File) dialects() ([]dialect, error) {
	given := f.o.Headers
	d, err := f.lineDialect()
	if err != nil {
		return nil, err
	}
	d.quote = '"'
	if text, ok := given["enclose"]; ok {
		d.quote = (text + "\x00")[0]
	}
	d.escape = (given["escape"] + "\x00")[0]
	separators := slices.Clip(usualSeparators)
	if quotedWords.Match(f.sample) {
		separators = append(separators, " ")
	}
	if text := given["column_separator"]; text != "" {
		sep, err := csv.Separator(text)
		if err != nil {
			return nil, err
		}
		separators = []string{sep}
	}
	return f.withSeparators(d, separators), nil
}

// rareSeparators are so common within values that only the table's names can prove them.
var rareSeparators = []string{":", " ", "~", "^", "#", "\x1f"}

// withSeparators is a dialect with each separator, and the quotes that the sample has then.
func (f *File) withSeparators(d dialect, separators []string) (all []dialect) {
	for _, d.separator = range separators {
		all = append(all, f.withQuotes(d))
	}
	return all
}

// withQuotes is a dialect with single quotes, if the headers allow those and the sample proves them.
func (f *File) withQuotes(d dialect) dialect {
	if _, fixed := f.o.Headers["enclose"]; fixed {
		return d
	}
	single := d
	if single.quote = '\''; single.provesQuotes(f.lines()) {
		return single
	}
	if _, fixed := f.o.Headers["escape"]; !fixed {
		if single.escape = '\\'; single.provesQuotes(f.lines()) {
			return single
		}
	}
	return d
}

// provesQuotes reports whether a sample leaves no doubt that the dialect's quotes are no
// apostrophes: they enclose all values of a column, or one that needs them, and none is astray.
func (d dialect) provesQuotes(sample []byte) bool {
	if bytes.IndexByte(sample, d.quote) < 0 {
		return false
	}
	records := d.records(sample, 0, topRows)
	if slices.ContainsFunc(records, func(r record) bool {
		return r.malformed && r.end != "" || slices.ContainsFunc(r.cells, func(c cell) bool { return strings.HasPrefix(c.raw, `"`) })
	}) {
		return false
	}
	n, _ := width(records)
	rows, inWholeColumns := ofWidth(records, n), 0
	for i := range n {
		quoted, plain := 0, 0
		for k, r := range rows {
			switch c := r.cells[i]; {
			case c.quoted && r.last == r.line:
				if quoted++; len(rows) > 1 && (strings.Contains(c.text, d.separator) || strings.IndexByte(c.text, d.quote) >= 0) {
					return true
				}
			case k > 0 && !c.quoted && !isNull(c.text):
				plain++
			}
		}
		if plain == 0 {
			inWholeColumns += quoted
		}
	}
	return inWholeColumns > 1
}

// pick chooses the dialect of a file without the table's names: the one whose rows are as wide
// as the table and fit it best, or else the most regular one. The first candidate wins a tie.
func pick(sample []byte, skip int, candidates []dialect, t *table) dialect {
	best, least := candidates[0], -1
	for _, d := range candidates {
		plain, bad := d, 0
		if d.separator == "\t" {
			plain.quote = 0
		}
		records := plain.records(sample, skip, topRows)
		n, _ := width(records)
		if d.separator == "\t" && (n == len(t.sources) || n > 1 && !t.fresh) {
			return d
		}
		for i := range records {
			misfit, _ := misfits(&records[i], t.sources)
			bad += misfit
		}
		if n == len(t.sources) && (least < 0 || bad < least) {
			best, least = d, bad
		}
	}
	if least >= 0 || len(candidates) == 1 {
		return best
	}
	if records := best.records(sample, skip, topRows); len(records) > 1 && !records[0].hasValue() &&
		!strings.Contains(records[0].raw, ",") && isDecimalColumn(records[1:]) {
		return best
	}
	tied := mostRegular(sample, skip, candidates)
	if tied == nil && t.fresh { // ragged rows, which are refused, are not a single column
		tied = slices.DeleteFunc(slices.Clone(candidates), func(d dialect) bool {
			records := d.records(sample, skip, topRows)
			return 2*len(ofWidth(records, 1)) >= len(records)
		})
	}
	return append(tied, best)[0]
}

// mostRegular are the dialects that give the most records of one width, and among those the most
// values: the commas of 1;2,5 are as regular as its semicolons, but leave fewer numbers.
func mostRegular(sample []byte, skip int, candidates []dialect) (best []dialect) {
	most := []int{0, 0}
	for _, d := range candidates {
		records := body(d.records(sample, skip, topRows))
		n, count := width(records)
		if n < 2 || 2*count < len(records) {
			continue
		}
		score := []int{count, 0}
		for _, r := range records {
			for _, c := range r.cells {
				if kindOfText(c.text) != anyText {
					score[1]++
				}
			}
		}
		switch slices.Compare(score, most) {
		case 1:
			best, most = []dialect{d}, score
		case 0:
			best = append(best, d)
		}
	}
	return best
}

// isDecimalColumn reports whether records are one number each, some with a comma. That would be
// in quotes if commas were the writer's separator.
func isDecimalColumn(records []record) bool {
	return slices.ContainsFunc(records, func(r record) bool { return strings.Contains(r.raw, ",") }) &&
		!slices.ContainsFunc(records, func(r record) bool { return !isNull(r.raw) && !numbers.reads(r.raw) })
}

// findPadding looks for blanks after separators, or around them in a table that is drawn.
func (s *sheet) findPadding(sample []byte) {
	if s.rows.described || s.separator == "\t" {
		return
	}
	records := s.records(sample, max(0, s.heads-1), topRows)
	// A writer may leave the blank out before a quote or an empty value.
	plain := func(r record) bool {
		return len(r.cells) > 1 && r.cells[1].raw != "" && r.cells[1].raw[0] != ' ' && !r.cells[1].quoted
	}
	padded := func(r record) bool { return strings.Contains(r.raw, s.separator+" ") }
	s.padded = len(records) > 1 && padded(records[0]) && padded(records[1]) && !slices.ContainsFunc(records, plain)
	s.aligned = s.padded && s.separator == "|" && strings.Contains(records[0].raw, " |")
	s.rows.tidy = s.rows.tidy || s.padded
}

// unusedPrefix names the fields behind the table's that the first rows leave empty.
const unusedPrefix = "__unused_"

// bind gives each field its column. told says that a header of the load skips the names.
func (s *sheet) bind(sample []byte, c *census, told bool, t *table) error {
	p, header, records := &s.rows, s.header, s.records(sample, s.heads, topRows)
	unused := func(i int) bool { return i >= len(c.values) || c.values[i].n == 0 }
	n, _ := width(records)
	var names []string
	if header != nil {
		for names = header.names(); len(records) > 0 && len(names) > n && header.cells[len(names)-1].empty(); {
			names = names[:len(names)-1]
		}
	}
	found, count := t.match(names)
	inPlace := len(names) == len(t.sources)
	for i, c := range found {
		inPlace = inPlace && (c == nil || c.name == t.sources[i].name)
	}
	switch {
	case t.fresh && !t.named:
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
		// A field that is left out must not have the name of a column.
		var others []string
		for _, c := range t.known {
			others = append(others, c.name)
		}
		for i, c := range found {
			if c == nil {
				others = append(others, names[i])
			}
		}
		others = distinct(others, strings.ToLower)[len(t.known):]
		for i, c := range found {
			if c != nil {
				p.fields = append(p.fields, &field{name: names[i], column: c.name, kind: c.kind})
			} else {
				p.fields, others = append(p.fields, &field{name: others[0]}), others[1:]
			}
		}
		p.lacking(t)
	}
	if header != nil && header.twice() != nil && !t.named {
		p.warn("the header has %s more than once: the later ones are named with _2, _3 and so on", firstOf(header.twice()))
	}
	for i := len(p.fields); i < n && !p.bare && !t.named && (unused(i) || c.values[i].line > records[len(records)-1].line); i++ { // a separator ends each row
		p.fields = append(p.fields, &field{name: unusedPrefix + strconv.Itoa(i)})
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
		// A header's value loses the blanks around it.
		p.headers["column_separator"] = strings.ReplaceAll(s.separator, " ", `\x20`)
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
	case s.header != nil && s.heads == 1:
		p.find("header on line 1")
	case s.header != nil:
		p.find("header and title on lines 1 to %d", s.heads)
	case !p.bare && s.heads == 0:
		p.find("no header")
	}
}
