package syntax

import "dorisgo/sql/token"

// searchWords are operators that are not reserved, afterItem what may follow the alias of a column.
var (
	searchWords = setOf(`ILIKE MATCH_ANY MATCH_ALL MATCH_PHRASE MATCH_PHRASE_PREFIX MATCH_PHRASE_EDGE MATCH_REGEXP`)
	afterItem   = setOf(`, ) ; EXCEPT FOR FROM GROUP HAVING INTERSECT INTO LIMIT LOCK MINUS ON ORDER QUALIFY UNION WHERE WINDOW WITH`)
)

// atSearchAlias tells SELECT a match_any FROM t from SELECT a MATCH_ANY 'b'.
func (p *parser) atSearchAlias() bool {
	if !lookup(searchWords, p.word()) {
		return false
	}
	next := p.peek()
	return next.Kind == token.EOF || lookup(afterItem, p.text[next.Pos-p.base:next.End-p.base])
}
