package point

import (
	"math"
	"strconv"
	"unicode/utf8"

	"dorisgo/sql/token"
)

// maxText is the length of the longest statement that is looked at.
const maxText = 64 << 10

// Statement is a SELECT from one table, cut into its clauses. It aliases the text.
type Statement struct {
	// Shape is equal for statements that differ only in the literals of WHERE and LIMIT.
	Shape []byte

	list, from, where, order []byte
	// limit is negative if there is no LIMIT.
	limit, offset int64
}

// Split reports whether sql is SELECT … FROM … WHERE … [ORDER BY …] [LIMIT …], and makes
// st that statement. It reuses the memory of Shape.
func (st *Statement) Split(sql []byte) bool {
	*st = Statement{Shape: st.Shape[:0], limit: -1}
	if len(sql) > maxText || !utf8.Valid(sql) {
		return false
	}
	s := scan(sql)
	if !s.word("SELECT") {
		return false
	}
	start := s.tok.Pos
	if st.list = s.until("FROM"); !s.word("FROM") {
		return false
	}
	if st.from = s.until("WHERE"); !s.word("WHERE") {
		return false
	}
	st.Shape = append(st.Shape, sql[start:s.tok.Pos]...) // as it is: it names the result's columns
	for start = s.tok.Pos; !s.ended() && !s.at("ORDER", "LIMIT"); s.next() {
		if k := s.tok.Kind; k == token.Integer || k == token.Number || k == token.String {
			st.Shape = append(st.Shape, '?')
		} else {
			st.Shape = append(append(st.Shape, s.text()...), ' ')
		}
	}
	st.where, st.order = sql[start:s.tok.Pos], s.until("LIMIT")
	st.Shape = append(st.Shape, st.order...)
	if !s.word("LIMIT") {
		return true
	}
	st.limit = s.count()
	if s.sign(",") {
		st.offset, st.limit = st.limit, s.count()
	} else if s.word("OFFSET") {
		st.offset = s.count()
	}
	return st.limit >= 0 && st.offset >= 0 && s.ended()
}

// until takes the text up to a keyword or the end, without a comment behind it.
func (s *scanner) until(word string) []byte {
	start, end := s.tok.Pos, s.tok.Pos
	for ; !s.ended() && !s.at(word); s.next() {
		end = s.tok.End
	}
	return s.lex.Src[start:end]
}

// count takes a number of rows, which some drivers quote; -1 if there is none.
func (s *scanner) count() int64 {
	defer s.next()
	text := s.text()
	if s.tok.Kind == token.String {
		text = text[1 : len(text)-1]
	}
	n, err := strconv.ParseUint(string(text), 10, 64)
	if err != nil {
		return -1
	}
	return int64(min(n, math.MaxInt32))
}

// Table returns the names in FROM, if that is one table. db and alias may be empty.
func (st *Statement) Table() (db, table, alias string, ok bool) {
	s := scan(st.from)
	p, ok := s.path()
	alias = s.alias()
	return p[1], p[0], alias, ok && p[2] == "" && s.ended()
}

// alias takes one if it is next.
func (s *scanner) alias() string {
	s.word("AS")
	name, _ := s.name()
	return name
}
