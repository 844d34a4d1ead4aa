package token

import "strings"

// clause is the kind of place that a statement has reached.
type clause uint8

const (
	// inValues is any list of expressions without a kind of its own.
	inValues clause = iota
	inSelectList
	inWhere
	// inList is the list of an IN.
	inList
	// inNames is a place without expressions: the start of a statement, FROM, or between the rows of VALUES.
	inNames
	// inDefinition is CREATE TABLE, outside the parentheses of its types and checks.
	inDefinition
)

// role is what a token is to an expression.
type role uint8

const (
	// separator is a comma, an opening bracket or the start of a statement.
	separator role = iota
	operator
	// keyword is a reserved word that neither starts nor ends an operand.
	keyword
	// prefix is a reserved word that starts an operand.
	prefix
	// suffix is a word that may follow an operand, and may also be a name.
	suffix
	identifier
	// constant is a literal or a parameter.
	constant
	closingBracket
)

func (r role) endsOperand() bool { return r >= suffix }

var wordRoles = func() map[string]role {
	roles := map[string]role{}
	for r, words := range map[role]string{
		keyword: `ALL AND AS BETWEEN BY COLLATE CROSS DELETE DISTINCT DIV ELSE ESCAPE FOR FROM GROUP HAVING IN INNER INSERT INTO IS JOIN LEFT LIKE LIMIT
			LOCK MATCH MOD NATURAL NOT ON OR ORDER OVER PARTITION RANGE REGEXP RIGHT RLIKE ROWS SELECT SEPARATOR SET STRAIGHT_JOIN THEN
			UNION UPDATE USING VALUES WHEN WHERE WINDOW WITH XOR`,
		prefix: `BINARY CASE INTERVAL`,
		suffix: `ASC ASOF DESC DO END EXCEPT FILTER FOLLOWING FULL IGNORE INTERSECT LATERAL MEMBER MINUS NULLS OF PRECEDING PROPERTIES QUALIFY TABLE
			MATCH_ALL MATCH_ANY MATCH_PHRASE MATCH_PHRASE_EDGE MATCH_PHRASE_PREFIX MATCH_REGEXP
			YEAR QUARTER MONTH WEEK DAY HOUR MINUTE SECOND MICROSECOND YEAR_MONTH DAY_HOUR DAY_MINUTE DAY_SECOND DAY_MICROSECOND
			HOUR_MINUTE HOUR_SECOND HOUR_MICROSECOND MINUTE_SECOND MINUTE_MICROSECOND SECOND_MICROSECOND`,
		constant: `FALSE NULL TRUE UNKNOWN`,
	} {
		for w := range strings.FieldsSeq(words) {
			roles[w] = r
		}
	}
	return roles
}()

// context is as much of the grammar as it takes to tell a comment from two minus signs. Its zero value is the start of a statement.
type context struct {
	// last is the latest token, and role is its role.
	last Token
	role role
	// clauses has four bits for each open bracket, the innermost in the lowest bits. Those that overflow come back as inValues.
	clauses uint64
	depth   int
	// write says that the statement changes rows, and compared that the current term has its comparison.
	write, compared bool
}

func (c *context) clause() clause {
	if c.last.Kind == EOF {
		return inNames
	}
	return clause(c.clauses & 0xf)
}

func (c *context) enter(next clause) { c.clauses = c.clauses&^0xf | uint64(next) }

// roleOf returns the role that t has as the next token.
func (c *context) roleOf(src []byte, t Token) role {
	switch t.Kind {
	case Word:
		var upper [len("MATCH_PHRASE_PREFIX")]byte
		if t.End-t.Pos > len(upper) || c.last.Is(src, '.') {
			return identifier
		}
		for i, b := range src[t.Pos:t.End] {
			upper[i] = b &^ 0x20
		}
		if r, ok := wordRoles[string(upper[:t.End-t.Pos])]; ok {
			return r
		}
		return identifier
	case Quoted, UserVar, SysVar:
		return identifier
	case Punct:
		switch src[t.Pos] {
		case ',', ';', '(', '[', '{':
			return separator
		case ')', ']', '}':
			return closingBracket
		}
		return operator
	}
	return constant
}

// pass moves on over t.
func (c *context) pass(src []byte, t Token) {
	r, current := c.roleOf(src, t), c.clause()
	c.enter(current)
	switch {
	case t.Is(src, ';'):
		*c = context{}
		return
	case t.Opens(src):
		c.clauses <<= 4
		if current == inDefinition && c.depth == 0 {
			c.enter(inDefinition)
		} else if c.last.IsWord(src, "IN") {
			c.enter(inList)
		}
		c.depth++
	case r == closingBracket:
		c.clauses >>= 4
		c.depth--
		c.compared = false
	case compares(src, t):
		c.compared = true
	case t.Is(src, ','), t.Is(src, '&'), t.Is(src, '|'):
		c.compared = false
	case r == keyword, r == suffix, t.IsWord(src, "REPLACE"):
		c.compared = false
		c.passKeyword(src, t)
	case t.Is(src, '*') && (!c.role.endsOperand() || c.last.Is(src, '.')):
		r = constant // all columns
	}
	c.last, c.role = t, r
}

func (c *context) passKeyword(src []byte, t Token) {
	switch current := c.clause(); {
	case t.IsWord(src, "SELECT"):
		c.enter(inSelectList)
	case current == inDefinition:
		if c.depth == 0 && t.IsWord(src, "AS") {
			c.enter(inNames)
		}
	case t.IsWord(src, "TABLE") && c.last.IsWord(src, "CREATE"):
		c.write = true
		c.enter(inDefinition)
	case current == inNames && t.isAny(src, "INSERT", "REPLACE", "UPDATE", "DELETE") && !c.last.isAny(src, "FOR", "OR", "EXPLAIN"):
		c.write = true
	case t.IsWord(src, "WHERE"):
		c.enter(inWhere)
	case t.isAny(src, "SET", "ON", "BY", "HAVING"), current == inNames && t.isAny(src, "DO", "FILTER", "QUALIFY"):
		c.enter(inValues)
	case t.isAny(src, "JOIN", "LIMIT"), current == inSelectList && t.IsWord(src, "FROM") && !c.last.IsWord(src, "DISTINCT"):
		c.enter(inNames)
	}
}

// compares reports whether t is part of a comparison, unlike the signs of ->, << and >>.
func compares(src []byte, t Token) bool {
	if !t.Is(src, '<') && !t.Is(src, '>') {
		return t.Is(src, '=')
	}
	sign := src[t.Pos]
	return t.Pos > 0 && src[t.Pos-1] != '-' && src[t.Pos-1] != sign && t.End < len(src) && src[t.End] != sign
}
