package translate

import (
	"fmt"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/value"
)

// beforeValue are the keywords after which a bracket or a parenthesis begins a value.
var beforeValue = []string{
	"SELECT", "DISTINCT", "ALL", "WHERE", "HAVING", "QUALIFY", "BY", "ON", "AND", "OR", "XOR", "NOT", "CASE", "WHEN", "THEN", "ELSE",
	"IN", "LIKE", "REGEXP", "RLIKE", "BETWEEN", "DIV", "INTERVAL", "FROM",
}

// isOperand reports whether a token is a word that may be a column or a function.
func (k tok) isOperand() bool { return k.isWord() && !slices.ContainsFunc(beforeValue, k.is) }

// brackets has [a, b] become array(a, b), {k: v} map(k, v), {a, b} struct(a, b), and x[i]
// element_at(x, i).
func (r *rewriter) brackets() {
	type level struct {
		// at is the opening token; start that of the whole value, with what it is a subscript of.
		at, start int
		keyed     bool
	}
	var levels []level
	// closed is the start of the value that the last closing token has ended.
	closed := 0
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
			levels = append(levels, level{at: i, start: r.subscripted(i, closed)})
		case top < 0:
		case k.text == ":" && r.toks[levels[top].at].text == "{":
			levels[top].keyed = true
			r.replace(k.start, k.end, ", ")
		case k.text == ")", k.text == "]", k.text == "}":
			l, first := levels[top], r.toks[levels[top].at]
			levels, closed = levels[:top], l.start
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

// subscripted is the first token of the value in front of the bracket toks[i], or i if the
// bracket begins one.
func (r *rewriter) subscripted(i, closed int) int {
	switch {
	case i == 0:
		return i
	case strings.Contains(")]}", r.toks[i-1].text):
		return closed
	case !r.toks[i-1].isOperand():
		return i
	}
	for i--; i >= 2 && r.toks[i-1].text == "." && r.toks[i-2].isWord(); {
		i -= 2
	}
	return i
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
