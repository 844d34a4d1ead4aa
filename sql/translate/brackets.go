package translate

import (
	"fmt"
	"slices"
	"strings"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// beforeValue are the keywords after which a bracket or a parenthesis begins a value.
var beforeValue = []string{
	"SELECT", "DISTINCT", "ALL", "WHERE", "HAVING", "QUALIFY", "BY", "ON", "AND", "OR", "XOR", "NOT", "CASE", "WHEN", "THEN", "ELSE",
	"IN", "LIKE", "REGEXP", "RLIKE", "BETWEEN", "DIV", "INTERVAL", "FROM",
}

// isOperand reports whether a token is a word that may be a column or a function.
func (k tok) isOperand() bool { return k.isWord() && !slices.ContainsFunc(beforeValue, k.is) }

// brackets turns [a, b] into array(a, b), {k: v} into map(k, v), {a, b} into struct(a, b), x[i]
// into element_at(x, i), and x.f into struct_element(x, 'f') where the grammar takes no such name.
func (r *rewriter) brackets() {
	type level struct {
		// at is the opening token; start that of the whole value, with what it is a subscript of.
		at, start int
		keyed     bool
	}
	var levels []level
	// last is the latest value that is more than a name.
	last := span{-1, -1}
	for i := 0; i < len(r.toks); i++ {
		switch k, top := r.toks[i], len(levels)-1; {
		case k.text == "[" && i > 0 && r.toks[i-1].is("JOIN"):
			i += 2 // a hint
		case k.text == "(", k.text == "{":
			levels = append(levels, level{at: i, start: i})
			if k.text == "(" && i > 0 && r.toks[i-1].isOperand() {
				levels[top+1].start--
			}
		case k.text == "[":
			levels = append(levels, level{at: i, start: r.valueBefore(i, last)})
		case k.text == "." && i > 0 && i+1 < len(r.toks) && r.toks[i+1].isField():
			if start := r.valueBefore(i, last); last.end == i-1 || r.isFullName(start, i) {
				field := sqlparser.NewStrLiteral(token.Name([]byte(r.toks[i+1].text)))
				r.insert(r.toks[start].start, " struct_element(")
				r.replace(k.start, r.toks[i+1].end, ", "+sqlparser.String(field)+")")
				i++
				last = span{start, i}
			}
		case top < 0:
		case k.text == ":" && r.toks[levels[top].at].text == "{":
			levels[top].keyed = true
			r.replace(k.start, k.end, ", ")
		case k.text == ")", k.text == "]", k.text == "}":
			l, first := levels[top], r.toks[levels[top].at]
			levels, last = levels[:top], span{l.start, i}
			text := " struct("
			switch pair := first.text + k.text; {
			case pair == "[]" && l.start < l.at:
				r.insert(r.toks[l.start].start, " element_at(")
				text = ", "
			case pair == "[]":
				text = " `array`("
			case pair != "{}":
				continue
			case l.keyed || l.at+1 == i:
				text = " map("
			}
			r.replace(first.start, first.end, text)
			r.replace(k.start, k.end, ")")
		}
	}
}

// span is the first and the last token of a value.
type span struct{ start, end int }

// isField reports whether a token after a dot is a name, and not the fraction of a number.
func (k tok) isField() bool { return k.isWord() && (k.text[0] < '0' || k.text[0] > '9') }

// fullName is the number of tokens in db.table.column, the longest name that the grammar takes.
const fullName = 5

// isFullName reports whether the tokens from start up to end are such a name, with or without
// the catalog.
func (r *rewriter) isFullName(start, end int) bool {
	if r.isCatalog(start) {
		start += 2
	}
	return end-start == fullName
}

// valueBefore returns the first token of the value in front of toks[i], or i if there is none.
func (r *rewriter) valueBefore(i int, last span) int {
	switch {
	case i == 0:
		return i
	case last.end == i-1:
		return last.start
	case !r.toks[i-1].isOperand():
		return i
	}
	// The bound keeps an endless chain from taking quadratic time.
	start := i - 1
	for start >= 2 && i-start < fullName+2 && r.toks[start-1].text == "." && r.toks[start-2].isWord() {
		start -= 2
	}
	return start
}

// lambdaOrSlice explains the syntax error of a statement that has x -> … or a[i:j], and is nil
// for any other. JSON's arrow is followed by a path in quotes.
func lambdaOrSlice(toks []tok) error {
	var open []string
	for i, k := range toks {
		switch k.text {
		case "[", "{":
			open = append(open, k.text)
		case "]", "}":
			open = open[:max(len(open)-1, 0)]
		case ":":
			if len(open) > 0 && open[len(open)-1] == "[" {
				return doriserr.New(doriserr.Unsupported, "a slice of an array is not supported: use subscripts, or LATERAL VIEW explode")
			}
		case "-":
			if i+2 < len(toks) && toks[i+1].text == ">" && (toks[i+2].isWord() || toks[i+2].text == "(") {
				return doriserr.New(doriserr.Unsupported, "a lambda function is not supported: use LATERAL VIEW explode")
			}
		}
	}
	return nil
}

// castNested is cast for a type with angle brackets. It returns the type's last token, or i if
// there is none. toks[i] is an AS.
func (r *rewriter) castNested(i int) (int, error) {
	if i+2 >= len(r.toks) || r.toks[i+2].text != "<" || !slices.ContainsFunc([]string{"ARRAY", "MAP", "STRUCT"}, r.toks[i+1].is) {
		return i, nil
	}
	words, end := []string{r.toks[i+1].text}, i+1
	for depth := 0; end+1 < len(r.toks) && (depth > 0 || end == i+1); {
		end++
		switch words = append(words, r.toks[end].text); r.toks[end].text {
		case "<":
			depth++
		case ">":
			depth--
		}
	}
	typ, err := value.ParseNestedType(strings.Join(words, " "))
	if err != nil {
		return i, doriserr.New(doriserr.Analysis, "%s", err.Error())
	}
	r.markCast(i, end, typ)
	return end, nil
}

// markCast puts the mark of a type in the place of the tokens after toks[as], up to toks[end].
func (r *rewriter) markCast(as, end int, typ value.Type) {
	r.replace(r.toks[as].end, r.toks[end].end, fmt.Sprintf(" CHAR CHARACTER SET %s%d ", castMark, len(r.casts)))
	r.casts = append(r.casts, typ)
}
