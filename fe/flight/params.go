package flight

import (
	"errors"
	"io"
	"math"
	"slices"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow/flight"

	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	loadarrow "dorisgo/load/arrow"
	"dorisgo/sql/insert"
	"dorisgo/sql/token"
)

// template is a statement with parameters.
type template struct {
	text []byte
	// marks are the positions of its question marks, as found with or without NO_BACKSLASH_ESCAPES.
	marks       []int
	noBackslash bool
	// repeated is the part that each row of parameters fills: the rows of an INSERT if they have
	// all marks, and else the whole text.
	repeated token.Span
	// exact, unless it is nil, says for each mark that a double stands in for an exact number.
	exact []bool
}

// newTemplate keeps stmt if it has parameters.
func newTemplate(stmt []byte, noBackslash bool) (template, error) {
	stmt, doubt, _ := token.Normalize(stmt, noBackslash)
	if n, err := insert.CountParams(stmt, noBackslash); n == 0 {
		return template{}, err
	}
	if doubt != token.NumberEndsLine { // which the session refuses
		stmt = token.SeparateSigns(stmt, noBackslash) // or else a value could turn two signs into a comment
	}
	t := template{text: stmt, noBackslash: noBackslash, repeated: token.Span{End: len(stmt)}}
	for at := token.Index(stmt, 0, '?', noBackslash); at >= 0; at = token.Index(stmt, at+1, '?', noBackslash) {
		t.marks = append(t.marks, at)
	}
	if rows := insertedRows(stmt, noBackslash); len(t.marks) > 0 && rows.Pos <= t.marks[0] && t.marks[len(t.marks)-1] < rows.End {
		t.repeated = rows
	}
	return t, nil
}

// insertedRows is what follows VALUES in an INSERT, up to the end of its last row. It is empty
// for other statements, and for invalid ones, which fail when they run.
func insertedRows(stmt []byte, noBackslash bool) (rows token.Span) {
	if token.ClassifyMode(stmt, noBackslash) != token.Insert {
		return rows
	}
	h, err := new(insert.Headers).Parse(stmt, noBackslash)
	if err != nil || h.Select || h.Set {
		return rows
	}
	rows.Pos = h.ValuesPos
	l := token.Lexer{Src: stmt, Pos: h.ValuesPos, NoBackslash: noBackslash}
	for depth := 0; ; {
		switch t := l.Next(); {
		case t.Opens(stmt):
			depth++
		case t.Closes(stmt):
			depth, rows.End = depth-1, t.End
		case t.Kind == token.EOF, depth <= 0 && !t.Is(stmt, ','):
			return rows
		}
	}
}

// merges reports whether all rows of parameters make one statement.
func (t *template) merges() bool { return t.repeated.Pos > 0 }

// appendRow appends the repeated part with the literals of a row. It stops early beyond limit bytes.
func (t *template) appendRow(dst []byte, values *loadarrow.Parameters, row int64, limit int) (_ []byte, err error) {
	at := t.repeated.Pos
	for i, mark := range t.marks {
		dst = append(dst, t.text[at:mark]...)
		// A literal must not run into its neighbours. After "-" a blank would begin a comment.
		before, after := "", ""
		switch {
		case mark > 0 && t.text[mark-1] == '-':
			before, after = "(", ")"
		case mark == 0 || !separates(t.text[mark-1]) || mark+1 < len(t.text) && !separates(t.text[mark+1]):
			before, after = " ", " "
		}
		if dst, err = t.appendLiteral(append(dst, before...), values, row, i); err != nil || len(dst) > limit {
			return dst, err
		}
		dst, at = append(dst, after...), mark+1
	}
	return append(dst, t.text[at:t.repeated.End]...), nil
}

func (t *template) appendLiteral(dst []byte, values *loadarrow.Parameters, row int64, i int) ([]byte, error) {
	if v, ok := values.Double(row, i); ok && t.exact != nil && t.exact[i] {
		if math.Abs(v) >= 1<<53 {
			return dst, doriserr.New(doriserr.Analysis, "parameter %d is sent as a double, which may have rounded it: write CAST(? AS BIGINT), or CAST(? AS DECIMAL(p, s)) and give a string", i+1)
		}
		// A longer text was a double from the start.
		if plain := strconv.AppendFloat(dst, v, 'f', -1, 64); len(plain)-len(dst) <= len("-0.")+doubleDigits && !math.IsNaN(v) {
			return plain, nil
		}
	}
	return values.AppendLiteral(dst, row, i)
}

func separates(c byte) bool { return c <= ' ' || c == ',' || c == '(' || c == ')' || c == '=' }

// binding is what a statement has become with its parameters. It is immutable once it is built.
type binding struct {
	// statements has one for each row of parameters, or one INSERT for all.
	statements  [][]byte
	bytes       int
	noBackslash bool
}

// binder makes a binding of the messages of a stream.
type binder struct {
	*template
	values *loadarrow.Parameters
	limit  int
	// text has the statements so far, which end at ends.
	text []byte
	ends []int
	rows int64
}

func newBinder(t *template, st *state) *binder {
	return &binder{template: t, values: loadarrow.NewParameters(st.zone, t.noBackslash, st.maxPacket), limit: st.maxPacket}
}

func (b *binder) add(m *flight.FlightData) error {
	if len(m.GetDataHeader()) == 0 {
		return nil
	}
	rows, err := b.values.Read(m.DataHeader, m.DataBody)
	if err != nil {
		return err
	}
	if b.values.Columns() != len(b.marks) {
		return doriserr.New(doriserr.Analysis, "the statement has %d parameters, but %d are bound", len(b.marks), b.values.Columns())
	}
	for row := int64(0); row < rows && len(b.marks) > 0; row++ {
		if b.rows++; b.rows == 1 {
			b.text = append(b.text, b.template.text[:b.repeated.Pos]...)
		} else if b.merges() {
			b.text = append(b.text, ',')
		}
		if b.text, err = b.appendRow(b.text, b.values, row, b.limit); err != nil {
			return err
		}
		if len(b.text) > b.limit {
			return doriserr.New(doriserr.PacketTooLarge,
				"with %d rows of parameters the statement exceeds max_allowed_packet (%d bytes), and none was run: send fewer rows at a time, or raise it", b.rows, b.limit)
		}
		if !b.merges() {
			b.ends = append(b.ends, len(b.text))
		}
	}
	return nil
}

// binding is nil for a statement without parameters.
func (b *binder) binding() *binding {
	if len(b.marks) == 0 {
		return nil
	}
	if b.merges() && b.rows > 0 {
		b.text = append(b.text, b.template.text[b.repeated.End:]...)
		b.ends = []int{len(b.text)}
	}
	const sliceBytes = 24
	out, at := &binding{bytes: len(b.text) + sliceBytes*len(b.ends), noBackslash: b.noBackslash}, 0
	for _, end := range b.ends {
		out.statements, at = append(out.statements, slices.Clip(b.text[at:end])), end
	}
	return out
}

// readParameters reads a stream to its end. What it has made of it so far counts against the budget.
func (s *session) readParameters(p *prepared, m *flight.FlightData, stream flight.DataStreamReader) (_ *binding, err error) {
	b, memory := newBinder(&p.template, s.state.Load()), mysql.Share{Budget: s.budget()}
	defer memory.Release()
	for ; err == nil; m, err = stream.Recv() {
		if err := b.add(m); err != nil {
			return nil, err
		}
		if err := memory.Resize(len(b.text)); err != nil {
			return nil, err
		}
	}
	switch {
	case !errors.Is(err, io.EOF):
		return nil, err
	case b.values.Columns() != len(p.marks):
		return nil, doriserr.New(doriserr.Analysis, "the statement has %d parameters, but none are bound", len(p.marks))
	case p.hasRows && len(p.marks) > 0 && b.rows != 1:
		return nil, doriserr.New(doriserr.Analysis, "a query takes one row of parameters, not %d", b.rows)
	}
	return b.binding(), nil
}
