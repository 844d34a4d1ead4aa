package sniff

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// findNames takes the dialect in which a record has the most names of the table, and returns
// that record if they are most of its cells or of the columns.
func (s *sheet) findNames(sample []byte, candidates []dialect, t *table) (header *record) {
	best := 0
	for _, d := range candidates {
		records := d.records(sample, 0, topRows)
		for i := range records {
			if t.tooWide(records[i]) {
				continue
			}
			r := withRowNames(records, i)
			columns, found := t.match(r.names())
			written := false // an empty cell has a name only by its place
			for k, c := range columns {
				written = written || c != nil && !r.cells[k].empty()
			}
			// A title or a value may be one name by chance, but not among numbers, or below nothing but labels.
			lone := found == 1 && (i > 0 || len(r.cells) == 1 && len(t.sources) > 1) &&
				(len(t.sources) != 1 || t.sources[0].kind == anyText && slices.ContainsFunc(records[:i], func(r record) bool { return !r.isLabel() }))
			if written && found > best && 2*found > min(r.filled(), len(t.sources)) && !lone {
				best, header, s.dialect = found, r, d
			}
		}
	}
	return header
}

// withRowNames is a record as a header. R's write.table has no cell in it for the first field
// of the rows, which numbers or names them. Rows with a field too many must not pass for that,
// so its quotes are needed, around numbers too, or its blanks between fields.
func withRowNames(records []record, i int) *record {
	r, below := records[i], records[i+1:]
	if len(below) == 0 || slices.ContainsFunc(r.cells, func(c cell) bool { return !c.quoted }) {
		return &r
	}
	blanks, bare := quotedWords.MatchString(r.raw+"\n"), false
	for k, row := range below {
		if len(row.cells) != len(r.cells)+1 || !row.cells[0].quoted || !blanks && atoi(row.cells[0].text) != k+1 {
			return &r
		}
		bare = bare || slices.ContainsFunc(row.cells, func(c cell) bool { return !c.quoted && !c.empty() })
	}
	if bare || blanks {
		r.cells = append([]cell{{}}, r.cells...)
	}
	return &r
}

// misfits counts the cells of a record that their columns cannot hold, and those that they can.
func misfits(r *record, columns []column) (bad, good int) {
	for i, c := range r.cells[:min(len(r.cells), len(columns))] {
		switch k := columns[i].kind; {
		case k == anyText, k == undecided, isNull(c.text):
		case k.fits(c.text):
			good++
		default:
			bad++
		}
	}
	return bad, good
}

func (r *record) hasValue() bool {
	return slices.ContainsFunc(r.cells, func(c cell) bool { return kindOfText(c.text) != anyText })
}

// isLabel reports whether a record is a comment, or says something about the file, as
// "Account:,12345" does.
func (r *record) isLabel() bool {
	first := strings.TrimSpace(r.cells[0].text)
	return strings.HasSuffix(first, ":") || strings.HasPrefix(first, "# ")
}

// otherHeader looks for a header that has few or none of the table's names.
func (s *sheet) otherHeader(sample []byte, skip int, named bool, t *table) (*record, error) {
	records := s.records(sample, 0, topRows)
	if len(records) == 0 {
		return nil, nil
	}
	first := &records[0]
	if named {
		return withRowNames(records, 0), nil
	}
	columns := t.sources
	if t.fresh {
		columns = newProfile(records).columns
	}
	if bad, good := misfits(first, columns); skip > 0 || bad == 0 || good > 0 || first.hasValue() || len(records) < 2 {
		return nil, nil
	}
	if bad, _ := misfits(&records[1], columns); bad > 0 {
		return nil, nil
	}
	err := fmt.Errorf("line %d looks like a header, but has other names than the table: %s. -H 'format: csv_with_names' skips it and takes the fields in the table's order, -H 'columns: …' in another",
		first.line, listOf("field", first.names()))
	if s.rows.described && !t.fresh {
		s.rows.warn("%s", err)
		return nil, nil
	}
	return nil, err
}

// profile is what the columns of a file look like where no table tells, judged by the lower
// half of its first records, which is below any title.
type profile struct {
	columns []column
	rows    []record
	// used counts the columns that are not empty.
	used int
}

func newProfile(records []record) *profile {
	records = body(records)
	n, _ := width(records)
	p := &profile{columns: make([]column, n), rows: ofWidth(records, n)}
	if len(p.rows) > 0 && !p.rows[0].hasValue() { // a header comes again where files were joined
		top := p.rows[0].raw
		p.rows = p.rows[:1+len(slices.DeleteFunc(p.rows[1:], func(r record) bool { return r.raw == top }))]
	}
	if last := len(p.rows) - 1; last > 1 && p.rows[last].total() >= 0 {
		p.rows = p.rows[:last]
	}
	p.rows = p.rows[len(p.rows)/2:]
	for i := range p.columns {
		if slices.ContainsFunc(p.rows, func(r record) bool { return !r.cells[i].empty() }) {
			p.used++
		}
		for _, k := range []kind{fraction, moment, boolean} {
			if p.mostly(i, func(text string) bool { return kindOfText(text) == k }) {
				p.columns[i].kind = k
			}
		}
	}
	return p
}

// mostly reports whether more than half of a column's values pass a test.
func (p *profile) mostly(i int, test func(string) bool) bool {
	lead := 0
	for _, r := range p.rows {
		switch text := r.cells[i].text; {
		case isNull(text):
		case test(text):
			lead++
		default:
			lead--
		}
	}
	return lead > 0
}

// usualNames are words that name columns far more often than they are values.
var usualNames = strings.Fields(`id key code no nr number name firstname lastname surname given family title label description
	text comment note type category status value amount price qty quantity count date time year month email mail phone address
	street city state country region zip url user customer product item company`)

func isUsualName(text string) bool {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return len(words) > 0 && len(words) <= 2 && slices.Contains(usualNames, words[len(words)-1]) && text != "no" && text != "No"
}

func isYear(text string) bool {
	return len(text) == 4 && atoi(text) >= 1800 && atoi(text) <= 2100
}

// isCoded reports whether a text has what names seldom have.
func isCoded(text string) bool { return strings.ContainsAny(text, "0123456789@") }

// verdict is what speaks for a record as the header, and against it.
type verdict struct {
	*record
	// words counts usual names, and misfits cells that are not like the values below them.
	words, misfits int
	// values counts the cells that are like those of a row.
	values int
	// cells counts those that are filled; pandas and R leave the first one empty.
	cells int
	// sure says that no row is likely to look like it.
	sure bool
}

func (p *profile) judge(r *record) verdict {
	v := verdict{record: r, cells: r.filled()}
	if r.cells[0].empty() && v.cells > 0 {
		v.cells++
	}
	years, gaps, counted := 0, 0, r.countsUp()
	for i, c := range r.cells[:min(len(r.cells), len(p.columns))] {
		text, k := strings.TrimSpace(c.text), p.columns[i].kind
		switch recurs := slices.ContainsFunc(p.rows, func(row record) bool { return row.line != r.line && row.cells[i].text == c.text }); {
		case text == "":
			if i > 0 && k != anyText {
				gaps++
			}
		case isYear(text) && !recurs && !p.mostly(i, func(text string) bool {
			return len(text) == 4 && isDigits(text) && atoi(text) > 1700 && atoi(text) < 2200
		}):
			years++
		case counted && i > 0:
		case isNull(text) && k != anyText:
			v.values++
		case k != anyText && kindOfText(text) != k:
			v.misfits++
			v.sure = v.sure || !isCoded(text) || kindOfText(text) == moment
			if isUsualName(text) {
				v.words++
			}
		case kindOfText(text) != anyText:
			v.values++
		case recurs:
		case isUsualName(text):
			v.words, v.sure = v.words+1, true
		case !isCoded(text) && p.mostly(i, isCoded):
			v.sure = v.sure || len(p.columns) > 1
		}
	}
	indexed := r.cells[0].empty() && p.columns[0].kind == fraction && v.cells == len(r.cells) && v.values == 0
	if v.sure = v.sure || years > 1 || indexed; !v.sure && (counted || years+gaps > 0) {
		v.values++
	}
	return v
}

// countsUp reports whether the cells after the first are 1, 2, 3 or 0, 1, 2, as the months of a
// pivot table and the columns of a matrix are named.
func (r *record) countsUp() bool {
	if len(r.cells) < 3 || kindOfText(r.cells[0].text) != anyText {
		return false
	}
	first := atoi(r.cells[1].text)
	for i, c := range r.cells[1:] {
		if !isDigits(c.text) || first > 1 || atoi(c.text) != first+i {
			return false
		}
	}
	return true
}

func (v *verdict) isRow() bool { return v.values > 0 && v.values >= v.words+v.misfits }

// isPlain reports whether it is a header even where a row was expected.
func (v *verdict) isPlain() bool {
	return v.values == 0 && (v.words > 1 || v.words > 0 && v.misfits > 0)
}

// beats reports whether it is the header rather than a record above it, which is a title then.
func (v *verdict) beats(above *verdict) bool {
	switch {
	case above.isLabel():
		return v.sure || above.misfits == 0
	case v.isPlain() && v.words > above.words, v.cells > above.cells && v.misfits > above.misfits:
		return true
	}
	return above.words == 0 && (v.cells > above.cells && (v.sure || !above.sure) || v.misfits > 0 && v.line > above.last+1)
}

// guessHeader finds the header of a file that has no table yet, by how it differs from the
// rows. What it cannot be sure of, it notes as the plan's doubt.
func (s *sheet) guessHeader(sample []byte, skip int) *record {
	records := s.records(sample, 0, topRows+skip)
	p := newProfile(s.records(sample, skip, topRows))
	if len(p.columns) == 0 {
		p = newProfile(records)
	}
	var best, skipped *verdict
	rows, first, title := 0, 0, 0
	for i := 0; i < len(records) && rows < 3; i++ {
		r := withRowNames(records, i)
		if !spans(r, p.rows) {
			continue
		}
		v := p.judge(r)
		switch {
		case 2*v.cells <= p.used || v.cells == 0:
			if first == 0 && r.line > skip && v.misfits > 0 && v.values == 0 {
				title = r.line
			}
		case r.line <= skip:
			if skipped == nil || v.words > skipped.words || v.words == skipped.words && v.filled() >= skipped.filled() {
				skipped = &v
			}
		case v.isRow() && r.isLabel():
		case v.isRow():
			if rows++; first == 0 {
				first = r.line
			}
		case rows > 0 && best != nil, (rows > 0 || skipped != nil) && !v.isPlain():
			rows++
		case best == nil || v.beats(best):
			best = &v
		case !v.sure:
			rows++
		}
	}
	switch {
	case best == nil && skipped != nil:
		return skipped.record
	case best == nil && title > 0:
		s.rows.flaw = fmt.Sprintf("line %d looks like a title, but no header follows it", title)
	case best == nil && first > 0:
		s.rows.doubt = fmt.Sprintf("no line looks like a header, so the columns are named c1, c2 and so on. If line %d is one, give -H 'skip_lines: %d'", first, first)
	case best != nil && !best.sure:
		s.rows.doubt = fmt.Sprintf("line %d is taken for the header, though it looks like the rows. If it is one of them, give -H 'skip_lines: 0'", best.line)
	}
	if best == nil {
		return nil
	}
	return best.record
}

// spans reports whether a record is as wide as some rows of one width, but for separators that
// end either.
func spans(r *record, rows []record) bool {
	if len(rows) == 0 {
		return false
	}
	n := min(len(r.cells), len(rows[0].cells))
	filled := func(r record) bool {
		return slices.ContainsFunc(r.cells[n:], func(c cell) bool { return !c.empty() })
	}
	return !filled(*r) && !slices.ContainsFunc(rows, filled)
}

// ofWidth are the records with n cells, not all of them empty.
func ofWidth(records []record, n int) []record {
	return slices.DeleteFunc(slices.Clone(records), func(r record) bool { return len(r.cells) != n || r.filled() == 0 })
}
