package translate

import (
	"slices"

	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
)

// Qualify writes a database in front of the tables that a query names without one.
func Qualify(sql, db string) (string, error) {
	q, err := syntax.ParseQuery(sql, false)
	if err != nil {
		return "", err
	}
	var places []int
	bareTables(q, nil, func(n *syntax.TableName) { places = append(places, n.Pos) })
	slices.Sort(places)
	var out []byte
	done := 0
	for _, at := range places {
		out, done = append(token.AppendName(append(out, sql[done:at]...), db), '.'), at
	}
	return string(out) + sql[done:], nil
}

// bareTables finds the names in FROM that have no database, and are neither among ctes nor
// defined by a WITH within q.
func bareTables(q syntax.Query, ctes *cteNames, found func(*syntax.TableName)) {
	var defined map[syntax.Query]bool
	if w := q.Common().With; w != nil {
		ctes, defined = &cteNames{outer: ctes, names: map[string]bool{}}, map[syntax.Query]bool{}
		for _, c := range w.CTEs {
			ctes.names[c.Name] = ctes.names[c.Name] || w.Recursive
			bareTables(c.Query, ctes, found)
			ctes.names[c.Name], defined[c.Query] = true, true
		}
	}
	syntax.Walk(q, func(n syntax.Node) bool {
		if in, ok := n.(syntax.Query); ok && in != q {
			if !defined[in] {
				bareTables(in, ctes, found)
			}
			return false
		}
		if n, ok := n.(*syntax.TableName); ok && n.DB == "" && !ctes.has(n.Name) {
			found(n)
		}
		return true
	})
}

// cteNames are the names that the WITH clauses around a query define. It is nil for none.
type cteNames struct {
	outer *cteNames
	names map[string]bool
}

func (c *cteNames) has(name string) bool { return c != nil && (c.names[name] || c.outer.has(name)) }
