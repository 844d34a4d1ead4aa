package translate

import (
	"regexp"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

var jsonFuncs = map[string]function{
	"json_extract":         {2, many, jsonExtract},
	"jsonb_extract":        {2, many, jsonExtract},
	"json_extract_string":  {2, 2, jsonText},
	"jsonb_extract_string": {2, 2, jsonText},
	"get_json_string":      {2, 2, jsonString},
	"get_json_object":      {2, 2, jsonString},
	"json_extract_int":     {2, 2, jsonCast(intType)},
	"jsonb_extract_int":    {2, 2, jsonCast(intType)},
	"get_json_int":         {2, 2, jsonCast(intType)},
	"json_extract_bigint":  {2, 2, jsonCast(bigType)},
	"jsonb_extract_bigint": {2, 2, jsonCast(bigType)},
	"get_json_bigint":      {2, 2, jsonCast(bigType)},
	"json_extract_double":  {2, 2, jsonCast(doubleType)},
	"jsonb_extract_double": {2, 2, jsonCast(doubleType)},
	"get_json_double":      {2, 2, jsonCast(doubleType)},
	"json_unquote": {1, 1, func(t *translator, a []expr) (expr, error) {
		s := t.text(a[0])
		return result(stringType, "(CASE WHEN ", s, " LIKE '\"%\"' AND json_valid(", s, ") THEN json_extract_string(", s, ", '$') ELSE ", s, " END)")
	}},
	"json_length": {1, 2, func(t *translator, a []expr) (expr, error) {
		s := document(t, a[0])
		if len(a) == 2 {
			e, err := jsonPath(t, a, "json_extract", jsonType)
			if err != nil {
				return expr{}, err
			}
			s = e.sql
		}
		return result(intType, "CAST(CASE json_type(", s, ") WHEN 'ARRAY' THEN json_array_length(", s, ") WHEN 'OBJECT' THEN len(json_keys(", s, ")) ELSE CASE WHEN ", s, " IS NOT NULL THEN 1 END END AS INTEGER)")
	}},
	"json_valid": {1, 1, func(t *translator, a []expr) (expr, error) {
		// The engine's own takes NaN and trailing commas, which a JSON column refuses.
		return result(boolType, expand("(CASE WHEN $1 IS NOT NULL THEN json_compact($1) IS NOT NULL END)", t.text(a[0])))
	}},

	"json_extract_largeint": {2, 2, jsonCast(largeType)},
	"json_extract_bool":     {2, 2, jsonCast(boolType)},
	"json_extract_isnull":   formula(boolType, "json_type($1, $2) = 'NULL'", aDocument, aPath),
	"json_exists_path":      formula(boolType, "json_exists($1, $2)", aDocument, aPath),
	"json_type":             atPath(stringType, jsonTypeName, aDocument),
	"json_keys":             atPath(jsonType, "CASE WHEN json_type($1) = 'OBJECT' THEN to_json(json_keys($1)) END", aDocument),
	"json_contains":         atPath(boolType, "json_includes(json($1), json($2))", aDocument, aDocument),
	"json_quote":            formula(stringType, "to_json($1)", aText),
	"json_parse": {1, 1, func(t *translator, a []expr) (expr, error) {
		s := t.text(a[0])
		return result(jsonType, "COALESCE(", asJSON(a[0]).sql, ", CASE WHEN ", s, " IS NOT NULL THEN ", t.failure("'json_parse cannot read ' || left("+s+", 64)"), " END)")
	}},
	"json_parse_error_to_null": {1, 1, func(_ *translator, a []expr) (expr, error) { return asJSON(a[0]), nil }},
	"json_set":                 {3, syntax.MaxDepth, jsonEdit("set")},
	"json_insert":              {3, syntax.MaxDepth, jsonEdit("insert")},
	"json_replace":             {3, syntax.MaxDepth, jsonEdit("replace")},
	"json_remove":              {2, syntax.MaxDepth, jsonEdit("remove")},
	"json_array":               {0, many, jsonArray},
	"json_object":              {0, many, jsonObject},
}

// jsonTypeName is Doris' name for the type of the document $1.
const jsonTypeName = "CASE WHEN regexp_full_match(json($1), '-?[0-9]+') THEN " +
	"CASE WHEN TRY_CAST($1 AS INTEGER) IS NOT NULL THEN 'int' WHEN TRY_CAST($1 AS BIGINT) IS NOT NULL THEN 'bigint' " +
	"WHEN TRY_CAST($1 AS HUGEINT) IS NOT NULL THEN 'largeint' ELSE 'double' END " +
	"ELSE replace(replace(lower(json_type($1)), 'varchar', 'string'), 'boolean', 'bool') END"

// atPath is a formula with an optional last argument: the path to the part of $1 that it reads.
func atPath(typ value.Type, sql string, params ...parameter) function {
	part := "CAST(json_extract($1, $" + itoa(len(params)+1) + ") AS VARCHAR)"
	return overloaded(formula(typ, sql, params...), formula(typ, expand(sql, part), append(params, aPath)...))
}

// document is x as a text, NULL unless that is JSON: the engine's functions fail for anything else.
func document(t *translator, x expr) string {
	if x.isVariant() {
		return x.sql
	}
	s := t.text(x)
	if x.typ.Kind == value.JSON || x.null {
		return s
	}
	return "(CASE WHEN json_valid(" + s + ") THEN " + s + " END)"
}

var aDocument = infallible(document)

// aPath wants a literal path of the shape that both dialects read alike.
func aPath(_ *translator, p expr) (string, error) {
	if p.null {
		return asText(p), nil
	}
	if p.lit == nil || !p.lit.string || !strings.HasPrefix(p.lit.text, "$") || strings.Contains(p.lit.text, "*") || strings.HasPrefix(p.lit.text, "$..") {
		return "", unsupported("a JSON path that is computed, has wildcards or does not start with $")
	}
	return quote(respelled.ReplaceAllStringFunc(p.lit.text, func(step string) string {
		if step == ".[" {
			return "["
		}
		if !strings.HasSuffix(step, "]") {
			return strings.TrimRight(step, " ")
		}
		n, _ := strconv.ParseUint(strings.Trim(step, ".[]last- "), 10, 31) // 0 for none
		return "[#-" + itoa(int(n)+1) + "]"
	})), nil
}

// respelled matches the steps [last] and [last-1] of a path, a dot before an index, blanks after a dot, and the quoted keys within which none counts.
var respelled = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\. +|\.?\[ *last *(?:- *[0-9]+ *)?\]|\.\[`)

func jsonPath(t *translator, a []expr, fn string, typ value.Type) (expr, error) {
	if !a[0].typ.IsJSON() && !strings.ContainsAny(unmark.Replace(a[0].sql), "(\x00") {
		// This parses a column once, not twice. TRY takes no aggregate or subquery.
		return formula(typ, "TRY("+fn+"($1, $2))", aText, aPath).build(t, a)
	}
	return formula(typ, fn+"($1, $2)", aDocument, aPath).build(t, a)
}

// jsonExtract gives what several paths find as an array.
func jsonExtract(t *translator, a []expr) (expr, error) {
	if len(a) == 2 {
		return jsonPath(t, a, "json_extract", jsonType)
	}
	found := make([]string, len(a)-1)
	for i, path := range a[1:] {
		e, err := jsonPath(t, []expr{a[0], path}, "json_extract", jsonType)
		if err == nil {
			err = t.take(len(e.sql), "the document of json_extract")
		}
		if err != nil {
			return expr{}, err
		}
		found[i] = e.sql
	}
	return strict(expr{sql: "CAST('[' || list_aggr([" + strings.Join(found, ", ") + "], 'string_agg', ',') || ']' AS VARCHAR)", typ: jsonType}, a[1:]...), nil
}

// jsonMember is SQL for x as a part of a document, where a text is a string.
func jsonMember(x expr) string {
	sql := asJSON(x).sql
	if x.class() == text && !x.typ.IsJSON() {
		sql = "CAST(to_json(" + x.sql + ") AS VARCHAR)"
	}
	return "COALESCE(" + sql + ", 'null')"
}

// jsonEdit changes a document at one path after the other. All but a removal have a value for each.
func jsonEdit(verb string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		paths, vals := a[1:], []expr(nil)
		if verb != "remove" {
			var err error
			if paths, vals, err = alternating("json_"+verb, a[1:]); err != nil {
				return expr{}, err
			}
		}
		doc := t.text(a[0])
		if a[0].isVariant() {
			doc = a[0].sql
		}
		for i, path := range paths {
			member := "''"
			if vals != nil {
				member = jsonMember(vals[i])
			}
			doc = "json_edit(" + doc + ", " + quote(verb) + ", " + t.text(path) + ", " + member + ")"
		}
		return result(jsonType, doc)
	}
}

// jsonAggregate is json_arrayagg of a value, or json_objectagg of a key and a value. Of equal
// keys any one stays.
func jsonAggregate(t *translator, a []expr) (expr, error) {
	if len(a) == 1 {
		call := aggregate{name: "string_agg", arg: jsonMember(a[0]), further: ", ','"}
		call.call = "string_agg(" + call.arg + call.further + ")"
		return expr{sql: "('[' || " + t.aggregated(call) + " || ']')", typ: jsonType}, nil
	}
	key := "CAST(to_json(" + t.text(a[0]) + ") AS VARCHAR)"
	pairs := t.aggregated(aggregate{call: "list([" + key + ", " + jsonMember(a[1]) + "] ORDER BY " + key + ") FILTER (WHERE " + key + " IS NOT NULL)"})
	once := "list_filter($1, lambda __e, __i: __i = 1 OR ($1)[__i - 1][1] <> __e[1])"
	return expr{sql: expand("CAST('{' || list_aggr(list_transform("+once+", lambda __e: __e[1] || ':' || __e[2]), 'string_agg', ',') || '}' AS VARCHAR)", pairs), typ: jsonType}, nil
}

func jsonArray(_ *translator, a []expr) (expr, error) {
	members := make([]string, len(a))
	for i, x := range a {
		members[i] = jsonMember(x)
	}
	return jsonOf("[", members, "]")
}

func jsonObject(t *translator, a []expr) (expr, error) {
	if len(a)%2 != 0 {
		return expr{}, doriserr.New(doriserr.Analysis, "json_object needs a value for each key")
	}
	var pairs []string
	for i := 0; i < len(a); i += 2 {
		key := t.text(a[i])
		if a[i].lit == nil && !t.oneRow {
			key = "COALESCE(" + key + ", error('a key of json_object is NULL'))"
		}
		pairs = append(pairs, "CAST(to_json("+key+") AS VARCHAR) || ':' || "+jsonMember(a[i+1]))
	}
	return jsonOf("{", pairs, "}")
}

// jsonOf joins the entries of a document, without those that are NULL. The engine's own
// functions would write every fraction as a DOUBLE.
func jsonOf(opening string, entries []string, closing string) (expr, error) {
	return result(jsonType, "('", opening, "' || concat_ws(',', ", strings.Join(append(entries, "NULL"), ", "), ") || '", closing, "')")
}

// jsonText is jsonString with 'null' for JSON's null, as in Doris and MySQL.
func jsonText(t *translator, a []expr) (expr, error) {
	x, err := jsonString(t, a)
	if err != nil {
		return expr{}, err
	}
	kind, err := jsonPath(t, a, "json_type", stringType)
	return x.with("COALESCE(" + x.sql + ", CASE " + kind.sql + " WHEN 'NULL' THEN 'null' END)"), err
}

func jsonString(t *translator, a []expr) (expr, error) {
	return jsonPath(t, a, "json_extract_string", stringType)
}

func jsonCast(typ value.Type) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		e, err := jsonExtract(t, a)
		if err != nil {
			return expr{}, err
		}
		return t.castTo(e, typ)
	}
}
