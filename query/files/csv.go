package files

import (
	"bytes"
	"context"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/internal/spreadsheet"
	"dorisgo/load/csv"
	"dorisgo/value"
)

const (
	null = `\N`
	bom  = "\xef\xbb\xbf"
)

// writeCSV writes rows until the file is full, at least one if there is any.
func (e *export) writeCSV(ctx context.Context) error {
	w := newCSVWriter(e.names, e.csv)
	w.escapeFormulas = e.escapeFormulas
	if e.bom {
		w.buf = append(w.buf, bom...)
	}
	if err := w.header(headerLines[e.format], e.received.Types()); err != nil {
		return err
	}
	clock := value.Clock{Zone: e.zone}
	field := func(dst []byte, i int) ([]byte, bool) {
		c := e.block.Col(i)
		if c.IsNull(e.at) {
			return append(dst, null...), true
		}
		var out []byte
		switch given := e.received.Col(i); {
		case c.Type().Kind == value.Variant:
			out = append(dst, value.VariantText(c.Raw(e.at))...)
		case given.Type().HasLocalZone():
			out = clock.AppendExactly(dst, given.Int64(e.at), given.Type())
		default:
			out = value.AppendText(dst, c.Type(), c.Raw(e.at))
		}
		if c.Type().IsVar() { // a negative number stays a number
			out = w.escapeFormulas.Escape(out, len(dst))
		}
		return out, false
	}
	for first, limit := true, e.bytes+e.maxBytes; ; first = false {
		more, err := e.more()
		if err != nil {
			return err
		}
		before := len(w.buf)
		if more {
			if err := w.row(field); err != nil {
				return err
			}
		}
		if !more || !first && e.bytes+int64(len(w.buf)) > limit {
			return e.write(ctx, w.buf[:before])
		}
		if e.at++; len(w.buf) >= writeSize {
			if err := e.write(ctx, w.buf); err != nil {
				return err
			}
			w.buf = w.buf[:0]
		}
	}
}

// csvWriter writes rows that load/csv reads back unchanged, and refuses others.
type csvWriter struct {
	names                []string
	separator, delimiter []byte
	enclose              byte
	// special are the bytes for which a field is enclosed.
	special        string
	escapeFormulas spreadsheet.Escaping
	buf            []byte
}

func newCSVWriter(names []string, o csv.Options) *csvWriter {
	return &csvWriter{
		names: names, separator: []byte(o.Separator), delimiter: []byte(o.Delimiter), enclose: o.Enclose,
		special: o.Separator + o.Delimiter + "\r\n" + string(rune(o.Enclose)),
	}
}

func (w *csvWriter) header(lines int, types []value.Type) error {
	if lines == 0 {
		return nil
	}
	// Readers skip a header by lines, whatever is enclosed.
	err := w.row(func(dst []byte, i int) ([]byte, bool) {
		return w.escapeFormulas.Escape(append(dst, w.names[i]...), len(dst)), false
	})
	if err != nil || !endsAtFirst(w.buf, w.delimiter) {
		return doriserr.New(doriserr.Analysis, "a column name contains the column separator or line delimiter: give the column an alias")
	}
	if lines == 1 {
		return nil
	}
	return w.row(func(dst []byte, i int) ([]byte, bool) {
		name, _, _ := strings.Cut(types[i].String(), "(")
		return append(dst, name...), false
	})
}

// row appends a row; field appends the text of one column.
func (w *csvWriter) row(field func(dst []byte, i int) (out []byte, isNull bool)) error {
	line := len(w.buf)
	for i, name := range w.names {
		start, last := len(w.buf), i == len(w.names)-1
		var isNull bool
		w.buf, isNull = field(w.buf, i)
		text := w.buf[start:]
		// A reader would take these for NULL, a blank line or a byte order mark.
		unsafe := !isNull && string(text) == null || len(text) == 0 && len(w.names) == 1 || i == 0 && bytes.HasPrefix(text, []byte(bom))
		if w.enclose != 0 && !isNull && (unsafe || w.hasSpecial(text)) {
			quote := []byte{w.enclose}
			text = bytes.ReplaceAll(text, quote, []byte{w.enclose, w.enclose})
			w.buf = append(append(append(w.buf[:start], w.enclose), text...), w.enclose)
		}
		if last {
			unsafe = unsafe || bytes.Contains(text, w.separator) || string(w.delimiter) == "\n" && bytes.HasSuffix(w.buf[line:], []byte("\r"))
			w.buf = append(w.buf, w.delimiter...)
			unsafe = unsafe || !endsAtFirst(w.buf[line:], w.delimiter)
		} else {
			w.buf = append(w.buf, w.separator...)
			unsafe = unsafe || !endsAtFirst(w.buf[start:], w.separator) || bytes.Contains(text, w.delimiter)
		}
		if unsafe && w.enclose == 0 {
			return doriserr.New(doriserr.DataQuality, `the value %.40q of column %s could not be read back from this CSV: add the property "enclose" = '"', choose other separators, or use FORMAT AS parquet`, text, name)
		}
	}
	return nil
}

func (w *csvWriter) hasSpecial(text []byte) bool {
	for i := range len(w.special) {
		if bytes.IndexByte(text, w.special[i]) >= 0 {
			return true
		}
	}
	return false
}

// endsAtFirst reports whether the first occurrence of end in b is at the end of b.
func endsAtFirst(b, end []byte) bool { return bytes.Index(b, end) == len(b)-len(end) }
