package sniff

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

var totalWord = regexp.MustCompile(`(?i)^\s*((grand |sub)?totals?|sum|summe|gesamt)\b`)

// inspect looks among the rows of the sample for what is none.
func (s *sheet) inspect(f *File) error {
	p := &s.rows
	if p.bare || len(p.fields) < 2 {
		return nil
	}
	columns := make([]column, len(p.fields))
	for i, x := range p.fields {
		if x.kind != undecided {
			columns[i].kind = x.kind
		}
	}
	var rows []record
	seen := map[string]bool{}
	_ = s.read(bytes.NewReader(f.lines()), s.heads, func(r *record) bool { // a sample is less than maxRecord
		what := s.clutter(r)
		switch {
		case r.line <= s.heads || r.raw == "":
		case what == "":
			c := *r
			c.cells = slices.Clone(r.cells)
			rows = append(rows[:min(2, len(rows))], c) // the first two and the last
		case !seen[what]:
			seen[what], p.tidy = true, true
			p.warn("line %d is %s: such lines are left out", r.line, what)
		}
		return true
	})
	if len(rows) < 2 || s.names == nil {
		return nil
	}
	bad, good := misfits(&rows[0], columns)
	if next, _ := misfits(&rows[1], columns); bad > 0 && good == 0 && next == 0 && !rows[0].hasValue() && !p.described {
		return fmt.Errorf("line %d, below the header, has no values but units or more names: -H 'skip_lines: %d' skips it, and -H 'format: csv_with_names' -H 'column_separator: %s' loads it",
			rows[0].line, rows[0].last, strings.ReplaceAll(s.separator, "\t", `\t`))
	}
	last := &rows[len(rows)-1]
	if i := slices.IndexFunc(last.cells, func(c cell) bool { return !c.empty() }); f.whole && i >= 0 && totalWord.MatchString(last.cells[i].text) {
		if i < len(columns) && !columns[i].kind.fits(last.cells[i].text) && !p.described {
			s.total, p.tidy = last.raw, true
			p.warn("line %d is a row of totals: left out", last.line)
		} else {
			p.warn("line %d looks like a row of totals, and is loaded as a row: -H 'where: …' can leave it out", last.line)
		}
	}
	return nil
}

// clutter says what a record is that is no row, "" for a row.
func (s *sheet) clutter(r *record) string {
	isName := func(c cell, name string) bool { return strings.EqualFold(strings.TrimSpace(c.text), name) }
	switch {
	case s.rows.bare || len(s.rows.fields) < 2:
	case len(r.cells) == 1 && r.filled() == 0:
		return "blank"
	case len(r.cells) == 1 && strings.HasPrefix(r.raw, "```"):
		return "a code fence"
	case !s.rows.described && r.filled() == 0 && !slices.ContainsFunc(r.cells, func(c cell) bool { return c.quoted }):
		return "an empty row, of separators alone"
	case s.names != nil && slices.EqualFunc(r.cells, s.names, isName):
		return "the header again"
	case s.total != "" && r.raw == s.total:
		return "a row of totals"
	}
	return ""
}

func (s *sheet) walk(r io.Reader, visit func(line int, values []item) bool) error {
	var values []item
	return s.read(r, s.heads, func(r *record) bool {
		if r.line <= s.heads || r.raw == "" || len(r.cells) != len(s.rows.fields) || s.clutter(r) != "" {
			return true
		}
		values = values[:0]
		for i, c := range r.cells {
			values = append(values, item{field: s.rows.fields[i], text: c.text, null: c.raw == `\N`})
		}
		return visit(r.line, values)
	})
}

// convert leaves a blank line for each that is no row, so that the others keep their numbers.
func (s *sheet) convert(to io.Writer, from io.Reader, first bool) error {
	w, heads := bufio.NewWriterSize(to, 64<<10), 0
	if first {
		heads = s.heads
	}
	var out []byte
	var failed error
	err := s.read(from, heads, func(r *record) bool {
		out = out[:0]
		switch {
		case r.line <= heads || s.clutter(r) != "":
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
