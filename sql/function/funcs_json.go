package function

import (
	"regexp"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

var jsonFuncs = map[string]entry{
	"json_extract":         takes(2, many, jsonExtract),
	"jsonb_extract":        takes(2, many, jsonExtract),
	"json_extract_string":  takes(2, 2, jsonText),
	"jsonb_extract_string": takes(2, 2, jsonText),
	"get_json_string":      takes(2, 2, jsonString),
	"get_json_object":      takes(2, 2, jsonString),
	"json_extract_int":     takes(2, 2, jsonCast(IntType)),
	"jsonb_extract_int":    takes(2, 2, jsonCast(IntType)),
	"get_json_int":         takes(2, 2, jsonCast(IntType)),
	"json_extract_bigint":  takes(2, 2, jsonCast(BigType)),
	"jsonb_extract_bigint": takes(2, 2, jsonCast(BigType)),
	"get_json_bigint":      takes(2, 2, jsonCast(BigType)),
	"json_extract_double":  takes(2, 2, jsonCast(doubleType)),
	"jsonb_extract_double": takes(2, 2, jsonCast(doubleType)),
	"get_json_double":      takes(2, 2, jsonCast(doubleType)),
	"json_unquote":         bare(StringType, `(CASE WHEN $1 LIKE '"%"' AND json_valid($1) THEN json_extract_string($1, '$') ELSE $1 END)`, aText),
	"json_length": takes(1, 2, func(t *Translator, a []Value) (Value, error) {
		s := aDocument(t, a[0])
		if len(a) == 2 {
			s = jsonPath(t, a, "json_extract")
		}
		return Typed(IntType, "CAST(CASE json_type($1) WHEN 'ARRAY' THEN json_array_length($1) WHEN 'OBJECT' THEN len(json_keys($1)) ELSE CASE WHEN $1 IS NOT NULL THEN 1 END END AS INTEGER)", s), nil
	}),
	// The engine's own takes NaN and trailing commas, which a JSON column refuses.
	"json_valid": bare(BoolType, "(CASE WHEN $1 IS NOT NULL THEN json_compact($1) IS NOT NULL END)", aText),

	"json_extract_largeint": takes(2, 2, jsonCast(largeType)),
	"json_extract_bool":     takes(2, 2, jsonCast(BoolType)),
	"json_extract_isnull":   formula(BoolType, "json_type($1, $2) = 'NULL'", aDocument, aPath),
	"json_exists_path":      takes(2, 2, func(t *Translator, a []Value) (Value, error) { return hasPath(t, a[0], a[1]), nil }),
	"json_contains_path":    orNull(BoolType, takes(3, syntax.MaxDepth, jsonContainsPath)),
	"json_type":             atPath(StringType, jsonTypeName, aDocument),
	"json_keys":             atPath(jsonType, "CASE WHEN json_type($1) = 'OBJECT' THEN to_json(json_keys($1)) END", aDocument),
	"json_contains":         takes(2, 3, jsonContains),
	"json_quote":            formula(StringType, "to_json($1)", aText),
	"json_parse": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		s := AsText(a[0])
		return Typed(jsonType, "COALESCE($1, CASE WHEN $2 IS NOT NULL THEN $3 END)", AsJSON(a[0]).Node, s, t.Failure(expr.SQL("'json_parse cannot read ' || left($1, 64)", s))), nil
	}).with(Parses),
	"json_parse_error_to_null": takes(1, 1, func(_ *Translator, a []Value) (Value, error) { return AsJSON(a[0]), nil }),
	"json_set":                 takes(3, syntax.MaxDepth, jsonEdit("set")),
	"json_insert":              takes(3, syntax.MaxDepth, jsonEdit("insert")),
	"json_replace":             takes(3, syntax.MaxDepth, jsonEdit("replace")),
	"json_remove":              takes(2, syntax.MaxDepth, jsonEdit("remove")),
	"to_json": takes(1, 1, func(_ *Translator, a []Value) (Value, error) {
		return strict(Value{Node: JSONMember(a[0]), Type: jsonType}, a[0]), nil
	}),
	"json_array":  takes(0, many, jsonArray),
	"json_object": takes(0, many, jsonObject),
}

// jsonTypeName is Doris' name for the type of the document $1.
const jsonTypeName = "CASE WHEN regexp_full_match(json($1), '-?[0-9]+') THEN " +
	"CASE WHEN TRY_CAST($1 AS INTEGER) IS NOT NULL THEN 'int' WHEN TRY_CAST($1 AS BIGINT) IS NOT NULL THEN 'bigint' " +
	"WHEN TRY_CAST($1 AS HUGEINT) IS NOT NULL THEN 'largeint' ELSE 'double' END " +
	"ELSE replace(replace(lower(json_type($1)), 'varchar', 'string'), 'boolean', 'bool') END"

// atPath is a formula with an optional last argument: the path to the part of $1 that it reads.
func atPath(typ value.Type, sql expr.Template, params ...parameter) entry {
	part := "CAST(json_extract($1, $" + expr.Template(strconv.Itoa(len(params)+1)) + ") AS VARCHAR)"
	return overloaded(formula(typ, sql, params...), formula(typ, expand(sql, part), append(params, aPath)...))
}

// aDocument is x as a text, NULL unless that is JSON: the engine's functions fail for anything else.
func aDocument(t *Translator, x Value) *expr.Node {
	t.readsDocument(x)
	if x.IsVariant() {
		return x.Node
	}
	s := AsText(x)
	if x.Type.Kind == value.JSON || x.Null {
		return s
	}
	return expr.SQL("(CASE WHEN json_valid($1) THEN $1 END)", s)
}

func (t *Translator) readsDocument(x Value) {
	if x.Class() == TextClass && !x.Type.IsJSON() {
		t.Conversions.read(x, AsJSON(x))
	}
}

// aPath wants a literal path of the shape that both dialects read alike.
func aPath(t *Translator, p Value) *expr.Node {
	if p.Null {
		return AsText(p)
	}
	if p.Literal == nil || !p.Literal.String || !strings.HasPrefix(p.Literal.Text, "$") || strings.Contains(p.Literal.Text, "*") || strings.HasPrefix(p.Literal.Text, "$..") {
		t.refuse(Unsupported("a JSON path that is computed, has wildcards or does not start with $"))
		return p.Node
	}
	return enginePath(p.Literal.Text)
}

func enginePath(path string) *expr.Node {
	return expr.Quote(respelled.ReplaceAllStringFunc(path, func(step string) string {
		if strings.TrimPrefix(step, ".") == "**" {
			return ".**"
		}
		if step == ".[" {
			return "["
		}
		if !strings.HasSuffix(step, "]") {
			return strings.TrimRight(step, " ")
		}
		n, _ := strconv.ParseUint(strings.Trim(step, ".[]last- "), 10, 31) // 0 for none
		return "[#-" + strconv.Itoa(int(n)+1) + "]"
	}))
}

// respelled matches the steps [last], [last-1] and ** of a path, a dot before an index, blanks after a dot, and the quoted keys within which none counts.
var respelled = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\. +|\.?\[ *last *(?:- *[0-9]+ *)?\]|\.\[|\.?\*\*`)

// wildPath matches a path with [*], .* or ** outside of its quoted keys.
var wildPath = regexp.MustCompile(`^\$(?:[^"*]|"(?:[^"\\]|\\.)*")*(?:\[\*\]|\.\*(?:$|[.\[])|\*\*[.\[])`)

// jsonMatches joins by commas what a path finds, and is NULL for nothing.
func jsonMatches(t *Translator, doc, path Value) *expr.Node {
	if !wildPath.MatchString(LiteralText(path)) {
		return jsonPath(t, []Value{doc, path}, "json_extract")
	}
	found := column{tokens: expr.SQL("CAST(json_extract($1, $2) AS VARCHAR[])", aDocument(t, doc), enginePath(path.Literal.Text))}
	return expr.SQL("list_aggr($1, 'string_agg', ',')", found.each(expr.SQL("COALESCE(__e, 'null')")))
}

// jsonPath calls a function of the engine on a part of a document. With wildcards, that part is the array of their matches.
func jsonPath(t *Translator, a []Value, fn expr.Template) *expr.Node {
	if wildPath.MatchString(LiteralText(a[1])) {
		return expr.SQL("CAST("+fn+"('[' || $1 || ']', '$') AS VARCHAR)", jsonMatches(t, a[0], a[1]))
	}
	if !a[0].Type.IsJSON() && (a[0].Node.Kind == expr.Column || a[0].Node.Kind == expr.Constant) {
		// This parses a column once, not twice. TRY takes no aggregate or subquery.
		t.readsDocument(a[0])
		return expr.SQL("CAST(TRY("+fn+"($1, $2)) AS VARCHAR)", AsText(a[0]), aPath(t, a[1]))
	}
	return expr.SQL("CAST("+fn+"($1, $2) AS VARCHAR)", aDocument(t, a[0]), aPath(t, a[1]))
}

// jsonExtract gives what several paths find as an array.
func jsonExtract(t *Translator, a []Value) (Value, error) {
	if len(a) == 2 {
		return Value{Node: jsonPath(t, a, "json_extract"), Type: jsonType}, nil
	}
	found := make([]*expr.Node, len(a)-1)
	for i, path := range a[1:] {
		found[i] = jsonMatches(t, a[0], path)
		if err := t.Budget.Take(found[i].Size(), "the document of json_extract"); err != nil {
			return Value{}, err
		}
	}
	return strict(Typed(jsonType, "CAST('[' || list_aggr([$1], 'string_agg', ',') || ']' AS VARCHAR)", found), a[1:]...), nil
}

func hasPath(t *Translator, doc, path Value) Value {
	if wildPath.MatchString(LiteralText(path)) {
		return Typed(BoolType, "(len(json_extract($1, $2)) > 0)", aDocument(t, doc), enginePath(path.Literal.Text))
	}
	return Typed(BoolType, "CAST(json_exists($1, $2) AS BOOLEAN)", aDocument(t, doc), aPath(t, path))
}

// jsonContains has the engine write both documents, so that equal strings have equal texts.
func jsonContains(t *Translator, a []Value) (Value, error) {
	whole, _ := StringLiteral("$") // it is valid
	path := whole
	if len(a) == 3 {
		path = a[2]
	}
	aPath(t, path) // refuses wildcards
	return Typed(BoolType, "CAST(json_includes($1, $2) AS BOOLEAN)", jsonPath(t, []Value{a[0], path}, "json_extract"), jsonPath(t, []Value{a[1], whole}, "json_extract")), nil
}

// jsonContainsPath reports whether a document has one or all of some paths.
func jsonContainsPath(t *Translator, a []Value) (Value, error) {
	mode, _ := constantString(a[1])
	one := strings.EqualFold(mode, "one")
	if !one && !strings.EqualFold(mode, "all") {
		return Value{}, doriserr.New(doriserr.Analysis, "the second argument of json_contains_path must be 'one' or 'all'")
	}
	tests := make([]*expr.Node, len(a)-2)
	for i, path := range a[2:] {
		tests[i] = hasPath(t, a[0], path).Node
		if err := t.Budget.Take(tests[i].Size(), "the document of json_contains_path"); err != nil {
			return Value{}, err
		}
	}
	if one {
		return Typed(BoolType, "($1)", expr.Join(tests, " OR ")), nil
	}
	return Typed(BoolType, "($1)", expr.Join(tests, " AND ")), nil
}

// JSONMember is SQL for x as a part of a document, where a text is a string.
func JSONMember(x Value) *expr.Node {
	sql := AsJSON(x).Node
	if x.Class() == TextClass && !x.Type.IsJSON() {
		sql = expr.SQL("CAST(to_json($1) AS VARCHAR)", x.Node)
	}
	return expr.SQL("COALESCE($1, 'null')", sql)
}

// jsonEdit changes a document at one path after the other. All but a removal have a value for each.
func jsonEdit(verb string) rule {
	return func(t *Translator, a []Value) (Value, error) {
		paths, vals := a[1:], []Value(nil)
		if verb != "remove" {
			var err error
			if paths, vals, err = alternating("json_"+verb, a[1:]); err != nil {
				return Value{}, err
			}
		}
		t.readsDocument(a[0])
		doc := AsText(a[0])
		if a[0].IsVariant() {
			doc = a[0].Node
		}
		for i, path := range paths {
			member := expr.SQL("''")
			if vals != nil {
				member = JSONMember(vals[i])
			}
			doc = expr.SQL("json_edit($1, $2, $3, $4)", doc, expr.Quote(verb), AsText(path), member)
		}
		return Value{Node: doc, Type: jsonType}, nil
	}
}

func jsonArray(_ *Translator, a []Value) (Value, error) {
	return jsonOf("[", each(a, JSONMember), "]")
}

func jsonObject(t *Translator, a []Value) (Value, error) {
	keys, vals, err := alternating("json_object", a)
	if err != nil {
		return Value{}, err
	}
	var pairs []*expr.Node
	for i, k := range keys {
		key := AsText(k)
		if k.Literal == nil && !t.OneRow {
			key = expr.SQL("COALESCE($1, $2)", key, t.Failure(expr.Quote("a key of json_object is NULL")))
		}
		pairs = append(pairs, expr.SQL("CAST(to_json($1) AS VARCHAR) || ':' || $2", key, JSONMember(vals[i])))
	}
	object, err := jsonOf("{", pairs, "}")
	if t.OneRow { // a load's expression fails by giving NULL
		object = strict(object, keys...)
	}
	return object, err
}

// jsonOf joins the entries of a document, without those that are NULL. The engine's own
// functions would write every fraction as a DOUBLE.
func jsonOf(opening string, entries []*expr.Node, closing string) (Value, error) {
	return Typed(jsonType, "('$1' || concat_ws(',', $2) || '$3')", opening, append(entries, expr.Raw("NULL")), closing), nil
}

// jsonText is jsonString with 'null' for JSON's null, as in Doris and MySQL.
func jsonText(t *Translator, a []Value) (Value, error) {
	return Typed(StringType, "COALESCE($1, CASE $2 WHEN 'NULL' THEN 'null' END)", jsonPath(t, a, "json_extract_string"), jsonPath(t, a, "json_type")), nil
}

func jsonString(t *Translator, a []Value) (Value, error) {
	return Value{Node: jsonPath(t, a, "json_extract_string"), Type: StringType}, nil
}

func jsonCast(typ value.Type) rule {
	return func(t *Translator, a []Value) (Value, error) {
		found := Value{Node: jsonPath(t, a, "json_extract"), Type: jsonType}.Meaning(expr.Node{Kind: expr.Call, Name: "json_extract", Args: NodesOf(a)})
		x, err := t.Cast(found, typ)
		return t.Conversions.read(found, x), err
	}
}
