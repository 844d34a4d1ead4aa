package syntax

import "strings"

// Op is an operator, in its usual spelling.
type Op string

// The operators of Logic.
const (
	Or  Op = "OR"
	And Op = "AND"
)

// The operators of Binary.
const (
	Xor           Op = "XOR"
	Equal         Op = "="
	NotEqual      Op = "<>"
	Less          Op = "<"
	LessEqual     Op = "<="
	Greater       Op = ">"
	GreaterEqual  Op = ">="
	NullSafeEqual Op = "<=>"
	In            Op = "IN"
	NotIn         Op = "NOT IN"
	Like          Op = "LIKE"
	NotLike       Op = "NOT LIKE"
	ILike         Op = "ILIKE"
	NotILike      Op = "NOT ILIKE"
	Regexp        Op = "REGEXP"
	NotRegexp     Op = "NOT REGEXP"
	BitOr         Op = "|"
	BitAnd        Op = "&"
	ShiftLeft     Op = "<<"
	ShiftRight    Op = ">>"
	Add           Op = "+"
	Sub           Op = "-"
	Mul           Op = "*"
	Div           Op = "/"
	IntDiv        Op = "DIV"
	Mod           Op = "%"
	BitXor        Op = "^"
)

// The operators of Binary that search a text. With NOT they stand in a Unary.
const (
	MatchAny          Op = "MATCH_ANY" // also written MATCH
	MatchAll          Op = "MATCH_ALL"
	MatchPhrase       Op = "MATCH_PHRASE"
	MatchPhrasePrefix Op = "MATCH_PHRASE_PREFIX"
	MatchRegexp       Op = "MATCH_REGEXP"
)

// The operators of Unary.
const (
	Not        Op = "NOT" // also written !
	Minus      Op = "-"
	BitNot     Op = "~"
	IsNull     Op = "IS NULL"
	IsNotNull  Op = "IS NOT NULL"
	IsTrue     Op = "IS TRUE"
	IsNotTrue  Op = "IS NOT TRUE"
	IsFalse    Op = "IS FALSE"
	IsNotFalse Op = "IS NOT FALSE"
	// Collate names a binary collation, and so changes nothing. Others are refused.
	Collate Op = "COLLATE"
)

// The quantifiers of a comparison.
const (
	Any Op = "ANY" // also written SOME
	All Op = "ALL"
)

// The operators of SetOp.
const (
	Union     Op = "UNION"
	Intersect Op = "INTERSECT"
	Except    Op = "EXCEPT" // also written MINUS
)

// level is a precedence. Operators of a higher one bind tighter, those of the same from the left.
type level uint8

const (
	orLevel level = iota
	xorLevel
	andLevel
	notLevel
	truthLevel // does not chain
	compareLevel
	predicateLevel // does not chain
	bitOrLevel
	bitAndLevel
	shiftLevel
	addLevel
	mulLevel
	bitXorLevel
	concatLevel
	unaryLevel
)

// operator is one that follows an operand.
type operator struct {
	spelling string
	op       Op
	level    level
	// read reads what follows the spelling and returns the node, whose span its caller sets.
	read func(p *parser, o *operator, left Expr) Expr
}

// operatorTable is the grammar of operators. A spelling stands before those that are its first words.
func operatorTable() []operator {
	return []operator{
		{"OR", Or, orLevel, logic},
		{"||", Or, orLevel, logic},
		{"XOR", Xor, xorLevel, binary},
		{"AND", And, andLevel, logic},
		{"&&", And, andLevel, logic},

		{"IS TRUE", IsTrue, truthLevel, postfix},
		{"IS NOT TRUE", IsNotTrue, truthLevel, postfix},
		{"IS FALSE", IsFalse, truthLevel, postfix},
		{"IS NOT FALSE", IsNotFalse, truthLevel, postfix},

		{"IS NULL", IsNull, compareLevel, postfix},
		{"IS NOT NULL", IsNotNull, compareLevel, postfix},
		{"IS UNKNOWN", IsNull, compareLevel, postfix},
		{"IS NOT UNKNOWN", IsNotNull, compareLevel, postfix},
		{"IS DISTINCT FROM", NullSafeEqual, compareLevel, negated},
		{"IS NOT DISTINCT FROM", NullSafeEqual, compareLevel, binary},
		{"IS", "", compareLevel, incompleteIs},
		{"=", Equal, compareLevel, comparison},
		{"==", Equal, compareLevel, comparison},
		{"<>", NotEqual, compareLevel, comparison},
		{"!=", NotEqual, compareLevel, comparison},
		{"<", Less, compareLevel, comparison},
		{"<=", LessEqual, compareLevel, comparison},
		{">", Greater, compareLevel, comparison},
		{">=", GreaterEqual, compareLevel, comparison},
		{"<=>", NullSafeEqual, compareLevel, binary},
		{"MEMBER OF", "", compareLevel, refused},

		{"IN", In, predicateLevel, in},
		{"NOT IN", NotIn, predicateLevel, in},
		{"BETWEEN", "", predicateLevel, between},
		{"NOT BETWEEN", Not, predicateLevel, between},
		{"LIKE", Like, predicateLevel, like},
		{"NOT LIKE", NotLike, predicateLevel, like},
		{"ILIKE", ILike, predicateLevel, like},
		{"NOT ILIKE", NotILike, predicateLevel, like},
		{"REGEXP", Regexp, predicateLevel, binary},
		{"NOT REGEXP", NotRegexp, predicateLevel, binary},
		{"RLIKE", Regexp, predicateLevel, binary},
		{"NOT RLIKE", NotRegexp, predicateLevel, binary},
		{"MATCH", MatchAny, predicateLevel, binary},
		{"NOT MATCH", MatchAny, predicateLevel, negated},
		{"MATCH_ANY", MatchAny, predicateLevel, binary},
		{"NOT MATCH_ANY", MatchAny, predicateLevel, negated},
		{"MATCH_ALL", MatchAll, predicateLevel, binary},
		{"NOT MATCH_ALL", MatchAll, predicateLevel, negated},
		{"MATCH_PHRASE", MatchPhrase, predicateLevel, binary},
		{"NOT MATCH_PHRASE", MatchPhrase, predicateLevel, negated},
		{"MATCH_PHRASE_PREFIX", MatchPhrasePrefix, predicateLevel, binary},
		{"NOT MATCH_PHRASE_PREFIX", MatchPhrasePrefix, predicateLevel, negated},
		{"MATCH_REGEXP", MatchRegexp, predicateLevel, binary},
		{"NOT MATCH_REGEXP", MatchRegexp, predicateLevel, negated},
		{"MATCH_PHRASE_EDGE", "", predicateLevel, refused},

		{"|", BitOr, bitOrLevel, binary},
		{"&", BitAnd, bitAndLevel, binary},
		{"<<", ShiftLeft, shiftLevel, binary},
		{">>", ShiftRight, shiftLevel, binary},
		{"+ INTERVAL", Add, addLevel, dateArithmetic},
		{"- INTERVAL", Sub, addLevel, dateArithmetic},
		{"+", Add, addLevel, binary},
		{"-", Sub, addLevel, binary},
		{"*", Mul, mulLevel, binary},
		{"/", Div, mulLevel, binary},
		{"DIV", IntDiv, mulLevel, binary},
		{"%", Mod, mulLevel, binary},
		{"MOD", Mod, mulLevel, binary},
		{"^", BitXor, bitXorLevel, binary},
		{"||", "", concatLevel, concatenation}, // in place of OR, for PipesAsConcat

		{"COLLATE", Collate, unaryLevel, collate},
		{"[", "", unaryLevel, subscript},
		{".", "", unaryLevel, field},
		{"->", "", unaryLevel, arrow},
		{"->>", "", unaryLevel, arrow},
		{":=", "", unaryLevel, refused},
	}
}

// prefixes are the operators of unaryLevel that stand before their operand.
var prefixes = map[string]Op{"-": Minus, "~": BitNot, "!": Not}

// spelled is an operator with the tokens of its spelling.
type spelled struct {
	operator
	words []string
}

// operators is the table by first token.
var operators = map[string][]spelled{}

func init() {
	for _, o := range operatorTable() {
		words := strings.Fields(o.spelling)
		operators[words[0]] = append(operators[words[0]], spelled{o, words})
	}
}

// signLength is the length of the operator of up to three signs that starts a text, or else 1.
func signLength(text string) int {
	if len(text) > 1 && strings.IndexByte("<=>|&", text[1]) >= 0 {
		for n := min(3, len(text)); n > 1; n-- {
			if operators[text[:n]] != nil {
				return n
			}
		}
	}
	return 1
}

// Precedence is higher for an expression whose outermost operator binds tighter, and highest
// for one that has none.
func Precedence(e Node) int {
	var op Op
	switch e := e.(type) {
	case *Binary:
		op = e.Op
	case *Logic:
		op = e.Op
	case *Between:
		return int(predicateLevel)
	case *Unary:
		switch e.Op {
		case Not:
			return int(notLevel)
		case Minus, BitNot:
			return int(unaryLevel)
		}
		op = e.Op
	}
	first, _, _ := strings.Cut(string(op), " ")
	for _, o := range operators[first] {
		if o.op == op {
			return int(o.level)
		}
	}
	return int(unaryLevel) + 1
}
