package show

import (
	"context"
	"iter"

	"dorisgo/block"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/sql/logical"
	"dorisgo/value"
)

// Schema is information_schema as one query of a user sees it.
type Schema struct {
	s       *request
	catalog schemaCatalog
}

// Schema takes the databases and tables that a user sees now.
func (s *Server) Schema(user *access.User) Schema {
	r := &request{Server: s, user: user}
	return Schema{r, r.visible()}
}

// Databases yields the names of the databases, each with its tables and views.
func (sc Schema) Databases() iter.Seq2[string, []*meta.Table] {
	return func(yield func(string, []*meta.Table) bool) {
		for _, d := range sc.catalog {
			if !yield(d.name, d.tables) {
				return
			}
		}
	}
}

// Columns are those of a table that are not hidden, or those that a view has now.
func (sc Schema) Columns(db string, t *meta.Table) []meta.Column {
	return sc.s.retyped(db, t).Visible()
}

// TableType is the TABLE_TYPE of a table or view.
func TableType(db string, t *meta.Table) string {
	kind, _, _ := tableKind(db, t)
	return kind
}

// schemaBlock is how many rows of a table are made at a time.
const schemaBlock = 2048

// Rows gives the columns that a query reads of one of its tables, and makes the rows on demand.
func (sc Schema) Rows(ctx context.Context, ref *logical.TableRef) (columns []value.Column, rows iter.Seq2[*block.Block, error]) {
	t := schemaTableOf(ref.DB, ref.Table.Name)
	used := map[string]bool{}
	for _, i := range ref.Columns {
		columns = append(columns, t.Columns[i].Stored())
		used[t.Columns[i].Name] = true
	}
	wanted := map[string]string{}
	for i, s := range ref.Domain {
		if len(s.Ranges) == 1 && s.Discrete() && !s.Null {
			wanted[t.Columns[i].Name] = string(value.AppendText(nil, s.Type, s.Ranges[0].Low.Value))
		}
	}
	r := &schemaReader{ctx: ctx, s: sc.s, rights: sc.s.user.Rights(), databases: sc.catalog.restrict(wanted)}
	r.needsSizes = used["TABLE_ROWS"] || used["AVG_ROW_LENGTH"] || used["DATA_LENGTH"]
	return columns, func(yield func(*block.Block, error) bool) {
		if t.rows == nil {
			return
		}
		b := block.New(value.Types(columns))
		r.stopped, r.add = false, func(cells ...cell) {
			for i, k := range ref.Columns {
				appendCell(b.Col(i), cells[k])
			}
			if b.EndRow(); b.Rows() == schemaBlock {
				r.stopped = r.stopped || !yield(b, nil)
				b.Reset()
			}
		}
		if err := t.rows(r); !r.stopped && (err != nil || b.Rows() > 0) {
			yield(b, err)
		}
	}
}

// appendCell appends a text; where a number or time should be, others are NULL.
func appendCell(c *block.Column, v cell) {
	switch text, ok := v.(string); {
	case !ok:
		c.AppendNull()
	case c.Type().IsVar():
		c.AppendBytes([]byte(text))
	case c.AppendText([]byte(text), &block.ConvertOptions{}) != nil:
		c.AppendNull()
	}
}
