package flight

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	blockarrow "dorisgo/block/arrow"
	"dorisgo/meta"
	"dorisgo/sql/insert"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// parameterSchema announces the types of a statement's parameters. It needs the session's turn.
func (s *session) parameterSchema(ctx context.Context, t *template) (*arrow.Schema, error) {
	if len(t.marks) == 0 {
		return arrow.NewSchema(nil, nil), nil
	}
	user := s.exec.User()
	if err := user.CatchUp(ctx); err != nil {
		return nil, err
	}
	rights := user.Rights()
	var fields []blockarrow.Field
	for i, typ := range t.hints(func(db, name string) []meta.Column {
		db = cmp.Or(db, user.Vars.DB)
		if table, _ := user.Catalog.Table(db, name); table != nil && rights.See(meta.Scope{DB: db, Table: name}) {
			return table.Visible()
		}
		return nil
	}) {
		fields = append(fields, blockarrow.Field{Name: "parameter_" + strconv.Itoa(i+1), Type: widened(typ)})
	}
	return blockarrow.Schema(fields), nil
}

// widened is a type into which a driver converts a value for a column without cutting it.
func widened(t value.Type) value.Type {
	switch t.Kind {
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt:
		return value.Type{Kind: value.BigInt}
	case value.Float, value.Double:
		return value.Type{Kind: value.Double}
	case value.DateTime:
		return value.Type{Kind: value.DateTime, Scale: value.MaxDateTimeScale}
	case value.Boolean, value.Decimal, value.Date:
		return t
	}
	return value.Type{Kind: value.String}
}

// hints guesses the type of each parameter from its place: a value of an INSERT, the right side of a
// comparison or an assignment, IN, BETWEEN, LIMIT. Others stay Invalid. Nothing depends on a guess
// but which setter a JDBC program can call, so names are not resolved by the rules of SQL.
func (t *template) hints(columnsOf func(db, table string) []meta.Column) []value.Type {
	h := hinter{text: t.text, types: map[string]value.Type{}}
	if t.merges() {
		header, _ := new(insert.Headers).Parse(t.text, t.noBackslash) // it was parsed for the template
		h.rows = t.repeated
		h.setRow(columnsOf(header.DB, header.Table), header.Columns)
	} else {
		for db, table := range tablesIn(t.text, t.noBackslash) {
			for _, c := range columnsOf(db, table) {
				name := strings.ToLower(c.Name)
				h.types[name] = cmp.Or(h.types[name], c.Type)
			}
		}
	}
	l := token.Lexer{Src: t.text, NoBackslash: t.noBackslash}
	for next := l.Next(); next.Kind != token.EOF; next = l.Next() {
		if h.rows.Pos <= next.Pos && next.Pos < h.rows.End {
			h.inRows(next)
		} else {
			h.inExpression(next)
		}
	}
	return h.found
}

func isName(t token.Token) bool { return t.Kind == token.Word || t.Kind == token.Quoted }

func isAnyWord(src []byte, t token.Token, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return t.IsWord(src, word) })
}

// tablesIn yields the names after FROM, JOIN and UPDATE.
func tablesIn(text []byte, noBackslash bool) iter.Seq2[string, string] {
	return func(yield func(db, table string) bool) {
		l := token.Lexer{Src: text, NoBackslash: noBackslash}
		for t := l.Next(); t.Kind != token.EOF; t = l.Next() {
			if !isAnyWord(text, t, "FROM", "JOIN", "UPDATE") {
				continue
			}
			var db, table string
			for more := true; more && isName(l.Peek()); more = l.Peek().Is(text, '.') && l.Next().Kind != token.EOF {
				t = l.Next()
				db, table = table, token.Name(text[t.Pos:t.End])
			}
			if table != "" && !yield(db, table) {
				return
			}
		}
	}
}

// hinter goes over the tokens of a statement.
type hinter struct {
	text  []byte
	found []value.Type
	// types are those of the columns in the statement's tables, and last that of the one named last.
	types map[string]value.Type
	last  value.Type
	// rows are those of an INSERT, row has the types of one, and place and depth say where in it a token is.
	rows         token.Span
	row          []value.Type
	place, depth int
}

func (h *hinter) setRow(columns []meta.Column, named []string) {
	for _, c := range columns {
		h.types[strings.ToLower(c.Name)] = c.Type
		if named == nil {
			h.row = append(h.row, c.Type)
		}
	}
	for _, name := range named {
		h.row = append(h.row, h.types[strings.ToLower(name)])
	}
}

func (h *hinter) inRows(t token.Token) {
	switch {
	case t.Opens(h.text):
		h.depth++
	case t.Closes(h.text):
		h.depth--
	case t.Is(h.text, ',') && h.depth == 0:
		h.place = 0
	case t.Is(h.text, ',') && h.depth == 1:
		h.place++
	case t.Kind == token.Param && h.depth == 1 && h.place < len(h.row):
		h.found = append(h.found, h.row[h.place])
	case t.Kind == token.Param:
		h.found = append(h.found, value.Type{})
	}
}

func (h *hinter) inExpression(t token.Token) {
	switch {
	case t.Kind == token.Param:
		h.found = append(h.found, h.last)
	case isAnyWord(h.text, t, "LIMIT", "OFFSET"):
		h.last = value.Type{Kind: value.BigInt}
	case isAnyWord(h.text, t, "NOT", "IN", "BETWEEN", "AND"):
	case isName(t):
		h.last = h.types[strings.ToLower(token.Name(h.text[t.Pos:t.End]))]
	case t.Closes(h.text):
		h.last = value.Type{}
	}
}
