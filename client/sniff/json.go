package sniff

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"dorisgo/meta"
)

// objects is JSON that is laid out for a table.
type objects struct {
	rows  plan
	table *table
	// array says that the rows are the elements of one.
	array bool
	keyring
	// heads counts the lines of a title.
	heads int
	// wrapper is a key of the first row with an array of objects.
	wrapper string
}

func (o *objects) plan() *plan { return &o.rows }

// isRemark reports whether a line is a comment or a code fence.
func isRemark(line []byte) bool {
	line = bytes.TrimSpace(line)
	return bytes.HasPrefix(line, []byte("//")) || bytes.HasPrefix(line, []byte("```")) || bytes.HasPrefix(line, []byte("#"))
}

// firstValue is the sample from its first line that is neither blank, nor a remark, nor of a
// title above JSON. title counts the lines up to the end of that.
func (f *File) firstValue() (_ []byte, title int) {
	var start []byte
	rest := f.sample
	for n := 1; n <= topRows && len(rest) > 0; n++ {
		line, below, _ := bytes.Cut(rest, []byte("\n"))
		switch line = bytes.TrimSpace(line); {
		case len(line) == 0 || isRemark(line):
		case start == nil && line[0] == '{':
			return bytes.TrimSpace(rest), 0
		case beginsWithObject(rest):
			return bytes.TrimSpace(rest), title
		default:
			if title = n; start == nil {
				start = bytes.TrimSpace(rest)
			}
			if bytes.ContainsAny(line, "{}\t") || bytes.Contains(line, []byte(`":`)) { // a row of some kind
				return start, 0
			}
		}
		rest = below
	}
	return start, 0
}

// beginsWithObject reports whether a text, or the array in it, begins with a whole object.
func beginsWithObject(b []byte) bool {
	b = bytes.TrimSpace(bytes.TrimPrefix(bytes.TrimSpace(b), []byte("[")))
	return bytes.HasPrefix(b, []byte("{")) && json.NewDecoder(bytes.NewReader(b)).Decode(new(json.RawMessage)) == nil
}

// looksLikeJSON reports whether a text is objects, and no CSV whose first field has them.
func (f *File) looksLikeJSON(t *table) bool {
	b, title := f.firstValue()
	line, _, _ := bytes.Cut(b, []byte("\n"))
	object := bytes.TrimSpace(bytes.TrimPrefix(b, []byte("[")))
	rest, ok := bytes.CutPrefix(object, []byte("{"))
	if !ok || !bytes.HasPrefix(bytes.TrimSpace(rest), []byte(`"`)) || f.o.Headers["column_separator"] != "" || bytes.Contains(line, []byte("}\t")) || bytes.Contains(line, []byte("]\t")) {
		return false
	}
	if len(t.sources) != 1 && (title == 0 || t.sources == nil) {
		return true
	}
	// The table has to have a key, or else the objects are the values of a column.
	for m := range members(object) {
		if slices.ContainsFunc(t.sources, func(c column) bool { return strings.EqualFold(string(m.key), c.name) }) {
			return true
		}
	}
	return false
}

// layJSON finds the layout by the first line, unless spread says that objects are known to span lines.
func (f *File) layJSON(ctx context.Context, t *table, spread bool) (text, error) {
	given := f.o.Headers
	o := &objects{table: t, keyring: newKeyring(), rows: plan{headers: f.headers(), described: f.format() == "json", byKeys: true}}
	p := &o.rows
	start, heads := f.firstValue()
	if p.headers["format"] = "json"; given["jsonpaths"] != "" || given["json_root"] != "" {
		p.bare = true // keys are not the columns' names
		return o, nil
	}
	line, _, _ := bytes.Cut(start, []byte("\n"))
	line = bytes.TrimSpace(line)
	byLine, strip := given["read_json_by_line"], given["strip_outer_array"]
	o.array = bytes.HasPrefix(start, []byte("["))
	switch {
	case byLine != "" || strip != "":
		p.uncut = !strings.EqualFold(byLine, "true") || strings.EqualFold(strip, "true")
		p.find("JSON")
	case o.array:
		p.uncut, p.headers["strip_outer_array"] = true, "true"
		p.find("a JSON array")
	case spread, !bytes.Contains(line, []byte("}")) && len(line) < len(start), bytes.Contains(line, []byte("}\r")):
		p.uncut, p.headers["read_json_by_line"] = true, "false"
		p.find("JSON objects over several lines")
	default:
		p.find("JSON Lines")
	}
	if o.heads = heads; heads > 0 {
		above := title{dialect: dialect{separator: ",", eol: "\n", quote: '"'}, sample: f.lines(), below: &record{line: heads + 1}}
		if line := above.firstRow(); line > 0 {
			return nil, fmt.Errorf("JSON begins below line %d, but line %d looks like a row of another kind: load the parts as files of their own. -H 'format: lines' loads one row for each line", heads, line)
		}
		p.tidy = true
		above.tell(&p.notes, "JSON")
	}
	p.tidy = p.tidy || t.needsNames() || p.uncut && slices.ContainsFunc(bytes.Split(f.lines(), []byte("\n")), isRemark)
	// A script that names the format gets its load without a pass over the file.
	all := f.rereadable() && (t.fresh || !p.described)
	if err := f.scan(ctx, all, func(r io.Reader) error { return o.findKeys(ctx, r, all || f.whole) }); err != nil {
		return nil, err
	}
	if p.flaw != "" && !p.uncut && byLine == "" && strip == "" && f.isValidJSON(ctx, all, heads) {
		return f.layJSON(ctx, t, true)
	}
	p.tidy = p.tidy || o.clashes.n > 0 || o.remarks.n > 0
	p.omitted, p.partly = o.omissions(), !all && !f.whole
	if t.fresh && !t.named && o.others > 0 {
		return nil, errManyKeys
	}
	if t.fresh && o.keyring.rows == 1 && o.wrapper != "" {
		p.doubt = fmt.Sprintf("the file is one object, and so one row. If the rows are in %s, write the CREATE TABLE and give %s", o.wrapper, unwrap(o.wrapper))
	}
	if t.fresh || t.sources == nil {
		return o, nil
	}
	if extra, _ := o.extra(); len(extra) == len(p.fields) && extra != nil && !p.described {
		cure := "-H 'jsonpaths: …' maps keys to columns"
		if o.wrapper != "" {
			cure = unwrap(o.wrapper) + " loads the rows in " + o.wrapper
		}
		return nil, fmt.Errorf("the table has no column for any key (%s), so that all rows would be empty: %s%s", listOf("key", extra), cure, o.wholeObjects())
	}
	if len(p.fields) > 0 {
		p.lacking(t)
	}
	p.nameHidden(t)
	return o, nil
}

// isValidJSON reports whether the text below its title, or the sample of it, is a sequence of JSON values.
func (f *File) isValidJSON(ctx context.Context, all bool, title int) (valid bool) {
	err := f.scan(ctx, all, func(r io.Reader) error {
		flaw := checkJSON(&unremarked{r: bufio.NewReader(withoutMark(r)), heads: title, remarks: &tally{}})
		valid = flaw == nil || !all && !f.whole && errors.Is(flaw, io.ErrUnexpectedEOF)
		return nil
	})
	return err == nil && valid
}

func checkJSON(r io.Reader) error {
	var raw json.RawMessage
	for d, n := json.NewDecoder(r), 1; ; n++ {
		if err := d.Decode(&raw); err != nil {
			return endOfJSON(err, n)
		}
	}
}

// unwrap are the flags for rows that are an array under a key, as an API returns them.
func unwrap(key string) string {
	return "-H 'format: json' -H 'json_root: $." + key + "' -H 'strip_outer_array: true'"
}

func (o *objects) audit(r io.Reader, converted bool) notes {
	all := &objects{table: o.table, keyring: newKeyring(), array: o.array, heads: o.heads, rows: plan{headers: o.rows.headers, uncut: o.rows.uncut, tidy: converted}}
	_ = all.findKeys(context.Background(), r, false) // the load meets the same error, and ends r
	all.rows.tidy = converted
	return all.omissions()
}

// findKeys gives each key of a text its field, and notes the lines that are not objects. whole
// says that the text is not cut short.
func (o *objects) findKeys(ctx context.Context, r io.Reader, whole bool) error {
	p := &o.rows
	err := o.each(r, true, &o.remarks, func(n int, row []byte) bool {
		row, marked := bytes.CutPrefix(row, []byte(byteOrderMark))
		p.tidy = p.tidy || marked
		if isRemark(row) {
			o.remarks.note(n)
			return true
		}
		if len(bytes.TrimSpace(row)) == 0 {
			return true
		}
		for m := range members(row) {
			o.note(n, m)
			if o.keyring.rows == 1 && o.wrapper == "" && m.value[0] == '[' && beginsWithObject(m.value) {
				o.wrapper = string(m.key)
			}
		}
		// This takes longer than all else, and the server does it again.
		if check := o.table.fresh || n <= topRows; check && p.flaw == "" && !p.uncut && !json.Valid(row) && checkJSON(bytes.NewReader(row)) != nil {
			p.flaw = fmt.Sprintf("line %d is not JSON (%v)", n, json.Unmarshal(row, new(json.RawMessage)))
		}
		return ctx.Err() == nil
	})
	if _, syntax := errors.AsType[*json.SyntaxError](err); whole && (syntax || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF)) {
		p.flaw, err = err.Error(), nil
	}
	return err
}

// nameHidden has the keys of hidden columns loaded. Stream Load passes over them unless a
// header names them, and would store the row of a delete.
func (p *plan) nameHidden(t *table) {
	if t.named || p.headers["hidden_columns"] != "" || p.headers["merge_type"] != "" || strings.EqualFold(p.headers["unique_key_update_mode"], "UPDATE_FLEXIBLE_COLUMNS") {
		return // the headers say what becomes of them
	}
	var hidden []string
	for _, x := range p.fields {
		if x.column == meta.DeleteSignColumn || x.column == meta.SequenceColumn {
			hidden = append(hidden, x.column)
		}
	}
	if hidden != nil {
		p.headers["hidden_columns"] = strings.Join(hidden, ",")
		p.find("hidden %s", listOf("column", hidden))
	}
}

// each calls visit for each line, or for each value of a text that is not by line. first says
// that the text is the file's start, and so has its title, whose lines come as empty ones.
// remarks counts those that visit does not get.
func (o *objects) each(r io.Reader, first bool, remarks *tally, visit func(n int, row []byte) bool) error {
	heads := 0
	if first {
		heads = o.heads
	}
	if !o.rows.uncut {
		s := newScanner(r)
		for n := 1; s.Scan(); n++ {
			row := s.Bytes()
			if n <= heads {
				row = nil
			}
			if !visit(n, row) {
				return nil
			}
		}
		return scanError(s)
	}
	if r = withoutMark(r); o.rows.tidy {
		r = &unremarked{r: bufio.NewReader(r), heads: heads, remarks: remarks}
	}
	d := json.NewDecoder(r)
	var row bytes.Buffer
	for n := 1; ; {
		if o.array {
			if _, err := d.Token(); err != nil {
				return endOfJSON(err, n)
			}
		}
		for ; !o.array || d.More(); n++ {
			var raw json.RawMessage
			if err := d.Decode(&raw); err != nil {
				if o.array && errors.Is(err, io.EOF) {
					err = io.ErrUnexpectedEOF
				}
				return endOfJSON(err, n)
			}
			row.Reset()
			if err := json.Compact(&row, raw); err != nil || !visit(n, row.Bytes()) {
				return err
			}
		}
		if _, err := d.Token(); err != nil {
			return fmt.Errorf("the JSON array has no end: %w", err)
		}
	}
}

// unremarked reads JSON without its title and its remarks. No string of JSON has a line end.
type unremarked struct {
	r     *bufio.Reader
	heads int
	// line is the present one's number.
	line    int
	remarks *tally
	// rest is what is left of the last piece of a line; within says that the line has more.
	rest         []byte
	within, drop bool
}

func (u *unremarked) Read(b []byte) (int, error) {
	for len(u.rest) == 0 {
		piece, err := u.r.ReadSlice('\n')
		if len(piece) == 0 {
			return 0, err
		}
		if !u.within {
			u.line++
			if u.drop = u.line <= u.heads || isRemark(piece); u.drop && u.line > u.heads {
				u.remarks.note(u.line)
			}
		}
		if u.within = errors.Is(err, bufio.ErrBufferFull); !u.drop {
			u.rest = piece
		}
	}
	n := copy(b, u.rest)
	u.rest = u.rest[n:]
	return n, nil
}

func endOfJSON(err error, row int) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return fmt.Errorf("cannot read row %d of the JSON: %w", row, err)
}

func (o *objects) walk(r io.Reader, visit func(line int, values []item) bool) error {
	var values []item
	return o.each(r, true, &tally{}, func(n int, row []byte) bool {
		values = values[:0]
		row = bytes.TrimPrefix(row, []byte(byteOrderMark))
		for m := range members(row) {
			if k := o.key(m.key); k != nil && len(values) < maxCells && !o.yields(row, m, k.column) {
				quoted := m.value[0] == '"'
				values = append(values, item{field: k.field, text: string(unquoted(m.value)), null: string(m.value) == "null", quoted: quoted, json: !quoted})
			}
		}
		return len(values) == 0 || visit(n, values)
	})
}

func (o *objects) convert(to io.Writer, from io.Reader, first bool) error {
	w := bufio.NewWriterSize(to, 64<<10)
	var out []byte
	err := o.each(from, first, &tally{}, func(_ int, row []byte) bool {
		if row = bytes.TrimPrefix(row, []byte(byteOrderMark)); isRemark(row) {
			row = nil
		}
		out = out[:0]
		done := 0
		put := func(from, to int, text string) {
			quoted, _ := json.Marshal(text) // any string has its JSON
			out, done = append(append(out, row[done:from]...), quoted...), to
		}
		for m := range members(row) {
			c := o.table.columnOf(string(m.key))
			switch {
			case c == nil:
				continue
			case o.yields(row, m, c.name):
				put(m.keyAt, m.keyEnd, "") // no column has that name
			case !bytes.EqualFold(m.key, []byte(c.name)):
				put(m.keyAt, m.keyEnd, c.name)
			}
			if x := o.byColumn[c.name]; x != nil && x.rewritten() && m.value[0] == '"' {
				put(m.end-len(m.value), m.end, x.spelled(string(unquoted(m.value))))
			}
		}
		out = append(append(out, row[done:]...), '\n')
		_, err := w.Write(out)
		return err == nil // Flush has it too
	})
	return errors.Join(err, w.Flush())
}
