package ddl

import (
	"errors"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/value"
)

// ColumnDef is a column of CREATE TABLE as written.
type ColumnDef struct {
	Name string
	// TypeName and TypeParams are what value.ParseType takes.
	TypeName   string
	TypeParams []int
	Key        bool
	// Aggregate is the aggregation in upper case, empty for none.
	Aggregate string
	Nullable  bool
	Default   *meta.Default
	Comment   string
}

// columnType is the column's type, refused by name if there is no such type.
func (c *ColumnDef) columnType() (value.Type, error) {
	// FLOAT(bits) is standard SQL, and how pandas declares its floats.
	if strings.EqualFold(c.TypeName, "float") && len(c.TypeParams) == 1 {
		switch bits := c.TypeParams[0]; {
		case bits <= 24:
			return value.Type{Kind: value.Float}, nil
		case bits <= 53:
			return value.Type{Kind: value.Double}, nil
		}
	}
	t, err := value.ParseType(c.TypeName, c.TypeParams...)
	if e, ok := errors.AsType[*value.TypeError](err); ok {
		if e.Unsupported {
			return t, doriserr.New(doriserr.Unsupported, "column %s: %s", c.Name, e.Msg)
		}
		return t, doriserr.New(doriserr.Analysis, "column %s: %s", c.Name, e.Msg)
	}
	return t, err
}
