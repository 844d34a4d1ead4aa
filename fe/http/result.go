package fehttp

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"time"
	"unicode/utf8"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/result"
	"dorisgo/value"
)

// maxResultBytes bounds the rows of an answer, which are kept until the statement has succeeded.
const maxResultBytes = 64 << 20

// errRowLimit ends a statement that has more rows than the request asked for.
var errRowLimit = errors.New("the result was cut off at the request's limit")

// jsonResult is a result.Writer that keeps an outcome in the form of Doris' /api/query.
type jsonResult struct {
	// limit is the most rows to keep, negative for all.
	limit int64
	// hold counts bytes against the memory of all statements.
	hold func(n int) error

	meta []resultColumn
	// types are the columns' as announced: a computed LARGEINT is a DECIMAL.
	types     []value.Type
	data      []byte
	rows      int64
	truncated bool
	status    execStatus
	// warnings are the texts of those that status counts.
	warnings []string
}

type resultColumn struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// execStatus is always empty in Doris.
type execStatus struct {
	Affected uint64 `json:"affected_rows,omitempty"`
	Warnings uint64 `json:"warnings,omitempty"`
	Info     string `json:"info,omitempty"`
}

// Columns implements result.Writer.
func (j *jsonResult) Columns(cols []result.Column) error {
	for _, c := range cols {
		j.meta = append(j.meta, resultColumn{c.Name, typeName(c.Type)})
		j.types = append(j.types, c.Type)
	}
	return nil
}

// Block implements result.Writer.
func (j *jsonResult) Block(b *block.Block) error {
	before := len(j.data)
	for i := range b.Rows() {
		if j.truncated = j.rows == j.limit; j.truncated {
			break
		}
		if j.rows++; j.rows > 1 {
			j.data = append(j.data, ',')
		}
		if j.data = appendRow(j.data, j.types, b, i); len(j.data) > maxResultBytes {
			return doriserr.New(doriserr.ExceededLimit, "the result exceeds %d MB: lower the limit, or use the MySQL port", maxResultBytes>>20)
		}
	}
	if err := j.hold(len(j.data) - before); err != nil || !j.truncated {
		return err
	}
	return errRowLimit
}

// End implements result.Writer.
func (j *jsonResult) End(warnings uint64) error { return j.OK(result.OK{Warnings: warnings}) }

// OK implements result.Writer.
func (j *jsonResult) OK(ok result.OK) error {
	j.status = execStatus{ok.Affected, ok.Warnings, string(ok.Info)}
	return nil
}

func appendRow(dst []byte, types []value.Type, b *block.Block, row int) []byte {
	dst = append(dst, '[')
	for i, t := range types {
		if i > 0 {
			dst = append(dst, ',')
		}
		switch c := b.Col(i); {
		case c.IsNull(row):
			dst = append(dst, "null"...)
		case t.Kind == value.Decimal:
			dst = value.AppendText(dst, c.Type(), c.Raw(row))
		default:
			dst = appendValue(dst, c.Type(), c.Raw(row))
		}
	}
	return append(dst, ']')
}

// appendValue writes what JDBC would give Doris: numbers, truth values, and otherwise text.
func appendValue(dst []byte, t value.Type, raw []byte) []byte {
	switch t.Kind {
	case value.Boolean:
		return strconv.AppendBool(dst, raw[0] != 0)
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt:
		return value.AppendText(dst, t, raw)
	}
	text := value.AppendText(nil, t, raw)
	if (t.Kind == value.Float || t.Kind == value.Double) && json.Valid(text) { // NaN and Infinity are not
		return append(dst, text...)
	}
	if !utf8.Valid(text) {
		text = bytes.ToValidUTF8(text, []byte(string(utf8.RuneError)))
	}
	return value.AppendQuoted(dst, text)
}

// send writes the answer. The rows go out as they are, without another copy.
func (j *jsonResult) send(w http.ResponseWriter, took time.Duration) {
	if j.meta == nil {
		ok(w, struct {
			Type     string     `json:"type"`
			Status   execStatus `json:"status"`
			Warnings []string   `json:"warnings,omitempty"`
			Time     int64      `json:"time"`
		}{"exec_status", j.status, j.warnings, took.Milliseconds()})
		return
	}
	meta, err := json.Marshal(j.meta)
	if err != nil {
		fail(w, err)
		return
	}
	head := fmt.Appendf(nil, `{"msg":"success","code":0,"data":{"type":"result_set","meta":%s,"data":[`, meta)
	tail := []byte("]")
	if j.truncated {
		tail = append(tail, `,"truncated":true`...)
	}
	if j.warnings != nil {
		texts, _ := json.Marshal(j.warnings) // any strings have their JSON
		tail = fmt.Appendf(tail, `,"warnings":%s`, texts)
	}
	tail = fmt.Appendf(tail, `,"time":%d},"count":0}`, took.Milliseconds())
	w.Header().Set("Content-Type", jsonType)
	w.Header().Set("Content-Length", strconv.Itoa(len(head)+len(j.data)+len(tail)))
	_, _ = (&net.Buffers{head, j.data, tail}).WriteTo(w) // the client may have gone
}
