package randtest

import (
	"encoding/json"
	"fmt"
	"strings"

	"dorisgo/meta"
	"dorisgo/value"
)

// Here each table has a further column, a VARIANT that repeats the row. A statement may read a
// field from there, where the other systems read its column.

var documentColumn = meta.Column{Name: "v", Type: value.Type{Kind: value.Variant}, Nullable: true}

// documentPaths are the places of the fields in a document, and documentForm is its text.
var documentPaths = map[string]string{
	"k": "['k']", "s": "['s']", "b": "['B.b']", "m": "['a']['m']", "d": "['a']['in']['d']", "t": "['a']['in']['t']", "n": "['list'][1]", "o": "['list'][-1]",
}

const documentForm = `{"k": $k, "s": $s, "B.b": $b, "a": {"m": $m, "in": {"d": $d, "t": $t}}, "list": [$n, $o]}`

// documentOf is that of a row. Some numbers are strings there, and some NULLs are missing keys.
func documentOf(row []string, d dice) []byte {
	var pairs []string
	for i, f := range fields {
		v := row[i]
		switch {
		case v == null:
			v = "null"
		case f.kind == boolean:
			v = fmt.Sprint(v == "1")
		case f.kind >= text || d.chance(10):
			quoted, _ := json.Marshal(v) // of a string
			v = string(quoted)
		}
		pairs = append(pairs, "$"+f.name, v)
	}
	doc := strings.NewReplacer(pairs...).Replace(documentForm)
	if d.chance(50) {
		doc = strings.NewReplacer(`"k": null, `, "", `"s": null, `, "", `"m": null, `, "").Replace(doc)
	}
	return []byte(doc)
}

// fromDocument lets some of a table's columns be read from its documents. Distribution columns
// are not, since most rules are about them.
func (g *generator) fromDocument(t *table, alias string, columns []column) {
	if !g.documents.chance(15) {
		return
	}
	for i := range columns {
		c := &columns[i]
		if path := documentPaths[c.name]; path != "" && !c.hash && g.documents.chance(60) {
			plain := c.print(duckDB)
			c.path = forms(c.kind, alias+".v"+path, plain).onlyDoris()
			c.node = forms(c.kind, fmt.Sprintf("CAST(%s.v%s AS %s)", alias, path, t.types[i].ours), plain).onlyDoris().or(c.node)
		}
	}
}

// pathTest is a condition on a path without a cast, or nothing.
func (g *generator) pathTest(columns []column) *node {
	own := *g
	own.dice = g.documents
	if columns = filter(columns, func(c column) bool { return c.path != nil }); len(columns) == 0 || own.chance(60) {
		return nothing()
	}
	c := pick(own.dice, columns...)
	return optional(pick(own.dice, own.compare(c.path, own.literal(c.kind)), form(boolean, "($1 IS NOT NULL)", c.path),
		form(boolean, "($1 IN ($2, $3))", c.path, own.literal(c.kind), own.literal(c.kind))))
}
