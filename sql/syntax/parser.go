package syntax

import (
	"fmt"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// parser is the state of one call. Its methods give up by token.Fail, which
// keeps the grammar readable; no panic leaves the package.
type parser struct {
	lex token.Lexer
	// text is lex.Src from base on. The tree's strings are pieces of it.
	text string
	base int
	cursor
	depth, params int
	// inChange, inUpsert and inOther tell the kind of statement: the last is one of another
	// parser. inSecrets is set among properties.
	inChange, inUpsert, inOther, inSecrets bool
	// lambdaParams are those of the lambdas around the cursor.
	lambdaParams []string
	// pipes makes || concatenate. chains are the concatenations that have been read.
	pipes  bool
	chains []chain
	asof   asofUse
}

// cursor is a place in the text. The parser returns to one only over a few tokens, so it
// takes linear time.
type cursor struct {
	// tok is the next token, and last the end of the one before it. Unlike in package token,
	// an operator of several signs is one token.
	tok              token.Token
	last             int
	tokens, brackets int
	// versioned is set between /*! and */.
	versioned bool
}

func (p *parser) fail(kind doriserr.Kind, format string, args ...any) {
	token.Fail(doriserr.New(kind, format, args...))
}

// wrong fails at the next token.
func (p *parser) wrong(expecting string) {
	if p.inSecrets { // after a mistake, any token may be a secret
		line, col := token.LineColumn(p.lex.Src, p.tok.Pos)
		p.fail(doriserr.Parse, "mismatched input, expecting %s(line %d, pos %d)", expecting, line, col)
	}
	p.refuseForeignClause()
	token.Fail(token.SyntaxError(p.lex.Src, p.tok, expecting))
}

func (p *parser) unsupported(format string, args ...any) {
	p.fail(doriserr.Unsupported, "%s is not supported", fmt.Sprintf(format, args...))
}

func (p *parser) tooDeep() {
	p.fail(doriserr.Analysis, TooDeep, MaxDepth)
}

// enter counts a level of a recursion that needs no parentheses.
func (p *parser) enter() {
	if p.depth++; p.depth > maxHeight {
		p.tooDeep()
	}
}

func (p *parser) leave() { p.depth-- }

// next passes a token and returns its text.
func (p *parser) next() string {
	passed := p.word()
	p.last, p.lex.Pos = p.tok.End, p.tok.End
	for p.tok = p.lex.Next(); p.tok.Kind == token.Punct && p.skipVersionMark(); p.tok = p.lex.Next() {
	}
	switch {
	case p.tok.Opens(p.lex.Src):
		if p.brackets++; p.brackets > MaxDepth {
			p.tooDeep()
		}
	case p.tok.Closes(p.lex.Src):
		p.brackets--
	case p.tok.Kind == token.Punct:
		p.tok.End = p.tok.Pos + signLength(p.from(p.tok.Pos))
	case p.tok.Kind == token.EOF:
		if p.versioned {
			p.wrong("'*/'")
		}
		return passed
	}
	if p.tokens++; p.tokens > MaxTokens && (!p.inChange || p.inUpsert || p.tokens > maxChangeTokens) {
		token.Fail(ErrTooLong)
	}
	return passed
}

// mysqlVersion is the latest version whose /*!80030 comments */ are read as SQL.
const mysqlVersion = "80030"

// skipVersionMark moves the lexer past the start or the end of a versioned comment, if tok is
// one, or past all of a comment that is for a later version.
func (p *parser) skipVersionMark() bool {
	rest := p.from(p.tok.Pos)
	if p.versioned && strings.HasPrefix(rest, "*/") {
		p.versioned, p.lex.Pos = false, p.tok.Pos+len("*/")
		return true
	}
	rest, ok := strings.CutPrefix(rest, "/*!")
	if !ok {
		return false
	}
	if p.inChange { // to read it otherwise than its writer meant could drop a condition
		p.fail(doriserr.Unsupported, "a /*! comment is not supported in this statement")
	}
	version := rest[:min(len(mysqlVersion), len(rest))]
	if len(version) < len(mysqlVersion) || !consistsOf(version, digits) {
		version = ""
	}
	skip := len(version)
	if !p.versioned && version <= mysqlVersion {
		p.versioned = true
	} else if skip = strings.Index(rest, "*/") + len("*/"); skip < len("*/") {
		p.wrong("'*/'")
	}
	p.lex.Pos = p.tok.Pos + len("/*!") + skip
	return true
}

const (
	digits    = "0123456789"
	hexDigits = digits + "abcdefABCDEF"
)

func consistsOf(s, chars string) bool { return strings.Trim(s, chars) == "" }

func (p *parser) from(pos int) string { return p.text[pos-p.base:] }

// word is the text of the next token.
func (p *parser) word() string { return p.text[p.tok.Pos-p.base : p.tok.End-p.base] }

// span reaches from start through the last token that was passed.
func (p *parser) span(start int) Span { return Span{start, p.text[start-p.base : p.last-p.base]} }

// is reports whether the next token is a sign, or a keyword given in upper case.
func (p *parser) is(word string) bool {
	return token.EqualFold(p.lex.Src[p.tok.Pos:p.tok.End], word)
}

func (p *parser) isAny(words ...string) bool { return slices.ContainsFunc(words, p.is) }

// accept passes the words if they come next, all of them or none.
func (p *parser) accept(words ...string) bool {
	if !p.is(words[0]) {
		return false
	}
	at := p.cursor
	for _, w := range words {
		if !p.is(w) {
			p.cursor = at
			return false
		}
		p.next()
	}
	return true
}

func (p *parser) acceptAny(words ...string) bool {
	ok := p.isAny(words...)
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

// ahead reports whether the words come next.
func (p *parser) ahead(words ...string) bool {
	at := p.cursor
	ok := p.accept(words...)
	p.cursor = at
	return ok
}

// peek is the token after the next one.
func (p *parser) peek() token.Token {
	at := p.cursor
	p.next()
	t := p.tok
	p.cursor = at
	return t
}

func (p *parser) semicolons() {
	for p.accept(";") {
	}
}

// end checks that nothing follows the statement.
func (p *parser) end() {
	if p.semicolons(); p.tok.Kind != token.EOF {
		p.wrong("<EOF>")
	}
}

// list reads one or more items with commas between them.
func list[T any](p *parser, item func() T) []T {
	items := []T{item()}
	for p.accept(",") {
		items = append(items, item())
	}
	return items
}

// listInParens reads (item, …).
func listInParens[T any](p *parser, item func() T) []T {
	p.expect("(")
	items := list(p, item)
	p.closeList(")")
	return items
}

func (p *parser) closeList(sign string) {
	if !p.accept(sign) {
		p.wrong("{',', '" + sign + "'}")
	}
}

// isName reports whether a name comes next that is quoted or not reserved.
func (p *parser) isName() bool {
	return p.tok.Kind == token.Quoted || p.tok.Kind == token.Word && !lookup(reserved, p.word())
}

func (p *parser) name() string {
	if p.tok.Kind == token.Word && !p.isName() {
		p.wrong("identifier, which needs backquotes if it is a reserved word")
	}
	return p.anyName()
}

// anyName reads a name where a reserved word can be nothing else, as after a dot.
func (p *parser) anyName() string {
	switch {
	case p.tok.Kind == token.Word:
		return p.next()
	case p.tok.Kind != token.Quoted || p.is("``"):
		p.wrong("identifier")
	}
	return p.unquote(true)
}

// path reads up to three names with dots between them, not counting the catalog internal, and
// returns them aligned to the right. It leaves a dot that no name follows.
func (p *parser) path() (path [3]string) {
	path[2] = p.anyName()
	for catalog := path[2] == "internal"; path[0] == "" && p.is("."); {
		if k := p.peek().Kind; k != token.Word && k != token.Quoted {
			break
		}
		p.next()
		path = [3]string{path[1], path[2], p.anyName()}
		if catalog && p.is(".") {
			path[1], catalog = "", false
		}
	}
	return path
}

func (p *parser) str() string {
	if p.tok.Kind != token.String {
		p.wrong("string")
	}
	return p.unquote(p.lex.NoBackslash)
}

func (p *parser) nameOrString() string {
	if p.tok.Kind == token.String {
		return p.str()
	}
	return p.name()
}

func (p *parser) unquote(noBackslash bool) string {
	quoted := p.lex.Src[p.tok.Pos:p.tok.End]
	s := p.next()
	if inner := s[1 : len(s)-1]; strings.IndexByte(inner, s[0]) < 0 && strings.IndexByte(inner, '\\') < 0 {
		return inner
	}
	return string(token.Unquote(nil, quoted, noBackslash))
}

// TooDeep is the format of the error about MaxDepth. Chains look flat to their writer, so it names them.
const TooDeep = "the statement nests deeper than %d levels. Each UNION, INTERSECT or EXCEPT in a chain is a level, as is each operator " +
	"of a + b + …: put parts of a long chain in parentheses"
