package sniff

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// takeHeader leaves out a header and what is above it, unless that looks like rows.
func (s *sheet) takeHeader(sample []byte, header *record, skip int, t *table) error {
	found, _ := t.match(header.names())
	columns := make([]column, len(found))
	for i, c := range found {
		if c != nil {
			columns[i] = *c
		}
	}
	if t.fresh {
		copy(columns, newProfile(s.records(sample, header.last, topRows)).columns)
	}
	above := title{s.dialect, sample, skip, header, columns}
	if line := above.firstRow(); line > 0 {
		err := fmt.Errorf("line %d has the names of the columns, but line %d above it looks like a row: load the parts as files of their own. -H 'skip_lines: %d' skips both, -H 'skip_lines: 0' loads both", header.line, line, header.last)
		if !s.rows.described || t.fresh {
			return err
		}
		s.rows.warn("%s", err)
		return nil
	}
	above.tell(&s.rows.notes, "header")
	s.heads, s.header = max(skip, header.last), header
	// A server may count a header's lines as one, and warns of names out of their places.
	s.rows.tidy = header.last > header.line || header.twice() != nil || len(header.cells) > 1 && header.cells[0] == cell{} && !strings.HasPrefix(header.raw, s.separator)
	return nil
}

// title is the lines above a header or above JSON, which are to be left out.
type title struct {
	dialect
	sample []byte
	// skip lines were left out by the user. below is the header, or just the place of the JSON.
	skip    int
	below   *record
	columns []column
}

func (t title) records(d dialect) []record {
	return slices.DeleteFunc(d.records(t.sample, t.skip, topRows), func(r record) bool { return r.line >= t.below.line })
}

// tell warns of the lines.
func (t title) tell(n *notes, of string) {
	if all := t.records(t.dialect); len(all) > 0 {
		n.warn("the text above the %s is left out as a title: %s, from %s", of, counted(t.below.line-all[0].line, "line"), all[0].witness())
	}
}

// firstRow is the first line that looks like a row, 0 if none does. Files that were joined may
// differ in their columns and in their separators.
func (t title) firstRow() int {
	own := t.records(t.dialect)
	if len(own) == 0 {
		return 0
	}
	if i := slices.IndexFunc(own, func(r record) bool { return isLogLine(r.raw) }); i >= 0 {
		return own[i].line
	}
	line := t.firstOf(own, t.separator, t.columns)
	for _, separator := range usualSeparators {
		if d := t.dialect; line == 0 && separator != t.separator {
			d.separator = separator
			others := slices.DeleteFunc(t.records(d), func(r record) bool { return strings.Contains(r.raw, t.separator) })
			line = t.firstOf(others, separator, nil)
		}
	}
	return line
}

// firstOf is firstRow for the records of one separator.
func (t title) firstOf(records []record, separator string, columns []column) int {
	sameKind := func(a, b cell) bool { return a.empty() == b.empty() && kindOfText(a.text) == kindOfText(b.text) }
	// lone is the first line of several cells that nothing shows to be a part of a title.
	captioned, lone := slices.ContainsFunc(records, record.isCaption), 0
	records = slices.DeleteFunc(records, func(r record) bool { return r.isLabel() || r.filled() == 0 })
	for i := range records {
		r, filled := &records[i], records[i].filled()
		run := 1
		for i+run < len(records) && slices.EqualFunc(r.cells, records[i+run].cells, sameKind) {
			run++
		}
		bad, good := misfits(r, columns)
		// A sentence has a blank after its comma, and a title an empty line below it.
		prose := len(r.cells) > 1 && strings.HasPrefix(r.cells[1].raw, " ") && !strings.Contains(t.below.raw, separator+" ")
		apart := records[i+run-1].last+1 < t.below.line
		headed := i > 0 && len(records[i-1].cells) == len(r.cells) && records[i-1].last+1 == r.line && !records[i-1].hasValue()
		valued := kindOfText(r.cells[0].text) != anyText
		switch {
		case len(r.cells) == len(columns) && bad == 0 && (valued || 2*filled > len(columns)) && (good > 0 || filled == len(columns)):
		case headed && t.isHeader(&records[i-1]):
		case r.hasValue() && (run > 2 || run > 1 && (headed && (!apart || filled > 2) || valued || bad == 0 && good > 0)):
		case headed && !prose && records[i-1].namesValuesOf(r):
		case prose:
			continue
		case valued && filled > 1, bad == 0 && good > 0 && !apart && (filled > 1 || !isYear(r.raw)):
		case !r.hasValue() && filled > 1 && run > 1 && (filled > 2 || run > maxPairs || !apart):
		case len(r.cells) == len(columns) && r.namesGroups():
			continue
		default:
			if lone == 0 && filled > 1 && !r.isCaption() && (!apart || !captioned && run > 1) {
				lone = r.line
			}
			continue
		}
		return r.line
	}
	return lone
}

// captionWord finds what the first cell of a title's line may say.
var captionWord = regexp.MustCompile(`(?i)\b(report|export|list|summary|statement|sales|title|source|author|account|period|date|from|to|generated|created|printed|updated|version)(s|ed)?\b`)

// isCaption reports whether a record of several cells speaks of the file, as "Author,Ann" does.
func (r record) isCaption() bool {
	return r.filled() > 1 && (r.isLabel() || captionWord.MatchString(r.cells[0].text))
}

// namesGroups reports whether a record looks like merged cells above a header. A spreadsheet
// exports them with empty cells between the names, and pandas repeats the names.
func (r *record) namesGroups() bool {
	for i := 1; i < len(r.cells); i++ {
		if before := r.cells[i-1].text; r.cells[i].text != "" && (before == "" || before == r.cells[i].text) {
			return true
		}
	}
	return false
}

// namesValuesOf reports whether a record has a usual name of a column above a number or date of a row.
func (r *record) namesValuesOf(row *record) bool {
	for i, c := range row.cells {
		if len(r.cells) > 1 && kindOfText(c.text) != anyText && isUsualName(r.cells[i].text) {
			return true
		}
	}
	return false
}

// maxPairs is how many lines such as "Author,Ann" a title may have.
const maxPairs = 4

// isHeader reports whether a record has most of its names from the header below, or only usual ones.
func (t title) isHeader(r *record) bool {
	shared, usual := 0, 0
	for _, c := range r.cells {
		if !c.empty() && slices.ContainsFunc(t.below.cells, func(name cell) bool { return sameName(c, name) }) {
			shared++
		}
		if isUsualName(c.text) {
			usual++
		}
	}
	return 2*shared > r.filled() || usual > 1 && usual == r.filled()
}
