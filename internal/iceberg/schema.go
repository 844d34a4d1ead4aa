package iceberg

import (
	"encoding/json"
	"fmt"
	"strings"

	"dorisgo/meta"
	"dorisgo/value"
)

// Schema is the visible columns of a table.
type Schema struct {
	ID     int32
	Fields []Field
	// LastColumnID is the highest id that the table has given to a column.
	LastColumnID int32
}

// Field is a column. All are optional, as they are in the files.
type Field struct {
	ID   int32
	Name string
	Type value.Type
	Doc  string
}

// SchemaOf is the current schema of t, with its schema version as the id.
func SchemaOf(t *meta.Table) *Schema {
	s := &Schema{ID: t.SchemaVersion, LastColumnID: t.NextColumnID - 1}
	for _, c := range t.Visible() {
		s.Fields = append(s.Fields, Field{ID: c.UniqueID, Name: c.Name, Type: c.Type, Doc: c.Comment})
	}
	return s
}

// Find returns the field of a name, or an error that says that there is none.
func (s *Schema) Find(name string, caseSensitive bool) (*Field, error) {
	for i := range s.Fields {
		if f := &s.Fields[i]; f.Name == name || !caseSensitive && strings.EqualFold(f.Name, name) {
			return f, nil
		}
	}
	return nil, fmt.Errorf("the table has no column %.100q", name)
}

// MarshalJSON writes the schema as table metadata has it.
func (s *Schema) MarshalJSON() ([]byte, error) {
	type field struct {
		ID       int32  `json:"id"`
		Name     string `json:"name"`
		Required bool   `json:"required"`
		Type     string `json:"type"`
		Doc      string `json:"doc,omitempty"`
	}
	fields := make([]field, len(s.Fields))
	for i, f := range s.Fields {
		fields[i] = field{ID: f.ID, Name: f.Name, Type: typeName(f.Type), Doc: f.Doc}
	}
	return json.Marshal(struct {
		Type   string  `json:"type"`
		ID     int32   `json:"schema-id"`
		Fields []field `json:"fields"`
	}{"struct", s.ID, fields})
}

// typeName is the Iceberg type of what the files hold for t. A TIME is a number of microseconds,
// since it may be negative or longer than the day to which Iceberg's time is limited.
func typeName(t value.Type) string {
	switch t.Kind {
	case value.Boolean:
		return "boolean"
	case value.TinyInt, value.SmallInt, value.Int:
		return "int"
	case value.BigInt, value.Time:
		return "long"
	case value.Float:
		return "float"
	case value.Double:
		return "double"
	case value.Decimal:
		return fmt.Sprintf("decimal(%d, %d)", t.Precision, t.Scale)
	case value.Date:
		return "date"
	case value.DateTime:
		if t.IsInstant() {
			return "timestamptz"
		}
		return "timestamp"
	default:
		return "string"
	}
}

func isFloat(t value.Type) bool { return t.Kind == value.Float || t.Kind == value.Double }

func isString(t value.Type) bool { return t.IsVar() || t.Kind == value.LargeInt }
