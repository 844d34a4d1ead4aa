package translate

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// A column without an alias is named after its expression: as it was written if the client sees
// it so, and else in a normal form. Clients and stored views depend on both.

// nameAsWritten names the result's columns by their texts, unless a * stands for several.
func nameAsWritten(q *logical.Query, stmt syntax.Query) {
	switch s := stmt.(type) {
	case *syntax.SetOp:
		nameAsWritten(q, s.Left)
	case *syntax.Select:
		if len(s.Items) != len(q.Items) {
			return
		}
		for i, it := range s.Items {
			if !q.Items[i].Named {
				q.Items[i].Name = string(token.WithoutKeys([]byte(withoutQuotes(it.Text))))
			}
		}
	}
}

// withoutQuotes takes the quotes off a plain string.
func withoutQuotes(s string) string {
	if len(s) > 1 && (s[0] == '\'' || s[0] == '"') && s[len(s)-1] == s[0] && !strings.ContainsAny(s[1:len(s)-1], `\'"`) {
		return s[1 : len(s)-1]
	}
	return s
}

// maxName is how many bytes of the normal form are kept.
const maxName = 64

// nodeName is the start of an expression in its normal form: no comments, keywords in lower
// case, blanks around operators and after commas, no needless parentheses, one spelling of
// synonyms, a direction for each sort key, and no secrets.
func nodeName(e syntax.Node) string {
	span := e.Source()
	starts := map[int]syntax.Node{}      // the innermost node at each position
	sortKeys := map[int]bool{}           // by their ends
	bare := map[int]bool{}               // operands that need no parentheses, by their starts
	shorthands := map[int]*syntax.Call{} // the outermost at each position
	syntax.Walk(e, func(n syntax.Node) bool {
		for _, x := range bareOperands(n) {
			if x.Source().Pos > n.Source().Pos {
				bare[x.Source().Pos-span.Pos] = true
			}
		}
		if f, ok := n.(*syntax.Call); ok {
			for _, o := range slices.Concat(f.OrderBy, cmp.Or(f.Over, &syntax.Window{}).OrderBy) {
				sortKeys[o.Expr.Source().End()-span.Pos] = true
			}
			if isShorthand(f) && shorthands[f.Pos-span.Pos] == nil {
				shorthands[f.Pos-span.Pos] = f
			}
		}
		starts[n.Source().Pos-span.Pos] = n
		return len(starts) <= maxName
	})
	l := token.Lexer{Src: token.WithoutKeys([]byte(span.Text))}
	var out []byte
	var closers []string       // what closes each open bracket; empty if it is left out
	joined, nameEnd := true, 0 // joined: no blank follows the previous token
	arguments := -1            // where the list of the last call opens
	for k := l.Next(); k.Kind != token.EOF && len(out) <= maxName; k = l.Next() {
		if f := shorthands[k.Pos]; f != nil {
			if !joined {
				out = append(out, ' ')
			}
			out, joined, l.Pos = append(out, spelledOut(f)...), false, min(f.End()-span.Pos, len(l.Src))
			continue
		}
		text, node := string(l.Src[k.Pos:k.End]), starts[k.Pos]
		for k.Kind == token.Punct && l.Pos < len(l.Src) && slices.Contains(longOperators, text+string(l.Src[l.Pos])) {
			text, l.Pos = text+string(l.Src[l.Pos]), l.Pos+1
		}
		_, isCall := node.(*syntax.Call)
		_, isCast := node.(*syntax.Cast)
		switch {
		case text == "(" && k.Pos != arguments && bare[l.Peek().Pos]:
			text, closers = "", append(closers, "")
		case text == "[" && isCall:
			text, closers = "array(", append(closers, ")")
		case text == "(":
			closers = append(closers, ")")
		case text == "[":
			closers = append(closers, "]")
		case (text == ")" || text == "]") && len(closers) > 0:
			text, closers = closers[len(closers)-1], closers[:len(closers)-1]
		case (isCall || isCast) && l.Peek().Is(l.Src, '('):
			text, arguments = cmp.Or(funcSynonyms[strings.ToLower(text)], text), l.Peek().Pos
		case node == nil && k.Pos >= nameEnd:
			text = cmp.Or(operatorSynonyms[strings.ToLower(text)], text)
		}
		if text == "" {
			continue
		}
		if !joined && text != ")" && text != "]" && text != "," && text != "." && (text != "[" || node != nil) {
			out = append(out, ' ')
		}
		joined = text == "(" || text == "array(" || text == "[" || text == "."
		switch n := node.(type) {
		case *syntax.Column:
			nameEnd = n.End() - span.Pos
		case *syntax.Literal:
			joined = k.Kind == token.Word && (n.Kind == syntax.Date || n.Kind == syntax.Timestamp)
		case *syntax.Unary:
			joined = joined || k.Kind == token.Punct && (text != "-" || !strings.HasPrefix(n.X.Source().Text, "-"))
		case *syntax.Cast, *syntax.Call:
			joined = joined || l.Peek().Is(l.Src, '(')
		case nil: // a type with a length
			joined = joined || bytes.HasSuffix(out, []byte(" as ")) && l.Peek().Is(l.Src, '(')
		}
		switch call, _ := node.(*syntax.Call); {
		case k.Kind == token.Quoted, k.Kind == token.Word && k.Pos < nameEnd:
			text = columnName(token.Name([]byte(text)))
		case k.Kind == token.Word && (call == nil || slices.Contains(keywordFuncs, strings.ToLower(text))):
			text = strings.ToLower(text)
		case k.Kind == token.String:
			text = "'" + stringEscapes.Replace(string(token.Unquote(nil, []byte(text), false))) + "'"
		}
		out = append(out, text...)
		if sortKeys[k.End] && !l.Peek().IsWord(l.Src, "ASC") && !l.Peek().IsWord(l.Src, "DESC") {
			out = append(out, " asc"...)
		}
	}
	if len(out) > maxName {
		return string(value.TruncateUTF8(out, maxName)) + "..."
	}
	return string(out)
}

// isShorthand reports whether a call was written as x[i], f(x).name, c->'p', c->>'p' or POSITION(a IN b).
func isShorthand(f *syntax.Call) bool {
	switch f.Name {
	case "element_at", "struct_element", "json_extract", "json_unquote":
		return !strings.HasSuffix(f.Text, ")")
	case "locate":
		return strings.HasPrefix(f.Text, "p") || strings.HasPrefix(f.Text, "P")
	}
	return false
}

// spelledOut names a shorthand after the call that it stands for.
func spelledOut(f *syntax.Call) string {
	args := make([]string, len(f.Args))
	for i, a := range f.Args {
		args[i] = nodeName(a)
	}
	if f.Name == "struct_element" {
		args[1] = "'" + stringEscapes.Replace(strings.Trim(args[1], "`")) + "'"
	}
	return f.Name + "(" + strings.Join(args, ", ") + ")"
}

// bareOperands are the operands of n that mean the same without parentheses around them.
func bareOperands(n syntax.Node) []syntax.Expr {
	var operands []syntax.Expr
	switch n := n.(type) {
	case *syntax.Call:
		return n.Args
	case *syntax.Cast:
		return []syntax.Expr{n.X}
	case *syntax.Case:
		for _, w := range n.Whens {
			operands = append(operands, w.Cond, w.Then)
		}
		if n.Else != nil {
			operands = append(operands, n.Else)
		}
		return operands
	case *syntax.Unary:
		operands = []syntax.Expr{n.X}
	case *syntax.Binary:
		operands = []syntax.Expr{n.Left, n.Right}
	case *syntax.Between:
		operands = []syntax.Expr{n.X, n.Low, n.High}
	case *syntax.Logic:
		operands = n.Args
	}
	var bare []syntax.Expr
	for i, x := range operands {
		if d := syntax.Precedence(x) - syntax.Precedence(n); d > 0 || d == 0 && i == 0 {
			bare = append(bare, x)
		}
	}
	return bare
}

// callName is nodeName for a call without its OVER.
func callName(f *syntax.Call) string {
	name := nodeName(f)
	if i := strings.LastIndex(name, " over "); i >= 0 {
		return name[:i]
	}
	return name
}

var (
	longOperators    = []string{"==", "<=", ">=", "<>", "!=", "<=>", "<<", ">>", "||", "&&", "->", "->>"}
	operatorSynonyms = map[string]string{"==": "=", "<>": "!=", "&&": "and", "||": "or", "mod": "%", "rlike": "regexp"}
	funcSynonyms     = map[string]string{"date_add": "adddate", "date_sub": "subdate", "substring": "substr"}
	stringEscapes    = strings.NewReplacer(`\`, `\\`, "'", `\'`, "\n", `\n`, "\r", `\r`, "\t", `\t`, "\x00", `\0`, "\b", `\b`, "\x1a", `\Z`)
	// keywordFuncs are the functions whose names are keywords of MySQL, and so in lower case.
	keywordFuncs = strings.Fields(`
		adddate any_value avg bit_and bit_or bit_xor char convert count curdate current_date current_time current_timestamp
		current_user curtime database extract group_concat if insert json_array json_arrayagg json_contains json_depth json_extract
		json_insert json_keys json_length json_object json_objectagg json_quote json_remove json_replace json_set json_unquote
		json_valid left localtime localtimestamp locate max min mod now regexp_like regexp_replace regexp_substr replace right schema
		std stddev stddev_pop stddev_samp subdate substr sum sysdate timestampadd timestampdiff trim utc_date utc_time utc_timestamp
		var_pop var_samp variance`)
	// quotedNames are the keywords of MySQL that serve as names of columns.
	quotedNames = strings.Fields(`
		action array avg begin bit bool call change channel char character charset check code column columns comment condition
		connection count current data database date datetime day default delete desc directory empty enable end engine error errors
		event events export fields first format from full function global group groups hash hour index interval json key keys
		language last left level limit lines list local lock locked log logs match max member memory min minute mode month name names
		next no offset open option order password path plan point position profile quarter query range rank ratio read release repeat
		replica right row rows schema second security sequence session set share signal sql start status storage stream sum system
		table tables text time timestamp to trace transaction update usage user value values variables view visible warnings week
		window work year`)
)

// columnName has backquotes if it is a keyword or more than a word of ASCII.
func columnName(name string) string {
	odd := func(r rune) bool { return r >= utf8.RuneSelf || !token.IsWordByte(byte(r)) }
	if strings.ContainsFunc(name, odd) || slices.Contains(quotedNames, strings.ToLower(name)) {
		return string(token.AppendName(nil, name))
	}
	return name
}
