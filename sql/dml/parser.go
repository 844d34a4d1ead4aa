package dml

import (
	"bytes"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// parser keeps its first error, after which it is at the end of the text.
type parser struct {
	lex token.Lexer
	// tok is the next token, last the one before it.
	tok, last token.Token
	err       error
	subquery  bool
	// replace may read a part of an expression and return what stands for it.
	replace func() []byte
}

func newParser(sql []byte, pos int, noBackslash bool) *parser {
	p := &parser{lex: token.Lexer{Src: sql, Pos: pos, NoBackslash: noBackslash}, tok: token.Token{Pos: pos, End: pos}}
	p.next()
	return p
}

// next passes a token and returns its text.
func (p *parser) next() []byte {
	p.last, p.tok = p.tok, p.lex.Next()
	// To skip it could drop a condition.
	if bytes.Contains(p.lex.Src[p.last.End:p.tok.Pos], []byte("/*!")) {
		p.fail(doriserr.New(doriserr.Unsupported, "a /*! comment is not supported in this statement"))
	}
	return p.lex.Src[p.last.Pos:p.last.End]
}

func (p *parser) fail(err error) {
	if p.err == nil {
		p.err = err
	}
	p.lex.Pos = len(p.lex.Src)
	p.tok = p.lex.Next()
}

func (p *parser) wrong(expecting string) { p.fail(token.SyntaxError(p.lex.Src, p.tok, expecting)) }

func (p *parser) end() error {
	for p.acceptSign(';') {
	}
	if p.tok.Kind != token.EOF {
		p.wrong("<EOF>")
	}
	return p.err
}

// is reports whether one of the keywords comes next. A word after a dot is a name.
func (p *parser) is(words ...string) bool {
	return !p.last.Is(p.lex.Src, '.') && slices.ContainsFunc(words, func(w string) bool { return p.tok.IsWord(p.lex.Src, w) })
}

func (p *parser) isSign(c byte) bool { return p.tok.Is(p.lex.Src, c) }
func (p *parser) isName() bool       { return p.tok.Kind == token.Word || p.tok.Kind == token.Quoted }

func (p *parser) accept(words ...string) bool { return p.nextIf(p.is(words...)) }
func (p *parser) acceptSign(c byte) bool      { return p.nextIf(p.isSign(c)) }

func (p *parser) nextIf(ok bool) bool {
	if ok {
		p.next()
	}
	return ok
}

func (p *parser) expect(words ...string) {
	for _, w := range words {
		if !p.accept(w) {
			p.wrong("'" + w + "'")
		}
	}
}

func (p *parser) expectSign(c byte) {
	if !p.acceptSign(c) {
		p.wrong("'" + string(c) + "'")
	}
}

func (p *parser) name() string {
	if !p.isName() {
		p.wrong("identifier")
		return ""
	}
	return token.Name(p.next())
}

// path reads one to three names with dots between them.
func (p *parser) path() []string {
	path := []string{p.name()}
	for len(path) < 3 && p.acceptSign('.') {
		path = append(path, p.name())
	}
	return path
}

// names reads a list in parentheses.
func (p *parser) names() (list []string) {
	p.expectSign('(')
	for more := true; more; more = p.acceptSign(',') {
		list = append(list, p.name())
	}
	p.expectSign(')')
	return list
}

// text reads up to one of the keywords, or with single up to a comma, outside of
// parentheses, brackets and braces. It drops comments.
func (p *parser) text(single bool, stops ...string) string {
	var out []byte
	for depth := 0; ; {
		last := p.tok.Kind == token.EOF || p.tok.Kind == token.Unterminated || p.isSign(';')
		switch {
		case depth == 0 && (last || p.isSign(')') || single && p.isSign(',') || p.is(stops...)):
			if out == nil {
				p.wrong("expression")
			}
			return string(out)
		case last:
			p.wrong("')'")
			return ""
		case p.tok.Opens(p.lex.Src):
			depth++
		case depth > 0 && p.tok.Closes(p.lex.Src):
			depth--
		case p.is("SELECT"):
			p.subquery = true
		}
		// "-- " would start a comment.
		if out != nil && (p.last.End < p.tok.Pos || p.isSign('-') && p.last.Is(p.lex.Src, '-')) {
			out = append(out, ' ')
		}
		out = append(out, p.piece()...)
	}
}

func (p *parser) piece() []byte {
	if p.replace != nil {
		if text := p.replace(); text != nil {
			return text
		}
	}
	if p.tok.Kind == token.String && p.lex.NoBackslash {
		return token.AppendString(nil, token.Unquote(nil, p.next(), true), false)
	}
	return p.next()
}
