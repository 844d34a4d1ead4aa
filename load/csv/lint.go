package csv

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/value"
)

// lint looks for signs that a body has another form than its options say. If values would be wrong or lost,
// it fails the load or filters the row (load/mistakes.go). Otherwise the client gets a warning.
type lint struct {
	// r is nil if nobody hears of it.
	r *load.Rows
	// rows is how many more rows get a close look, which keeps them from scan.
	rows int
	// skipped says that a line with text was skipped, began that a row has followed.
	skipped, began bool
	// header is the line with the fields' names, once it was met.
	header []byte
	// onlyLF says that a CR before a line end may be data; see checkCR.
	onlyLF bool
	// needless counts the escapes of a row that MySQL would not have written.
	needless int
	warned   cause
}

type cause uint8

const (
	otherLineEnds cause = 1 << iota
	headerAsRow
	emptyRow
	otherCount
	needlessEscape
	strayCR
	oddHeader
)

const (
	// maxHeader bounds a header that spans several lines, in bytes. A title with one
	// quote must not swallow the body.
	maxHeader = 32 << 10
	// titleRows is among how many rows a header is looked for that was not where it should be.
	titleRows = 32
)

// once reports whether a cause is to be told.
func (w *lint) once(c cause) bool {
	first := w.warned&c == 0
	w.warned |= c
	return first
}

// skipLine passes over the line at the start of the window; ok is false if its end is not
// there yet.
func (d *Decoder) skipLine(w []byte) (n int, ok bool) {
	var line []byte
	if d.splits && d.searched == 0 {
		if line, n, ok = d.record(w); !ok && len(w) < 2*maxHeader {
			return 0, false
		}
		ok = ok && n <= maxHeader && (d.found == d.want || d.found > 0 && d.o.AnyWidth)
	}
	enclosed := ok && d.o.Enclose != 0 && bytes.IndexByte(line, d.o.Enclose) >= 0
	if !ok {
		if line, n, ok = d.line(w); !ok {
			return 0, false
		}
		d.split(line)
	}
	if d.skip--; !d.o.NameRows {
		d.skip = max(0, d.skip-bytes.Count(line, d.eol))
	}
	if d.lint.r != nil {
		d.checkSkipped(line, enclosed)
	}
	return n, true
}

// checkSkipped looks at a line that is skipped, and at its fields.
func (d *Decoder) checkSkipped(line []byte, enclosed bool) {
	w, r := &d.lint, d.lint.r
	w.skipped = w.skipped || len(line) > 0
	if end := lineEndIn(line); end != "" && !enclosed {
		if w.once(otherLineEnds) {
			r.FailOn(line, "is skipped as a header, but has other line ends in it, so rows would be skipped with it: use %s.", r.Setting("line_delimiter", end))
		}
		return
	}
	known, misplaced := d.countNames()
	switch {
	case w.header != nil:
	case misplaced >= 0 && w.once(oddHeader):
		names := make([]string, len(d.fields))
		for i, f := range d.fields {
			names[i] = nameIn(f)
		}
		r.FailOn(line, "is skipped as a header and has the column names in another order, so the values of %s would be loaded as %s: use %s.",
			names[misplaced], r.Mapping().FieldName(misplaced), r.Setting("columns", string(value.TruncateUTF8([]byte(strings.Join(names, ",")), 1000))))
	case known == 0 && (d.o.NameRows || d.o.SkipLines == 1) && d.looksLikeValues() && w.once(oddHeader):
		tell := r.Warn // whoever sets skip_lines may mean to skip a row
		if d.o.NameRows {
			tell = r.FailOn
		}
		tell(line, "is skipped as a header, but has values in place of column names: if it is a row, skip no line.")
	}
	if w.header == nil && 2*known > d.want {
		w.header = bytes.Clone(line)
	}
	if w.rows = titleRows; w.header != nil {
		w.rows = 1
	}
}

// lineEndIn is the kind of line end that stands within a line, as a header writes it.
func lineEndIn(line []byte) string {
	switch line = bytes.TrimRight(line, "\r\n"); {
	case bytes.Contains(line, crlf):
		return `\r\n`
	case bytes.IndexByte(line, '\n') >= 0:
		return `\n`
	case bytes.IndexByte(line, '\r') >= 0:
		return `\r`
	}
	return ""
}

// nameIn is a field of a header without what may surround the name.
func nameIn(f []byte) string { return string(bytes.Trim(f, " \t\r\"'`")) }

// countNames counts the fields that are names of the load's fields, and finds the first that
// stands in the place of another; -1 if none does.
func (d *Decoder) countNames() (known, misplaced int) {
	m := d.lint.r.Mapping()
	misplaced = -1
	for i, f := range d.fields[:min(len(d.fields), m.Fields())] {
		if name := nameIn(f); strings.EqualFold(name, m.FieldName(i)) {
			known++
		} else if m.FieldOf(name) >= 0 {
			if known++; misplaced < 0 {
				misplaced = i
			}
		}
	}
	return known, misplaced
}

// looksLikeValues reports whether the row has numbers or dates wherever its columns want them.
func (d *Decoder) looksLikeValues() (some bool) {
	for i, f := range d.fields[:min(len(d.fields), d.lint.r.Mapping().Fields())] {
		t := d.lint.r.Mapping().FieldType(i)
		if t.Kind == value.Invalid || t.IsVar() || len(f) == 0 {
			continue
		}
		if block.New([]value.Type{t}).Col(0).AppendText(f, &block.ConvertOptions{}) != nil {
			return false
		}
		some = true
	}
	return some && d.found == d.want
}

// beginsPlainly reports whether checkRow would find nothing in the first row of a body without
// a header. It keeps loads of a few rows on the fast way.
func (d *Decoder) beginsPlainly() bool {
	w := d.in.Bytes()
	if d.o.SkipLines > 0 || d.want == 1 || d.o.MySQL {
		return false
	}
	i := bytes.IndexByte(w, d.sep[0])
	if i <= 0 || i+1 == len(w) || w[i+1] == ' ' || w[0] <= ' ' || w[0] == d.o.Enclose || w[0] == d.eol[0] || d.isName(w[:i]) {
		return false
	}
	if d.o.Enclose != 0 && w[i+1] == d.o.Enclose {
		return !bytes.Contains(w, []byte{d.o.Enclose, d.sep[0], ' '})
	}
	return d.o.Enclose != 0 || d.o.TrimDoubleQuotes || bytes.IndexByte(w, '"') < 0
}

// isName reports whether a row's first field could begin a header. A digit does not.
func (d *Decoder) isName(f []byte) bool {
	if len(f) == 0 || f[0]-'0' < 10 {
		return false
	}
	m, name := d.lint.r.Mapping(), nameIn(f)
	for i := range m.Fields() {
		if strings.EqualFold(name, m.FieldName(i)) {
			return true
		}
	}
	return false
}

// repeatsHeader finds the headers of files that were joined end to end.
func (d *Decoder) repeatsHeader(line []byte) bool {
	return d.want > 1 && bytes.Equal(line, d.lint.header)
}

// checkRow looks at a row that is split into its fields. It reports true if it has filtered the row, or if the row
// is the header to skip, which came late because of blank lines or a title.
func (d *Decoder) checkRow(line []byte) (done bool) {
	w, r := &d.lint, d.lint.r
	first, closely := !w.began, w.rows > 0
	w.began, w.rows = true, max(0, w.rows-1)
	if first && d.crlf && lineEndIn(line) == `\r` && (line[len(line)-1] == '\r' || d.found > d.want) && (d.want == 1 || d.o.AnyWidth) {
		r.FailOn(line, "has other line ends in it, but is read as one row: use %s.", r.Setting("line_delimiter", `\r`))
	}
	if d.found != d.want {
		return false
	}
	known, misplaced := 0, -1
	if closely && w.header == nil && d.isName(d.fields[0]) {
		known, misplaced = d.countNames()
	}
	switch {
	case known == d.want && misplaced < 0 && first && d.o.SkipLines > 0:
		w.header, w.skipped, w.began, w.rows = bytes.Clone(line), true, false, 1
		return true
	case 2*known > d.want && d.want > 1:
		w.header = bytes.Clone(line)
		done = d.suspect(headerAsRow, line, "has the column names: skip the header with %s.", d.skipping(line))
	case known == d.want && w.once(headerAsRow): // a single word may well be a value
		r.Warn(line, "has the column's name, but was read as a row: if it is a header, skip it with %s.", d.skipping(line))
	case d.repeatsHeader(line):
		done = d.suspect(headerAsRow, line, "repeats the header: remove it, or load each file by itself.")
	case d.want > 1 && len(line) == (d.want-1)*len(d.sep) && w.once(emptyRow):
		r.Warn(line, "has only separators, and was read as a row of empty values: remove such lines.")
	case first:
		d.checkFirst(line)
	}
	if !done && d.o.MySQL && d.o.Enclose == 0 && d.crlf {
		done = d.checkCR(line, first)
	}
	if !done && w.needless > 0 {
		done = d.suspect(needlessEscape, line, "has the escape character %c before a character that needs none, and would lose it: if backslashes are data, use %s.", d.o.Escape, r.Setting("escape", ""))
	}
	return done
}

// suspect filters a row that would be stored wrongly, and reports true. If the load is not lossless, it only warns of the cause.
func (d *Decoder) suspect(c cause, line []byte, format string, args ...any) (filtered bool) {
	r := d.lint.r
	if r.Mapping().Lossless() {
		r.RejectOn(line, format, args...)
		return true
	}
	if d.lint.once(c) {
		r.Warn(line, format, args...)
	}
	return false
}

// checkCR suspects a CR LF in a file that began with a bare LF. It may be a Windows
// line end, but MySQL also writes a text's last CR without an escape.
func (d *Decoder) checkCR(line []byte, first bool) (filtered bool) {
	w, hasCR := &d.lint, bytes.HasPrefix(d.in.Bytes()[len(line):], crlf)
	if first {
		t := w.r.Mapping().FieldType(min(d.want, w.r.Mapping().Fields()) - 1)
		w.onlyLF = !hasCR && t.IsVar()
	}
	return w.onlyLF && hasCR &&
		d.suspect(strayCR, line, "ends with a CR, unlike the first row, and would lose it: if it is data, write and read the file with %s.", w.r.Setting("enclose", `"`))
}

// skipping is the setting that skips all up to a line.
func (d *Decoder) skipping(line []byte) string {
	setting := d.lint.r.Setting("skip_lines", strconv.FormatInt(d.in.Line(line), 10))
	if d.o.NameRows {
		setting += " and " + d.lint.r.Setting("format", "csv")
	}
	return setting
}

// checkFirst looks for what all texts of the first row have in common.
func (d *Decoder) checkFirst(line []byte) {
	r := d.lint.r
	// Writers put no blank before an enclosed field, where it would make data of the quotes.
	texts, quoted, spaced, enclosed := 0, 0, 0, 0
	if d.o.Enclose != 0 {
		opening := append(slices.Clip(d.sep), d.o.Enclose)
		enclosed = bytes.Count(line, opening)
		spaced = -bytes.Count(line, append(opening, ' ')) // those spaces are meant
	}
	for i, f := range d.fields[:min(len(d.fields), r.Mapping().Fields())] {
		if i > 0 && len(f) > 0 && f[0] == ' ' && (len(f) == 1 || f[1] != ' ') {
			spaced++
		}
		if t := r.Mapping().FieldType(i); t.Kind < value.Char || t.Kind > value.String || len(f) == 0 {
			continue
		}
		if texts++; len(f) > 1 && f[0] == '"' && f[len(f)-1] == '"' {
			quoted++
		}
	}
	switch {
	case texts == 0:
	case quoted == texts && d.o.Enclose == 0 && !d.o.TrimDoubleQuotes:
		tell := r.Warn // files with tabs seldom enclose their fields
		if d.o.Separator == "," || d.o.Separator == ";" {
			tell = r.FailOn
		}
		tell(line, "has its texts in quotes, which are read as part of them: use %s.", r.Setting("enclose", `"`))
	case spaced > 0 && spaced == d.want-1:
		r.Warn(line, "has a blank after each separator, which was read as part of the texts: use %s.", r.Setting("column_separator", inHex(d.o.Separator+" ")))
	case spaced > 0 && spaced+enclosed >= d.want-1:
		r.Warn(line, "has a blank before each field without quotes, which was read as part of the texts: remove the blanks, or compute the columns with trim.")
	}
}

// inHex writes a separator so that HTTP leaves its spaces alone.
func inHex(separator string) string { return fmt.Sprintf(`\x%X`, separator) }

// explainCount says why the first row with another number of fields may have it.
func (d *Decoder) explainCount(line []byte) {
	r := d.lint.r
	if !d.lint.once(otherCount) {
		return
	}
	count := func(sep string) int { return bytes.Count(line, []byte(sep)) }
	other := slices.MaxFunc([]string{",", ";", "\t", "|"}, func(a, b string) int { return count(a) - count(b) })
	var advice string
	switch quoted := count(`"`) > 0; {
	case len(bytes.TrimSpace(line)) == 0:
		advice = "it has only blanks, so remove it"
	case quoted && (line[0] == '{' || line[0] == '['):
		advice = "it looks like JSON, so use " + r.Setting("format", "json")
	case lineEndIn(line) != "" && (d.o.Enclose == 0 || !quoted || d.found >= 2*d.want-1):
		advice = "it has other line ends in it, so use " + r.Setting("line_delimiter", lineEndIn(line))
	case other != d.o.Separator && d.found < d.want && count(other) >= d.want-1:
		advice = "it has another separator, so use " + r.Setting("column_separator", visible(other))
	case quoted && d.o.Enclose == 0:
		advice = "it has quotes, so use " + r.Setting("enclose", `"`)
	case d.found == d.want+1 && bytes.HasSuffix(line, d.sep):
		advice = "it ends with a separator, so name one more field in " + r.Setting("columns", "…")
	default:
		advice = "name the file's fields in " + r.Setting("columns", "…") + ", or remove the line if it is a title or a remark"
	}
	r.Warn(line, "was filtered because the number of its fields is %d, not %d: %s.", d.found, d.want, advice)
}

// checkEnd is called at the end of the body.
func (d *Decoder) checkEnd() {
	if w := &d.lint; w.skipped && !w.began && w.once(otherLineEnds) {
		w.r.WarnOfFirst("was skipped as a header, and no row follows it. If the file has rows, check %s.", w.r.Setting("line_delimiter", "…"))
	}
}
