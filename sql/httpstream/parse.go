package httpstream

import (
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
)

// Statement is a parsed statement.
type Statement struct {
	insert.Header
	// Items are the expressions of the select list without their aliases; Star
	// says that it is the star alone.
	Items []string
	Star  bool
	// Where is the condition, empty without one.
	Where string
	// Properties are those of http_stream, their names in lower case.
	Properties map[string]string
	// Names are those of the columns in Items and Where, each once, in the order of
	// the text, as they are written.
	Names []string
}

// Parse reads a statement. Errors are *doriserr.Error.
func Parse(sql string) (*Statement, error) {
	src := []byte(sql)
	h, err := insert.ParseHeader(src)
	if err != nil {
		return nil, err
	}
	switch {
	case h.Overwrite:
		return nil, doriserr.New(doriserr.Unsupported, "INSERT OVERWRITE is not supported by _http_stream")
	case !h.Select:
		return nil, doriserr.New(doriserr.Analysis, "_http_stream takes INSERT INTO db.table SELECT ... FROM http_stream(...)")
	case h.DB == "":
		return nil, doriserr.New(doriserr.Analysis, "parse db and tb with wrong sql:%s", sql)
	}
	p := &parser{Src: src, Pos: h.ValuesPos, seen: map[string]bool{}}
	p.s = Statement{Header: h, Properties: map[string]string{}}
	if err := token.Try(p.query); err != nil {
		return nil, err
	}
	return &p.s, nil
}

type parser struct {
	token.Parser
	s    Statement
	seen map[string]bool
}

func (p *parser) query() {
	p.items()
	p.source()
	p.where()
}

// items reads SELECT, its list and FROM.
func (p *parser) items() {
	p.Expect("SELECT")
	for more := true; more; more = p.AcceptSign(',') {
		item := p.expression("an expression")
		p.s.Items, p.s.Star = append(p.s.Items, item), p.s.Star || item == "*"
		if p.Accept("AS") {
			p.Next()
		}
		if p.s.Star && len(p.s.Items) > 1 {
			p.Fail(doriserr.New(doriserr.Unsupported, "* beside other items is not supported by _http_stream"))
		}
	}
	p.Expect("FROM")
}

// expression reads an item or the condition, and notes the names in it.
func (p *parser) expression(what string) string {
	atEnd := func() bool {
		return p.Peek().Kind == token.EOF || p.IsSign(';') || p.IsSign(',') || p.IsWord("AS", "FROM")
	}
	if atEnd() {
		p.Wrong(p.Peek(), what)
	}
	first := p.Next()
	switch text := string(p.Text(first)); {
	case text == "*":
		return text
	case first.Kind == token.Word && atEnd():
		// A field may be called as a reserved word is: key, say.
		p.note(text)
		return text
	}
	p.Pos = first.Pos
	e, err := syntax.ReadExpr(&p.Lexer)
	p.Must(err)
	syntax.Walk(e, func(n syntax.Node) bool {
		if c, ok := n.(*syntax.Column); ok {
			p.note(c.Name)
		}
		return true
	})
	return string(p.Src[first.Pos:p.Pos])
}

func (p *parser) note(name string) {
	if key := strings.ToLower(name); name != "" && !p.seen[key] {
		p.seen[key] = true
		p.s.Names = append(p.s.Names, name)
	}
}

// source reads http_stream("property"="value", ...).
func (p *parser) source() {
	if !p.Accept("HTTP_STREAM") {
		p.Wrong(p.Peek(), "http_stream")
	}
	p.ExpectSign('(')
	for more := !p.IsSign(')'); more; more = p.AcceptSign(',') {
		name := p.quoted()
		p.ExpectSign('=')
		if _, twice := p.s.Properties[strings.ToLower(name)]; twice {
			p.Fail(doriserr.New(doriserr.Analysis, "property %q of http_stream is given twice", name))
		}
		p.s.Properties[strings.ToLower(name)] = p.quoted()
	}
	if !p.AcceptSign(')') {
		p.Wrong(p.Peek(), "{',', ')'}")
	}
}

func (p *parser) quoted() string {
	if p.Peek().Kind != token.String {
		p.Wrong(p.Peek(), "a string")
	}
	return p.Str()
}

// clauses are the words that may follow a source in a SELECT and not here.
var clauses = strings.Fields("GROUP ORDER LIMIT HAVING JOIN INNER LEFT RIGHT CROSS UNION LATERAL WINDOW QUALIFY")

// where reads an alias of the source, to which nothing may refer, the condition, and the end
// of the statement.
func (p *parser) where() {
	p.Accept("AS")
	if k := p.Peek().Kind; k == token.Quoted || k == token.Word && !p.IsWord("WHERE") && !p.IsWord(clauses...) {
		p.Next()
		if p.IsWord(clauses...) {
			p.Wrong(p.Peek(), "{'WHERE', <EOF>}")
		}
	}
	if p.Accept("WHERE") {
		p.s.Where = p.expression("a condition")
	}
	if clause := p.AcceptOne(clauses...); clause != "" {
		p.Fail(doriserr.New(doriserr.Unsupported, "%s is not supported by _http_stream", clause))
	}
	if !token.OnlyBlank(p.Src[p.Pos:]) {
		p.Wrong(p.Peek(), "{'WHERE', <EOF>}")
	}
}
