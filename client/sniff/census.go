package sniff

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// tally counts the records of a kind, and keeps the lines of the first.
type tally struct{ n, line, last int }

func (t *tally) add(r *record) {
	if t.n++; t.n == 1 {
		t.line, t.last = r.line, r.last
	}
}

// note counts a line.
func (t *tally) note(line int) { t.add(&record{line: line, last: line}) }

// clutter is the lines of one kind that are not rows.
type clutter struct {
	what string
	tally
}

// census is what the records below the header are in some dialect.
type census struct {
	// width is the number of cells that a row should have.
	width int
	// malformed records have a quote that encloses no field; runaway are those of them that
	// continue over several lines, and merged those that would be whole rows without quotes.
	quoted, malformed, runaway, merged tally
	// ragged have another width than that, and uneven than the first row; the first of those
	// has cells.
	ragged, uneven tally
	cells          int
	// shuffled are headers with the names in another order.
	shuffled tally
	// backslash says that one stands before a quote in a malformed or ragged record; marked
	// that a record begins with a byte order mark.
	backslash, marked bool
	clutter           []clutter
	// empty are the lines without a byte that a row follows, and pending those that none has yet.
	empty, pending tally
	// values are those of each field.
	values []tally
	// codes are the first of each field with a leading zero.
	codes []witness
	// top are the first two rows, and bottom is the last.
	top    []record
	bottom record
}

// count takes the census of the whole file, or else of its sample.
func (s *sheet) count(ctx context.Context, f *File, d dialect, all bool) (*census, error) {
	records := d.records(f.lines(), s.heads, topRows)
	c := &census{}
	c.width, _ = width(records)
	if h := s.header; h != nil && !spans(h, ofWidth(records, c.width)) {
		c.width = len(h.cells)
	}
	s.width = c.width
	return c, f.scan(ctx, all, func(r io.Reader) error {
		return d.read(r, s.heads, func(r *record) bool {
			// A sample may end within quotes.
			if r.line > s.heads && (all || f.whole || r.end != "") {
				c.add(s, r)
			}
			return ctx.Err() == nil
		})
	})
}

func (c *census) add(s *sheet, r *record) {
	c.marked = c.marked || r.marked
	if r.raw == "" {
		c.pending.add(r)
		return
	}
	if what := s.clutter(r); what != "" {
		i := slices.IndexFunc(c.clutter, func(k clutter) bool { return k.what == what })
		if i < 0 {
			i, c.clutter = len(c.clutter), append(c.clutter, clutter{what: what})
		}
		c.clutter[i].add(r)
		return
	}
	c.empty, c.pending = tally{n: c.empty.n + c.pending.n, line: cmp.Or(c.empty.line, c.pending.line)}, tally{}
	for i, cell := range r.cells[:min(len(r.cells), maxKeys+1)] {
		if i == len(c.values) {
			c.values, c.codes = append(c.values, tally{}), append(c.codes, witness{})
		}
		if !cell.empty() {
			c.values[i].add(r)
			noteCode(&c.codes[i], r.line, cell.text)
		}
	}
	switch {
	case r.malformed:
		if c.malformed.add(r); r.last > r.line {
			c.runaway.add(r)
		}
	case s.isMerged(r):
		c.merged.add(r)
	case slices.ContainsFunc(r.cells, func(c cell) bool { return c.quoted }):
		c.quoted.add(r)
	}
	if len(r.cells) != c.width {
		c.ragged.add(r)
	}
	if len(c.top) > 0 && len(r.cells) != len(c.top[0].cells) {
		if c.uneven.add(r); c.uneven.n == 1 {
			c.cells = len(r.cells)
		}
	}
	if r.malformed || len(r.cells) != c.width {
		c.backslash = c.backslash || strings.Contains(r.raw, `\"`)
	}
	if s.isShuffledHeader(r) {
		c.shuffled.add(r)
	}
	if len(c.top) < 2 {
		c.top = append(c.top, r.clone())
	}
	cells := append(c.bottom.cells[:0], r.cells...)
	c.bottom = *r
	c.bottom.cells = cells
}

// isMerged reports whether quotes have joined fields or lines of a record that are whole rows
// without them, as two stray quotes do.
func (s *sheet) isMerged(r *record) bool {
	if s.width < 2 || r.last == r.line && len(r.cells) == s.width {
		return false
	}
	for line := range strings.SplitSeq(r.raw, s.eol) {
		if strings.Count(line, s.separator) != s.width-1 {
			return false
		}
	}
	return true
}

// resolveQuotes keeps quotes only where the rows bear them out, and finds an escape. It
// returns the census of the dialect that it chooses.
func (s *sheet) resolveQuotes(ctx context.Context, f *File, all bool) (*census, error) {
	given := f.o.Headers
	_, fixed := given["enclose"]
	if !fixed && (s.rows.bare || strings.EqualFold(given["trim_double_quotes"], "true")) {
		s.quote, s.escape, fixed = 0, (given["escape"] + "\x00")[0], true
	}
	c, err := s.count(ctx, f, s.dialect, all)
	if errors.Is(err, errLongRow) && !fixed {
		c.malformed.add(&record{line: c.bottom.last + 1})
		c.runaway, err = c.malformed, nil
	}
	if err != nil || fixed {
		return c, err
	}
	if _, ok := given["escape"]; c.backslash && !ok {
		escaped := s.dialect
		escaped.escape = '\\'
		e, err := s.count(ctx, f, escaped, all)
		if err != nil || e.malformed.n == 0 && e.ragged.n < c.malformed.n+c.ragged.n {
			s.dialect = escaped
			return e, err
		}
		s.width = c.width
	}
	// Most who write tabs quote nothing, so that one stray quote speaks against all.
	tabs, stray := s.separator == "\t", c.malformed
	if tabs && stray.n == 0 {
		stray = c.merged
	}
	switch {
	case stray.n > c.quoted.n || tabs && stray.n > 0 || s.rows.described && c.runaway.n > 0:
		s.quote = 0
		s.rows.warn("quotes are read as data, since line %d has one that encloses no field; -H 'enclose: \"' reads them as quotes", stray.line)
		return s.count(ctx, f, s.dialect, all)
	case c.runaway.n > 0:
		return nil, fmt.Errorf("a quote on line %d is not closed, and would make one row of several lines: mend the line, or read all quotes as data with -H 'enclose:'", c.runaway.line)
	case stray.n > 0:
		s.rows.warn("line %d has a quote within a quoted field that is not doubled: it is read as data", stray.line)
	case c.merged.last > c.merged.line:
		s.rows.warn("quotes make one row of lines %d to %d, though each has the fields of a row; -H 'enclose:' reads quotes as data", c.merged.line, c.merged.last)
	case tabs && c.quoted.n == 0 && s.rows.described:
		s.quote = 0
	}
	return c, nil
}

// surprise is what a row of a stream shows that its sample did not, nil for nothing.
func (s *sheet) surprise(r *record) error {
	const unseen = ", which the start of the stream did not show"
	switch {
	case r.malformed && strings.Contains(r.raw, `\"`) && s.escape == 0:
		return fmt.Errorf("the row %.80q has a backslash before a quote%s: give -H 'escape: \\'", r.raw, unseen)
	case r.malformed, s.separator == "\t" && s.isMerged(r):
		return fmt.Errorf("the row %.80q has a quote that encloses no field%s: -H 'enclose:' reads quotes as data, -H 'enclose: \"' as quotes", r.raw, unseen)
	case s.isShuffledHeader(r):
		return fmt.Errorf("the row %.80q is a header with the names in another order: load the parts as files of their own", r.raw)
	}
	return nil
}
