package load

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// maxWarnings is how many warnings a load shows; a last one counts the rest.
const maxWarnings = 20

// place is where a row stands in a body. Both count from 1, and are 0 if they are not known.
type place struct{ line, row int64 }

func (p place) String() string {
	switch {
	case p.line == 0:
		return fmt.Sprintf("row %d", p.row)
	case p.line < p.row: // as in a JSON array without line ends
		return fmt.Sprintf("row %d of the load, line %d", p.row, p.line)
	}
	return fmt.Sprintf("line %d", p.line)
}

// foreignBodies are how bodies begin that are no UTF-8 text, with the header that reads them.
var foreignBodies = []struct{ magic, is, header, value string }{
	{"\xff\xfe", "UTF-16", "", ""},
	{"\xfe\xff", "UTF-16", "", ""},
	{"PK\x03\x04", "a ZIP archive or a workbook", "", ""},
	{"\x1f\x8b", "packed with gzip", "compress_type", "gz"},
	{"\x28\xb5\x2f\xfd", "packed with zstd", "compress_type", "zstd"},
	{"PAR1\x15", "Parquet", "format", "parquet"},
}

// Begin is called by the decoder of a text format before its first row. It drops a byte
// order mark, and lets warnings name the lines of in, from which the rows' texts must be cut.
func (r *Rows) Begin(in *Input) error {
	r.in = in
	r.firstLine = max(1, r.lineToLocate(in.Bytes()))
	if err := in.SkipBOM(); err != nil {
		return err
	}
	start := in.Bytes()
	if len(start) == 0 || start[0] >= '0' && start[0] <= '~' && start[0] != 'P' {
		return nil // as none of them begins
	}
	for _, f := range foreignBodies {
		if !bytes.HasPrefix(start, []byte(f.magic)) {
			continue
		}
		advice := "save it as text in UTF-8"
		if f.header != "" {
			advice = "use " + r.Setting(f.header, f.value)
		}
		r.Warn(start, "shows that the file is %s: %s.", f.is, advice)
	}
	return nil
}

// lineOf is the line in which a row's text begins, 0 in a format without lines.
func (r *Rows) lineOf(text []byte) int64 {
	if r.in == nil {
		return 0
	}
	return r.in.Line(text)
}

// Warn notes something about the line in which text begins. The format continues a sentence that
// starts with "Line 7", and ends with the cure. A decoder calls it once for each cause.
func (r *Rows) Warn(text []byte, format string, args ...any) {
	r.warn(r.lineOf(text), format, args...)
}

// WarnOfFirst is Warn for the first line of the body.
func (r *Rows) WarnOfFirst(format string, args ...any) { r.warn(r.firstLine, format, args...) }

func (r *Rows) warn(line int64, format string, args ...any) {
	if len(r.warnings) < maxWarnings {
		where := r.nameOf(place{line: line})
		r.warnings = append(r.warnings, strings.ToUpper(where[:1])+where[1:]+" "+fmt.Sprintf(format, args...))
	}
}

// WarnOnce notes a whole sentence, unless it is there already.
func (r *Rows) WarnOnce(text string) {
	if len(r.warnings) < maxWarnings && !slices.Contains(r.warnings, text) {
		r.warnings = append(r.warnings, text)
	}
}

// nameOf is a place as the load's client can find it. Nobody sees the lines of a batch of messages.
func (r *Rows) nameOf(at place) string {
	if r.o.Locate == nil || at.line == 0 {
		return at.String()
	}
	source, offset := r.o.Locate(at.line)
	return fmt.Sprintf("the message at offset %d of %s", offset, source)
}

// Setting is how the load's client says what a header of Stream Load says.
func (r *Rows) Setting(header, value string) string {
	if r.o.Setting != nil {
		return r.o.Setting(header, value)
	}
	return fmt.Sprintf("the header `%s:%s`", header, value)
}

// Warnings are sentences about what the load has read in another way than its client may
// expect: first about the form of the body, then about values, the earliest first.
func (r *Rows) Warnings() []string {
	if r.warnings == nil && r.tallies == nil && len(r.unseen) == 0 && r.counts.Expired == 0 && r.m.misreadConstants == nil && r.unread == nil {
		return nil
	}
	tallies := slices.SortedFunc(maps.Values(r.tallies), func(a, b *tally) int {
		return cmp.Or(cmp.Compare(a.at.row, b.at.row), cmp.Compare(a.col, b.col), cmp.Compare(a.kind, b.kind))
	})
	all := slices.Concat(r.unseenWarnings(), r.warnings, r.expiredWarnings(), r.m.misreadConstants, r.unreadWarnings())
	for i, t := range tallies {
		if len(all) >= maxWarnings {
			all = append(all, fmt.Sprintf("%d more warnings about values are not shown.", len(tallies)-i))
			break
		}
		all = append(all, r.describe(t))
	}
	for i := range all {
		all[i] = strings.ToValidUTF8(all[i], "?")
	}
	return all
}
