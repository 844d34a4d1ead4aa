package insert

import (
	"bytes"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
)

// Header is what stands before the values of an INSERT statement.
type Header struct {
	// DB is empty if the session's database is meant.
	DB, Table string
	// Columns is nil if the statement names none: all columns are meant.
	Columns []string
	// Label is the name of WITH LABEL, unchecked.
	Label      string
	Partitions []string
	// Temporary says that Partitions are temporary ones. Detect is PARTITION (*).
	Temporary, Detect bool
	// ValuesPos is the position after VALUES; for Select it is where the
	// query starts.
	ValuesPos int
	// Select says that rows come from a query; Overwrite is INSERT OVERWRITE
	// TABLE.
	Select    bool
	Overwrite bool
	// Set marks INSERT ... SET, whose SET starts at ValuesPos: see SetAsValues.
	Set bool
	// Replace marks REPLACE, Ignore INSERT IGNORE.
	Replace, Ignore bool
	// With is the WITH clause in front of INSERT, or nil.
	With *syntax.With
}

// Headers remembers the last header of a session, as clients send the same
// text before ever new values. It belongs to one goroutine.
type Headers struct {
	text []byte
	last *Header
}

// Parse is parseStatement without its cost if sql starts with the bytes of the
// last header. The same pointer means the same header: a caller may keep what
// it derived from it. The header is not to be changed.
func (c *Headers) Parse(sql []byte, noBackslash bool) (*Header, error) {
	n := len(c.text)
	if n > 0 && bytes.HasPrefix(sql, c.text) && (len(sql) == n || !token.IsWordByte(sql[n])) {
		return c.last, nil
	}
	h, err := parseStatement(sql, noBackslash)
	if err != nil {
		return nil, err
	}
	if !h.Select && !h.Set {
		c.text, c.last = append(c.text[:0], sql[:h.ValuesPos]...), &h
	}
	return &h, nil
}

// ParseHeader reads an INSERT statement up to its VALUES or its query. Clauses
// between the table and the values may come in any order.
func ParseHeader(sql []byte) (Header, error) { return parseHeader(token.Lexer{Src: sql}) }

// parseStatement is ParseHeader for a statement that may begin with WITH.
func parseStatement(sql []byte, noBackslash bool) (Header, error) {
	l := token.Lexer{Src: sql, NoBackslash: noBackslash}
	if !l.Peek().IsWord(sql, "WITH") {
		return ParseHeader(sql)
	}
	with, err := syntax.ReadWith(&l)
	if err != nil {
		return Header{}, err
	}
	h, err := parseHeader(l)
	if h.With = with; err == nil && !h.Select {
		err = doriserr.New(doriserr.Unsupported, "WITH in front of INSERT needs a query, not VALUES or SET")
	}
	return h, err
}

// Query parses the query of INSERT … SELECT, which ends at end. It includes h.With.
func (h *Header) Query(sql []byte, noBackslash bool) (q syntax.Query, end int, err error) {
	l := token.Lexer{Src: sql, Pos: h.ValuesPos, NoBackslash: noBackslash}
	if q, err = syntax.ReadQuery(&l); err != nil || h.With == nil {
		return q, l.Pos, err
	}
	with := *h.With
	if own := q.Common().With; own != nil {
		if own.Recursive != with.Recursive {
			return nil, 0, doriserr.New(doriserr.Unsupported, "WITH and WITH RECURSIVE on both sides of INSERT are not supported: merge them")
		}
		with.CTEs = slices.Concat(with.CTEs, own.CTEs)
	}
	q.Common().With, *q.Source() = &with, syntax.Span{} // it is no longer one piece of the text
	return q, l.Pos, nil
}

func parseHeader(l token.Lexer) (Header, error) {
	p := headerParser{Lexer: l}
	if err := token.Try(p.header); err != nil {
		return Header{}, err
	}
	return p.h, nil
}

type headerParser struct {
	token.Parser
	h Header
}

// header reads INSERT [IGNORE] or REPLACE, INTO or OVERWRITE, [TABLE], the name, and the clauses.
func (p *headerParser) header() {
	for p.AcceptSign(';') {
	}
	p.h.Replace = p.Accept("REPLACE")
	if !p.h.Replace {
		p.Expect("INSERT")
		p.h.Ignore = p.Accept("IGNORE")
	}
	p.h.Overwrite = p.Accept("OVERWRITE")
	if !p.h.Overwrite && !p.Accept("INTO") {
		p.Wrong(p.Peek(), "{'INTO', 'OVERWRITE'}")
	}
	p.skipTable()
	p.table()
	for p.h.ValuesPos == 0 {
		p.clause()
	}
}

// skipTable passes over the noise word TABLE unless it is the table's name.
func (p *headerParser) skipTable() {
	at := p.Pos
	if !p.Accept("TABLE") {
		return
	}
	if k := p.Peek().Kind; k != token.Quoted && k != token.Word || p.IsWord("VALUES", "VALUE") {
		p.Pos = at
	}
}

// table reads [catalog.][db.]table.
func (p *headerParser) table() {
	parts := []string{p.Name()}
	for len(parts) < 3 && p.AcceptSign('.') {
		parts = append(parts, p.Name())
	}
	if p.IsSign('.') {
		p.Wrong(p.Peek(), "VALUES")
	}
	p.h.Table = parts[len(parts)-1]
	if len(parts) > 1 {
		p.h.DB = parts[len(parts)-2]
	}
	if len(parts) == 3 && parts[0] != "internal" {
		p.Fail(doriserr.New(doriserr.Unsupported, "catalog %s is not supported, the only catalog is internal", parts[0]))
	}
}

// clause reads one of the clauses after the table. It sets ValuesPos once it has reached the values or the query.
func (p *headerParser) clause() {
	switch t := p.Peek(); {
	case p.AcceptOne("VALUES", "VALUE") != "":
		p.h.ValuesPos = t.End
	case p.h.Columns == nil && p.Accept("SET"):
		p.h.Set, p.h.ValuesPos = true, t.Pos
	case p.AcceptSign('('):
		if p.h.Columns != nil || p.IsWord("SELECT", "WITH") || p.IsSign('(') {
			p.query(t)
		} else {
			p.h.Columns = p.names()
		}
	case p.Accept("WITH", "LABEL"):
		p.label(t)
	case p.IsWord("SELECT", "WITH"):
		p.query(t)
	case p.IsWord("TEMPORARY", "PARTITION", "PARTITIONS"):
		p.partitions()
	case p.AcceptSign('['):
		p.hint()
	default:
		p.Wrong(t, "{'(', 'PARTITION', 'SELECT', 'VALUES', 'WITH'}")
	}
}

func (p *headerParser) query(start token.Token) { p.h.Select, p.h.ValuesPos = true, start.Pos }

// label reads what follows WITH LABEL. A common table expression of that name starts the query.
func (p *headerParser) label(with token.Token) {
	switch {
	case p.IsWord("AS"), p.IsSign('('):
		p.query(with)
	case p.Peek().Kind == token.String:
		p.h.Label = token.Name(p.Text(p.Next()))
	default:
		p.h.Label = p.Name()
	}
}

func (p *headerParser) partitions() {
	if p.h.Temporary || p.h.Detect || p.IsWord("TEMPORARY") && p.h.Partitions != nil {
		p.Wrong(p.Peek(), "{'(', 'SELECT', 'VALUES', 'WITH'}")
	}
	p.h.Temporary = p.Accept("TEMPORARY")
	switch {
	case p.AcceptOne("PARTITION", "PARTITIONS") == "":
		p.Wrong(p.Peek(), "'PARTITION'")
	case p.h.Temporary && p.h.Overwrite:
		p.Fail(doriserr.New(doriserr.Unsupported, "INSERT OVERWRITE of a temporary partition is not supported: drop it and add it again"))
	case !p.AcceptSign('('):
		p.h.Partitions = append(p.h.Partitions, p.Name())
	case p.h.Overwrite && p.h.Partitions == nil && p.AcceptSign('*'):
		p.h.Detect = true
		p.ExpectSign(')')
	case p.IsSign(')') && (p.h.Overwrite || p.h.Temporary): // it would stand for all
		p.Wrong(p.Peek(), "identifier")
	default:
		p.h.Partitions = p.names()
	}
}

// names reads name, ... ) after its opening parenthesis.
func (p *headerParser) names() (names []string) {
	for more := !p.IsSign(')'); more; more = p.AcceptSign(',') {
		names = append(names, p.Name())
	}
	if !p.AcceptSign(')') {
		p.Wrong(p.Peek(), "{')', ','}")
	}
	return names
}

// hint passes over a plan hint such as [SHUFFLE].
func (p *headerParser) hint() {
	for !p.AcceptSign(']') {
		if t := p.Next(); t.Kind == token.EOF || t.Kind == token.Unterminated {
			p.Wrong(t, "']'")
		}
	}
}
