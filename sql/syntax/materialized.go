package syntax

import (
	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// maxMaterializedBytes bounds the query of a materialized view, which is compared with each query on its table.
const maxMaterializedBytes = 16 << 10

// NotMaterialized refuses something in the query of a materialized view, and says what to do instead.
func NotMaterialized(what, instead string) error {
	return doriserr.New(doriserr.Unsupported, "%s is not supported in a materialized view: %s", what, instead)
}

// ParseMaterialized parses the query of a materialized view, which must only group the rows of one table.
func ParseMaterialized(text string) (*Select, *TableName, error) {
	if len(text) > maxMaterializedBytes {
		return nil, nil, NotMaterialized("a query of more than 16 KB", "divide its aggregates among several views")
	}
	q, err := ParseQuery(text, false)
	if err != nil {
		return nil, nil, err
	}
	s, ok := q.(*Select)
	if !ok {
		return nil, nil, NotMaterialized("UNION, INTERSECT, EXCEPT or VALUES", "create a view for each table")
	}
	if what := beyondGrouping(s); what != "" {
		return nil, nil, NotMaterialized(what, "put it into the query that reads the view")
	}
	if s.GroupBy == nil || s.From == nil {
		return nil, nil, NotMaterialized("a query without FROM and GROUP BY", "use CREATE VIEW, or group by a period such as date_trunc(time, 'day')")
	}
	from, ok := s.From[0].(*TableName)
	if !ok || from.Partitions != nil || from.Tablets != nil {
		return nil, nil, NotMaterialized("a table function, PARTITION or TABLET", "name a whole table in FROM")
	}
	return s, from, nil
}

// beyondGrouping names a part of a SELECT that needs more than the rows of one group.
func beyondGrouping(s *Select) string {
	switch {
	case s.With != nil:
		return "WITH"
	case len(s.From) > 1, Contains[*Join](s, nil), Contains[*TableList](s, nil):
		return "a join"
	case Contains[*Subquery](s, nil), Contains[*Derived](s, nil):
		return "a subquery"
	case Contains[*LateralView](s, nil):
		return "LATERAL VIEW"
	case s.Qualify != nil, Contains(s, func(c *Call) bool { return c.Over != nil }):
		return "a window function"
	case Contains(s, func(c *Call) bool { return c.Name == "rollup" || c.Name == "cube" || c.Name == GroupingSets }):
		return "ROLLUP, CUBE or GROUPING SETS"
	case Contains[*Variable](s, nil):
		return "a variable"
	case s.Having != nil:
		return "HAVING"
	case s.Limit != nil:
		return "LIMIT"
	case s.Distinct:
		return "SELECT DISTINCT"
	case s.Lock, s.Outfile != nil:
		return "FOR UPDATE or INTO OUTFILE"
	}
	return ""
}

// WithTable puts another text in the place of the tables in a valid query. Their aliases stay.
func WithTable(query, table string) string {
	q, err := ParseQuery(query, false)
	if err != nil {
		return query
	}
	var edits []Edit
	Walk(q, func(n Node) bool {
		if t, ok := n.(*TableName); ok && t.Alias == "" {
			edits = append(edits, t.Replace(table))
		} else if ok {
			edits = append(edits, t.Replace(table+" AS "+string(token.AppendName(nil, t.Alias))))
		}
		return true
	})
	return string(Edited(query, edits))
}
