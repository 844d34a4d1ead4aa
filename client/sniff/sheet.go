package sniff

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dorisgo/load/csv"
)

var (
	totalWord = regexp.MustCompile(`(?i)^\s*((grand |sub)?totals?|sum|summe|gesamt)\b`)
	// rowCount is the last line of psql and sqlcmd.
	rowCount = regexp.MustCompile(`^\(\d+ rows?( affected)?\)$`)
)

// total is the place of a record's first value if that is a word for a sum, or else -1.
func (r *record) total() int {
	if i := slices.IndexFunc(r.cells, func(c cell) bool { return !c.empty() }); i >= 0 && totalWord.MatchString(r.cells[i].text) {
		return i
	}
	return -1
}

// inspect reports the records that are not rows. all says that the census is of the whole file.
func (s *sheet) inspect(f *File, c *census, all bool) error {
	p := &s.rows
	const flaw = "line %d has the wrong number of fields: %d, not %d"
	if n := len(p.fields); len(c.top) > 0 && len(c.top[0].cells) != n {
		p.flaw = fmt.Sprintf(flaw, c.top[0].line, len(c.top[0].cells), n)
	} else if c.uneven.n > 0 {
		p.flaw = fmt.Sprintf(flaw, c.uneven.line, c.cells, n)
	}
	if p.bare {
		return nil
	}
	if c.shuffled.n > 0 {
		return fmt.Errorf("line %d is a header with the names in another order: load the parts as files of their own", c.shuffled.line)
	}
	p.tidy = p.tidy || c.marked || c.clutter != nil
	p.omitted = s.omissions(c, true)
	if all && len(c.top) == 0 && s.heads > 0 && p.tidy { // the server, which would say so, gets no header
		p.warn("no row follows the header on line %d: if the file has rows, name their ends with -H 'line_delimiter: …'", s.heads)
	}
	if len(c.top) < 2 || s.header == nil || len(p.fields) < 2 {
		return nil
	}
	columns := make([]column, len(p.fields))
	copy(columns, newProfile(s.records(f.lines(), s.heads, topRows)).columns)
	for i, x := range p.fields {
		if x.kind != undecided {
			columns[i].kind = x.kind
		}
	}
	first := &c.top[0]
	bad, good := misfits(first, columns)
	if next, _ := misfits(&c.top[1], columns); bad > 0 && good == 0 && next == 0 && !first.hasValue() && !p.described {
		return fmt.Errorf("line %d, below the header, has no values but units or more names: -H 'skip_lines: %d' skips it, and -H 'format: csv_with_names' -H 'column_separator: %s' loads it",
			first.line, first.last, strings.ReplaceAll(s.separator, "\t", `\t`))
	}
	if i := c.bottom.total(); all && i >= 0 {
		if i < len(columns) && !columns[i].kind.fits(c.bottom.cells[i].text) && !p.described {
			s.total, p.tidy = c.bottom.raw, true
			p.warn("line %d is a row of totals: left out", c.bottom.line)
		} else {
			p.warn("line %d looks like a row of totals, and is loaded as a row: -H 'where: …' can leave it out", c.bottom.line)
		}
	}
	return nil
}

// omissions tell of all that a census has seen and the table will not get.
func (s *sheet) omissions(c *census, converted bool) (n notes) {
	for _, k := range c.clutter {
		if converted {
			n.warn("line %d is %s: such lines are left out (%d in all)", k.line, k.what, k.n)
		}
	}
	// Among rows of several fields an empty line is none.
	if c.empty.n > 0 && s.width == 1 {
		n.warn("line %d is empty: such lines are left out (%d in all)", c.empty.line, c.empty.n)
	}
	var names []string
	var values tally
	for i, x := range s.rows.fields[:min(len(s.rows.fields), len(c.values))] {
		n.warnOfCode(x, c.codes[i])
		if v := c.values[i]; x.column == "" && v.n > 0 {
			names = append(names, strings.Replace(x.name, unusedPrefix+strconv.Itoa(i), "for field "+strconv.Itoa(i+1), 1))
			values = tally{n: values.n + v.n, line: min(cmp.Or(values.line, v.line), v.line)}
		}
	}
	if names != nil {
		n.warn("the table has no %s: left out (%s, from line %d)", listOf("column", names), counted(values.n, "value"), values.line)
	}
	return n
}

func (s *sheet) audit(r io.Reader, converted bool) notes {
	if !converted && s.width > 1 && !slices.ContainsFunc(s.rows.fields, func(x *field) bool { return x.column == "" }) {
		return notes{}
	}
	c := &census{width: s.width}
	_ = s.read(r, s.heads, func(r *record) bool { // the load meets the same error
		if r.line > s.heads {
			c.add(s, r)
		}
		return true
	})
	return s.omissions(c, converted)
}

// clutter names the kind of a record that is not a row, and is "" for a row.
func (s *sheet) clutter(r *record) string {
	written := func(c cell) bool { return c.quoted || !c.empty() }
	switch {
	case s.rows.bare:
	case s.header != nil && (s.width > 1 || r.marked) && slices.EqualFunc(r.cells, s.header.cells, sameName):
		return "the header again"
	case s.width < 2:
	case len(r.cells) == 1 && strings.Trim(r.raw, " \t\r\x1a") == "":
		return "blank"
	case len(r.cells) == 1 && strings.HasPrefix(r.raw, "```"):
		return "a code fence"
	case len(r.cells) == 1 && rowCount.MatchString(r.raw):
		return "a count of the rows"
	case (len(r.cells) == 1 || s.header != nil && !s.rows.described) && isRule(r.raw):
		return "a rule"
	case !s.rows.described && !slices.ContainsFunc(r.cells, written):
		return "an empty row, of separators alone"
	case s.total != "" && r.raw == s.total:
		return "a row of totals"
	}
	return ""
}

// isRule reports whether a line is one of those that SQL clients and Markdown draw in a table.
func isRule(line string) bool {
	return strings.Trim(line, "-+|:,; \t") == "" && strings.Contains(line, "--")
}

func sameName(a, b cell) bool {
	return strings.EqualFold(strings.TrimSpace(a.text), strings.TrimSpace(b.text))
}

// isShuffledHeader reports whether a record that is not the header has all of its names.
func (s *sheet) isShuffledHeader(r *record) bool {
	if s.header == nil || len(r.cells) != len(s.header.cells) || len(r.cells) < 2 {
		return false
	}
	if d := len(r.raw) - len(s.header.raw); max(d, -d) > 2*len(r.cells) { // more than quotes explain
		return false
	}
	for _, name := range s.header.cells {
		if !slices.ContainsFunc(r.cells, func(c cell) bool { return sameName(c, name) }) {
			return false
		}
	}
	return !r.hasValue()
}

func (s *sheet) walk(r io.Reader, visit func(line int, values []item) bool) error {
	var values []item
	return s.read(r, s.heads, func(r *record) bool {
		if r.line <= s.heads || r.raw == "" || len(r.cells) != len(s.rows.fields) || s.clutter(r) != "" {
			return true
		}
		values = values[:0]
		for i, c := range r.cells {
			values = append(values, item{field: s.rows.fields[i], text: c.text, enclosed: c.quoted, null: c.raw == `\N` && s.separator != csv.NoSeparator})
		}
		return visit(r.line, values)
	})
}

// convert leaves a blank line for each record that is not a row, so that the others keep their numbers.
func (s *sheet) convert(to io.Writer, from io.Reader, first bool) error {
	w, heads := bufio.NewWriterSize(to, 64<<10), 0
	if first {
		heads = s.heads
	}
	var out []byte
	var failed error
	err := s.read(from, heads, func(r *record) bool {
		out = out[:0]
		skipped := r.line <= heads || s.clutter(r) != ""
		if s.wary && !skipped {
			if failed = s.surprise(r); failed != nil {
				return false
			}
		}
		switch {
		case skipped:
			out = append(out, strings.Repeat(s.eol, r.last-r.line)...)
		case len(r.cells) != len(s.rows.fields): // for the server to tell of
			out = append(out, r.raw...)
		default:
			out = s.appendRow(out, r)
		}
		out = append(out, r.end...)
		_, failed = w.Write(out)
		return failed == nil
	})
	if err = errors.Join(err, failed); err != nil {
		return err
	}
	return w.Flush()
}

func (s *sheet) appendRow(out []byte, r *record) []byte {
	for i, c := range r.cells {
		if i > 0 {
			out = append(out, s.separator...)
		}
		switch text := s.rows.fields[i].spelled(c.text); {
		case text == c.text:
			out = append(out, c.raw...)
		case c.quoted:
			out = append(append(append(out, s.quote), text...), s.quote)
		default:
			out = append(out, text...)
		}
	}
	return out
}
