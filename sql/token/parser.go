package token

// Parser has the steps of a recursive descent over the tokens of one statement. A step that cannot read
// what it must gives up by a panic, which Try turns into an error: so a grammar stays readable.
// Words are given in upper case. A copy of a Parser can look ahead.
type Parser struct{ Lexer }

type failure struct{ err error }

// Try runs the steps of a Parser, and returns why they gave up.
func Try(steps func()) (err error) {
	defer func() {
		switch e := recover().(type) {
		case nil:
		case failure:
			err = e.err
		default:
			panic(e)
		}
	}()
	steps()
	return nil
}

// Fail gives up with an error, which Try returns.
func Fail(err error) { panic(failure{err}) }

// Fail gives up with an error.
func (p *Parser) Fail(err error) { Fail(err) }

// Must gives up with an error, unless that is nil.
func (p *Parser) Must(err error) {
	if err != nil {
		Fail(err)
	}
}

// Wrong gives up with the SyntaxError at t.
func (p *Parser) Wrong(t Token, expecting string) { p.Fail(SyntaxError(p.Src, t, expecting)) }

// Text is a token as it was written.
func (p *Parser) Text(t Token) []byte { return p.Src[t.Pos:t.End] }

// IsWord reports whether the next token is one of the words.
func (p *Parser) IsWord(words ...string) bool { return p.Peek().isAny(p.Src, words...) }

// Accept reads the words if they come next, all of them or none.
func (p *Parser) Accept(words ...string) bool {
	pos := p.Pos
	for _, w := range words {
		if !p.Next().IsWord(p.Src, w) {
			p.Pos = pos
			return false
		}
	}
	return true
}

// Expect reads words that must come next.
func (p *Parser) Expect(words ...string) {
	for _, w := range words {
		if !p.Accept(w) {
			p.Wrong(p.Peek(), w)
		}
	}
}

// AcceptOne reads the next token if it is one of the words, and tells which.
func (p *Parser) AcceptOne(words ...string) string {
	for _, w := range words {
		if p.Accept(w) {
			return w
		}
	}
	return ""
}

// IsSign reports whether a sign comes next.
func (p *Parser) IsSign(c byte) bool { return p.Peek().Is(p.Src, c) }

// AcceptSign reads a sign if it comes next.
func (p *Parser) AcceptSign(c byte) bool {
	if p.IsSign(c) {
		p.Next()
		return true
	}
	return false
}

// ExpectSign reads a sign that must come next.
func (p *Parser) ExpectSign(c byte) {
	if !p.AcceptSign(c) {
		p.Wrong(p.Peek(), "'"+string(c)+"'")
	}
}

// Name reads an identifier.
func (p *Parser) Name() string {
	t := p.Next()
	if t.Kind != Word && t.Kind != Quoted {
		p.Wrong(t, "identifier")
	}
	return Name(p.Text(t))
}

// Str reads a string literal.
func (p *Parser) Str() string {
	t := p.Next()
	if t.Kind != String {
		p.Wrong(t, "string")
	}
	return string(Unquote(nil, p.Text(t), p.NoBackslash))
}
