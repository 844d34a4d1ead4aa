package sniff

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"dorisgo/meta"
)

// maxKeys bounds the keys that are told apart.
const maxKeys = 4096

// objects is JSON that is laid out for a table.
type objects struct {
	rows  plan
	table *table
	// array says that the rows are the elements of one.
	array bool
	// keys are the fields by their names in lower case. Only walk adds to them.
	keys map[string]*field
}

func (o *objects) plan() *plan { return &o.rows }

// isRemark reports whether a line is a comment or a code fence.
func isRemark(line []byte) bool {
	line = bytes.TrimSpace(line)
	return bytes.HasPrefix(line, []byte("//")) || bytes.HasPrefix(line, []byte("```"))
}

// firstValue is the sample from its first line that is neither blank nor a remark.
func (f *File) firstValue() []byte {
	b := bytes.TrimSpace(f.sample)
	for isRemark(b) {
		_, b, _ = bytes.Cut(b, []byte("\n"))
		b = bytes.TrimSpace(b)
	}
	return b
}

// looksLikeJSON reports whether a text is objects, and no CSV whose first field has them.
func (f *File) looksLikeJSON(t *table) bool {
	b := f.firstValue()
	line, _, _ := bytes.Cut(b, []byte("\n"))
	object := bytes.TrimSpace(bytes.TrimPrefix(b, []byte("[")))
	rest, ok := bytes.CutPrefix(object, []byte("{"))
	if !ok || !bytes.HasPrefix(bytes.TrimSpace(rest), []byte(`"`)) || f.o.Headers["column_separator"] != "" || bytes.Contains(line, []byte("}\t")) || bytes.Contains(line, []byte("]\t")) {
		return false
	}
	if len(t.sources) != 1 {
		return true
	}
	return slices.ContainsFunc(members(object), func(m member) bool { return strings.EqualFold(m.key, t.sources[0].name) })
}

// member is a key of an object with its value.
type member struct {
	key   string
	value json.RawMessage
	// end is where the value ends in the object.
	end int
}

// members are those of the object at the start of b, as far as it is valid.
func members(b []byte) (all []member) {
	d := json.NewDecoder(bytes.NewReader(b))
	if t, err := d.Token(); err != nil || t != json.Delim('{') {
		return nil
	}
	for d.More() {
		var m member
		t, err := d.Token()
		if m.key, _ = t.(string); err != nil || d.Decode(&m.value) != nil {
			break
		}
		m.end = int(d.InputOffset())
		all = append(all, m)
	}
	return all
}

func (f *File) layJSON(t *table) text {
	given := f.o.Headers
	o := &objects{table: t, keys: map[string]*field{}, rows: plan{headers: map[string]string{"format": "json"}, described: f.format() == "json"}}
	p, start := &o.rows, f.firstValue()
	maps.Copy(p.headers, given)
	if p.headers["format"] = "json"; given["jsonpaths"] != "" || given["json_root"] != "" {
		p.bare = true // keys are not the columns' names
		return o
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
	case !bytes.Contains(line, []byte("}")) && len(line) < len(start), bytes.Contains(line, []byte("}\r")):
		p.uncut, p.headers["read_json_by_line"] = true, "false"
		p.find("JSON objects over several lines")
	default:
		p.find("JSON Lines")
	}
	if !p.uncut && slices.ContainsFunc(bytes.Split(f.lines(), []byte("\n")), isRemark) {
		p.tidy = true
		p.warn("lines with a comment or a code fence are left out")
	}
	if t.sources == nil {
		return o
	}
	// The sample may end within a value; the server tells of other damage.
	_ = o.walk(bytes.NewReader(f.lines()), func(int, []item) bool { return true })
	var extra []string
	for _, x := range p.fields {
		if x.column == "" && !mentions(given["columns"]+" "+given["delete"], x.name) {
			extra = append(extra, x.name)
		}
	}
	if extra != nil {
		p.warn("the table has no %s: left out", listOf("column", extra))
	}
	if len(p.fields) > 0 {
		p.lacking(t)
	}
	p.nameHidden(t)
	return o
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

// field is that of a key, nil if there are too many.
func (o *objects) field(key string) *field {
	x := o.keys[strings.ToLower(key)]
	if x != nil || len(o.keys) == maxKeys {
		return x
	}
	x = &field{name: key}
	if i := slices.IndexFunc(o.table.known, func(c column) bool { return strings.EqualFold(c.name, key) }); i >= 0 {
		x.column, x.kind = o.table.known[i].name, o.table.known[i].kind
	} else if o.table.fresh && key != "" {
		x.column, x.kind = key, undecided
	}
	o.keys[strings.ToLower(key)], o.rows.fields = x, append(o.rows.fields, x)
	return x
}

// each calls visit for each line, or for each value of a text that is not by line.
func (o *objects) each(r io.Reader, visit func(n int, row []byte) bool) error {
	if !o.rows.uncut {
		s := newScanner(r)
		for n := 1; s.Scan(); n++ {
			if !visit(n, s.Bytes()) {
				return nil
			}
		}
		return scanError(s)
	}
	d := json.NewDecoder(withoutMark(r))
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

func endOfJSON(err error, row int) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return fmt.Errorf("cannot read row %d of the JSON: %w", row, err)
}

func (o *objects) walk(r io.Reader, visit func(line int, values []item) bool) error {
	var values []item
	return o.each(r, func(n int, row []byte) bool {
		values = values[:0]
		for _, m := range members(row) {
			v := item{field: o.field(m.key), null: string(m.value) == "null", quoted: m.value[0] == '"'}
			if v.json = json.Unmarshal(m.value, &v.text) != nil; v.json {
				v.text = string(m.value)
			}
			if v.field != nil {
				values = append(values, v)
			}
		}
		return len(values) == 0 || visit(n, values)
	})
}

func (o *objects) convert(to io.Writer, from io.Reader, _ bool) error {
	w := bufio.NewWriterSize(to, 64<<10)
	var out []byte
	var failed error
	err := o.each(from, func(_ int, row []byte) bool {
		if isRemark(row) {
			row = nil
		}
		out = out[:0]
		done := 0
		for _, m := range members(row) {
			var text string
			if x := o.keys[strings.ToLower(m.key)]; x != nil && x.respell != nil && json.Unmarshal(m.value, &text) == nil {
				if spelled, err := json.Marshal(x.spelled(text)); err == nil && m.value[0] == '"' {
					out, done = append(append(out, row[done:m.end-len(m.value)]...), spelled...), m.end
				}
			}
		}
		out = append(append(out, row[done:]...), '\n')
		_, failed = w.Write(out)
		return failed == nil
	})
	if err = errors.Join(err, failed); err != nil {
		return err
	}
	return w.Flush()
}
