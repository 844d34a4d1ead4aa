package token

import (
	"bytes"
	"strings"
)

// This file decides what two dashes mean if no blank follows them. Doris always reads a comment, and MySQL two
// minus signs. People write such comments, but programs write such signs: a driver makes n--1 of n-?, and a
// comment there would swallow the WHERE. So the dashes start a comment unless the line reads as arithmetic.

// Doubt says how the writer of two dashes may have meant something else. A greater Doubt matters more.
type Doubt uint8

// The doubts. The last two occur only in writes.
const (
	NoDoubt Doubt = iota
	// MaybeSigns is a comment that also reads as arithmetic.
	MaybeSigns
	// MaybeComment is arithmetic that also reads as a comment: 5 --1.
	MaybeComment
	// NumberEndsWhere is 5 --1 at the end of a WHERE and of its statement.
	NumberEndsWhere
	// NumberEndsLine is 5 --1 before a line break.
	NumberEndsLine
)

// judge reads the dashes at pos.
func (s *Scanner) judge(pos int) (comment bool, d Doubt) {
	src := s.Src
	if s.at.clause() >= inNames {
		return true, NoDoubt
	}
	line := lineReader{lex: s.Lexer, at: s.at, ahead: &s.ahead}
	line.lex.Pos = len(src) - len(bytes.TrimLeft(src[pos:], "-"))
	first, ok := line.operand()
	if !ok {
		return true, NoDoubt
	}
	binary := s.at.role.endsOperand()
	glued := binary && s.at.last.End == pos
	ownLine := bytes.IndexByte(src[s.at.last.End:pos], '\n') >= 0
	number := first.Kind == Integer || first.Kind == Number || first.Kind == HexNumber || first.Kind == Param
	switch {
	case (glued || number) && line.twoNamesFollow():
		return true, NoDoubt
	case glued, number && !binary && !ownLine:
		return false, NoDoubt
	case number:
		return line.judgeNumber(&s.at)
	}
	line.readRest(&s.at)
	switch {
	case !binary && !line.prose && !line.operandFollows() && !line.loadClauseFollows(&s.at):
		return false, NoDoubt
	case line.hidesClause(&s.at), !ownLine && !line.prose && line.continues(&s.at, first):
		return false, MaybeComment
	case binary && s.at.write && !line.prose:
		return true, MaybeSigns
	}
	return true, NoDoubt
}

// lookAhead is what the lineReaders of a text share.
type lookAhead struct {
	// bytes counts what they have read.
	bytes int
	// below is the token after the latest run of lines with dashes, which thus is read only once.
	below Token
}

// lineReader reads what follows two dashes on their line as if it were SQL.
type lineReader struct {
	lex   Lexer
	at    context
	ahead *lookAhead
	// broken says that a line break has ended the reading, and not the end of the statement.
	broken bool

	// readRest sets the other fields. prose says that the line is no SQL.
	prose bool
	// clause is WHERE or FROM if the line has that clause of the statement, at clauseDepth.
	clause      string
	clauseDepth int
	// condition says that the line has a comparison, AND, OR or the like, and compound that it has more than a name.
	condition, compound bool
	// closes says that the line closes a bracket that it has not opened.
	closes bool
}

// peek returns the next token of the line and of the statement.
func (r *lineReader) peek() (t Token, ok bool) {
	t = r.lex.Peek()
	r.ahead.bytes += t.End - r.lex.Pos
	r.broken = bytes.IndexByte(r.lex.Src[r.lex.Pos:t.Pos], '\n') >= 0
	return t, !r.broken && t.Kind != EOF && !t.Is(r.lex.Src, ';')
}

func (r *lineReader) take(t Token) {
	r.lex.Pos = t.End
	r.at.pass(r.lex.Src, t)
}

// operand reads any signs and the first token of an operand, if one follows at once.
func (r *lineReader) operand() (first Token, ok bool) {
	src := r.lex.Src
	if r.lex.Pos == len(src) || src[r.lex.Pos] <= ' ' {
		return first, false
	}
	for first, ok = r.peek(); ok && isSign(src, first); first, ok = r.peek() {
		r.take(first)
	}
	if !ok {
		return first, false
	}
	ok = r.startsOperand(first) && bytes.IndexByte(src[first.Pos:first.End], '\n') < 0
	r.take(first)
	return first, ok
}

func isSign(src []byte, t Token) bool {
	return t.Kind == Punct && strings.IndexByte("-+~!", src[t.Pos]) >= 0
}

func (r *lineReader) startsOperand(t Token) bool {
	src := r.lex.Src
	switch r.at.roleOf(src, t) {
	case keyword:
		return t.isAny(src, "INSERT", "LEFT", "MOD", "REGEXP", "RIGHT", "VALUES") && (&Lexer{Src: src, Pos: t.End}).Next().Is(src, '(')
	case separator, operator, closingBracket:
		return t.Opens(src)
	}
	return t.Kind != EOF && t.Kind != Unterminated
}

// twoNamesFollow reports whether the line goes on like a sentence. One name could be an alias.
func (r lineReader) twoNamesFollow() bool {
	if r.at.role != identifier && r.at.role != constant {
		return false
	}
	for range 2 {
		t, ok := r.peek()
		if !ok || t.Kind != Word || r.at.roleOf(r.lex.Src, t) != identifier {
			return false
		}
		r.take(t)
	}
	return true
}

// judgeNumber reads dashes before a number that follow an operand and a blank, or begin their line.
func (r *lineReader) judgeNumber(start *context) (comment bool, d Doubt) {
	binary := start.role.endsOperand()
	switch {
	case r.at.last.Kind == Param:
	case binary && start.clause() == inWhere && r.isNumberedNote(start):
		return true, NoDoubt
	case start.role == separator && start.clause() == inList && r.hasOnlyItems(start):
		return true, MaybeSigns
	case binary && start.write:
		return false, r.doubtAfterNumber()
	}
	return false, MaybeComment
}

// isNumberedNote reports whether the line is like "30 days" or "2024-05-01: new limit", which no condition can end with.
func (r lineReader) isNumberedNote(start *context) bool {
	src := r.lex.Src
	t, ok := r.peek()
	for ; ok && (t.Kind == Integer || t.Is(src, '-') || t.Is(src, '/') || t.Is(src, ':')); t, ok = r.peek() {
		r.take(t)
	}
	if !ok || t.Kind != Word || r.at.roleOf(src, t) != identifier || t.isAny(src, "TO", "OFFSET") || r.at.role != constant && !r.at.last.Is(src, ':') {
		return false
	}
	r.readRest(start)
	return !r.condition && !r.closes
}

// hasOnlyItems reports whether a list stays whole without the line.
func (r lineReader) hasOnlyItems(start *context) bool {
	r.readRest(start)
	return !r.closes && r.at.depth == start.depth && r.at.last.Is(r.lex.Src, ',') && r.operandFollows()
}

// loadClauseFollows reports whether the line lies between two clauses of a Routine Load, which commas separate.
func (r lineReader) loadClauseFollows(start *context) bool {
	src := r.lex.Src
	afterComma := start.last.Is(src, ',') && start.depth == 0 && start.clause() != inSelectList
	return afterComma && !r.condition && r.nextBelow().isAny(src, "WHERE", "DELETE", "PARTITION")
}

func (r *lineReader) doubtAfterNumber() Doubt {
	switch _, more := r.peek(); {
	case r.broken:
		return NumberEndsLine
	case !more && r.at.clause() == inWhere:
		return NumberEndsWhere
	}
	return MaybeComment
}

// readRest reads to the end of the line. start is the context of the dashes.
func (r *lineReader) readRest(start *context) {
	src := r.lex.Src
	// isProse knows only expressions, so it judges nothing behind the first other thing.
	inExpression := true
	for t, ok := r.peek(); ok; t, ok = r.peek() {
		if r.isStrayQuote(t) {
			r.prose = true
			r.lex.Pos = lineEnd(src, t.Pos)
			return
		}
		kind, current := r.at.roleOf(src, t), r.at.clause()
		if r.at.depth <= start.depth {
			r.prose = r.prose || inExpression && r.isProse(t, kind)
			switch {
			case kind == closingBracket:
				r.closes = true
			case compares(src, t):
				r.condition = r.condition || !r.at.compared
			case kind != keyword && kind != suffix:
			case t.IsWord(src, "WHERE") && current != inWhere && (!r.prose || start.write):
				r.clause, r.clauseDepth = "WHERE", r.at.depth
			case t.IsWord(src, "FROM") && current == inSelectList && !r.prose:
				r.clause, r.clauseDepth = "FROM", r.at.depth
			default:
				r.condition = r.condition || continuesCondition(src, t)
			}
			inExpression = inExpression && !r.closes && !t.isAny(src, "AS", "FROM", "JOIN", "LIMIT", "INTO", "FOR", "LOCK", "ON", "UNION", "USING")
		}
		r.compound = r.compound || !t.Is(src, '.') && !r.at.last.Is(src, '.')
		r.take(t)
	}
	r.prose = r.prose || !r.compound && !r.broken && r.nameFollowsSemicolon()
}

func continuesCondition(src []byte, t Token) bool {
	return EqualFold(src[t.Pos:min(t.End, t.Pos+len("MATCH"))], "MATCH") ||
		t.isAny(src, "AND", "OR", "XOR", "IS", "IN", "BETWEEN", "LIKE", "RLIKE", "REGEXP", "THEN", "ELSE", "END", "JOIN", "GROUP", "HAVING", "QUALIFY", "ORDER", "LIMIT", "UNION")
}

// nameFollowsSemicolon reports whether the line goes on as in "net; see below".
func (r lineReader) nameFollowsSemicolon() bool {
	r.lex.Next()
	t, ok := r.peek()
	return ok && t.Kind == Word && !t.isAny(r.lex.Src, "SELECT", "WITH", "INSERT", "REPLACE", "UPDATE", "DELETE", "SET", "BEGIN", "COMMIT", "ROLLBACK", "CREATE", "ALTER", "DROP", "TRUNCATE", "SHOW", "USE")
}

// isStrayQuote reports whether t starts at an apostrophe, as in "don't".
func (r *lineReader) isStrayQuote(t Token) bool {
	src, last := r.lex.Src, r.at.last
	open := t.Kind == Unterminated || bytes.IndexByte(src[t.Pos:t.End], '\n') >= 0
	return open && r.at.role.endsOperand() && src[last.Pos] != '_' && !last.IsWord(src, "N")
}

// isProse reports whether no expression can go on with t.
func (r *lineReader) isProse(t Token, kind role) bool {
	src := r.lex.Src
	switch {
	case r.at.last.IsWord(src, "IS"), r.at.last.IsWord(src, "IN") && r.at.depth == 0:
		return kind == identifier
	case r.at.last.isAny(src, "GROUP", "ORDER") && r.at.role == keyword:
		return !t.IsWord(src, "BY")
	case t.Is(src, ':'):
		return r.at.depth == 0 && (t.End == len(src) || src[t.End] <= ' ')
	case r.at.clause() == inSelectList:
		return r.twoNamesFollow()
	}
	return t.Kind == Word && kind == identifier && r.at.role >= identifier
}

// nextBelow returns the next token on the later lines, where it takes all dashes for comments.
func (r *lineReader) nextBelow() Token {
	from := r.lex.Pos
	t := r.lex.Next()
	for hasDashesAt(r.lex.Src, t.Pos) {
		r.lex.Pos = lineEnd(r.lex.Src, t.Pos)
		t = r.lex.Next()
	}
	r.ahead.bytes += t.End - from
	return t
}

// operandFollows reports whether a later line could give the operand that a comment would take away.
func (r lineReader) operandFollows() bool {
	src := r.lex.Src
	if r.lex.Peek().Is(src, ';') {
		r.lex.Pos = lineEnd(src, r.lex.Pos)
	}
	if r.ahead.below.Pos < r.lex.Pos {
		r.ahead.below = r.nextBelow()
	}
	t := r.ahead.below
	return r.startsOperand(t) || isSign(src, t) || t.Is(src, '*') || t.isAny(src, "NOT", "SELECT", "WITH", "DISTINCT", "ALL", "WHEN")
}

// hidesClause reports whether a comment would take away the statement's only WHERE or FROM.
func (r *lineReader) hidesClause(start *context) bool {
	if r.clause == "" || r.at.depth != r.clauseDepth || r.at.clause() == inSelectList {
		return r.clause != ""
	}
	for src, depth := r.lex.Src, 0; ; {
		switch t := r.nextBelow(); {
		case t.Kind == EOF, t.Is(src, ';'), depth == 0 && (t.Closes(src) || t.IsWord(src, "SELECT")):
			return true
		case t.Opens(src):
			depth++
		case t.Closes(src):
			depth--
		case depth == 0 && (t.IsWord(src, r.clause) || start.clause() == inSelectList && t.IsWord(src, "FROM")):
			r.prose = true
			return false
		}
	}
}

// continues reports whether the line completes the SQL that comes before its dashes.
func (r *lineReader) continues(start *context, first Token) bool {
	src := r.lex.Src
	switch {
	case r.closes, r.at.depth != start.depth:
		return true
	case start.role == operator:
		return r.compound
	case !start.role.endsOperand():
		return !r.broken
	case start.clause() == inSelectList: // without FROM, a name is no column
		return !r.broken && (first.Kind != Word || bytes.HasPrefix(src[first.End:], []byte("(")))
	}
	// A program writes its statement on one line.
	return r.condition || !r.broken && (r.compound || first.Kind != Word || start.role == identifier && (start.write || start.clause() == inWhere))
}
