package point

import (
	"bytes"
	"unicode/utf8"

	"dorisgo/sql/token"
)

// maxText is the length of the longest statement that is looked at.
const maxText = 64 << 10

// literalMark stands for a literal in a shape. No text in UTF-8 has it.
const literalMark = 0xff

// Statement is a SELECT, split into its shape and its literals. That takes no parsing, and is
// all that a Plan of the same shape needs to run it.
type Statement struct {
	// Shape is equal for statements that differ only in the literals of WHERE and LIMIT.
	Shape []byte
	// literals are those, in order and each followed by a blank.
	literals    []byte
	noBackslash bool
}

// Split reports whether sql is a SELECT with a WHERE, and makes st that statement. It reuses
// the memory of st. noBackslash is SQL mode NO_BACKSLASH_ESCAPES.
func (st *Statement) Split(sql []byte, noBackslash bool) bool {
	*st = Statement{st.Shape[:0], st.literals[:0], noBackslash}
	if noBackslash { // an alias may be a string
		st.Shape = append(st.Shape, literalMark)
	}
	l := token.Lexer{Src: sql, NoBackslash: noBackslash}
	// The parser reads what is in /*! */, but a shape leaves comments out.
	if len(sql) > maxText || !l.Next().IsWord(sql, "SELECT") || !utf8.Valid(sql) || bytes.Contains(sql, []byte("/*!")) {
		return false
	}
	t := l.Next()
	start := t.Pos
	for ; !t.IsWord(sql, "WHERE"); t = l.Next() {
		if t.Kind == token.EOF {
			return false
		}
	}
	st.Shape = append(st.Shape, sql[start:t.End]...) // as it is: it names the result's columns
	for ordering := false; ; {
		end := t.End
		if t = nextSigned(&l); t.Kind == token.EOF {
			return true
		}
		if t.Pos > end {
			st.Shape = append(st.Shape, ' ')
		}
		// The numbers of ORDER BY are positions in the select list.
		ordering = t.IsWord(sql, "ORDER") || ordering && !t.IsWord(sql, "LIMIT")
		if text := sql[t.Pos:t.End]; !ordering && isLiteral(sql, t) {
			st.Shape, st.literals = append(st.Shape, literalMark), append(append(st.literals, text...), ' ')
		} else {
			st.Shape = append(st.Shape, text...)
		}
	}
}

func (st *Statement) readLiterals() token.Lexer {
	return token.Lexer{Src: st.literals, NoBackslash: st.noBackslash}
}

func isNumber(t token.Token) bool { return t.Kind == token.Integer || t.Kind == token.Number }

func isLiteral(sql []byte, t token.Token) bool {
	return isNumber(t) || t.Kind == token.String || t.IsWord(sql, "TRUE") || t.IsWord(sql, "FALSE")
}

// nextSigned is l.Next, but a number includes a minus sign that is right in front of it.
func nextSigned(l *token.Lexer) token.Token {
	t := l.Next()
	if t.Is(l.Src, '-') {
		if n := l.Peek(); n.Pos == t.End && isNumber(n) {
			t.Kind, t.End, l.Pos = n.Kind, n.End, n.End
		}
	}
	return t
}
