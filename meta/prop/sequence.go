package prop

import (
	"strconv"
	"strings"

	"dorisgo/meta"
	"dorisgo/value"
)

var (
	errNotUnique    = bad("sequence column only support UNIQUE_KEYS")
	errSequenceType = bad("Sequence type only support integer types and date types")
)

func parseSequenceCol(c *context, _, v string) error {
	if c.Keys != meta.UniqueKeys {
		return errNotUnique
	}
	col := column(c, v)
	if col == nil {
		return bad("The specified sequence column[%s] not exists%s", v, suggestColumn(c, v))
	}
	c.p.SequenceCol = col.Name
	return checkSequenceType(col.Type)
}

func parseSequenceType(c *context, _, v string) error {
	if c.Keys != meta.UniqueKeys {
		return errNotUnique
	}
	t, err := sequenceType(v)
	if err == nil {
		c.p.SequenceType = t.String()
	}
	return err
}

// sequenceType reads a type such as "int" or "datetime(3)".
func sequenceType(text string) (value.Type, error) {
	var params []int
	name, rest, sized := strings.Cut(text, "(")
	if sized {
		digits, closed := strings.CutSuffix(rest, ")")
		n, err := strconv.Atoi(digits)
		if err != nil || !closed {
			return value.Type{}, errSequenceType
		}
		params = []int{n}
	}
	t, err := value.ParseType(name, params...)
	if err != nil {
		return t, errSequenceType
	}
	return t, checkSequenceType(t)
}

func checkSequenceType(t value.Type) error {
	switch t.Kind {
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt, value.LargeInt, value.Date, value.DateTime:
		return nil
	}
	return errSequenceType
}

// AddHiddenColumns appends the columns that a new table's model and properties call for.
func AddHiddenColumns(t *meta.Table) error {
	if t.Props.MergePoints {
		t.Columns = append(t.Columns, meta.Column{Name: value.PointColumn, Type: value.Type{Kind: value.BigInt}, Nullable: true})
		return CheckPoints(t)
	}
	if t.Keys != meta.UniqueKeys {
		return nil
	}
	t.Columns = append(t.Columns, meta.Column{
		Name: meta.DeleteSignColumn, Type: value.Type{Kind: value.TinyInt}, Default: &meta.Default{Kind: meta.DefaultLiteral, Text: "0"},
	})
	if t.Props.SequenceType == "" {
		return nil
	}
	typ, err := sequenceType(t.Props.SequenceType)
	t.Columns = append(t.Columns, meta.Column{Name: meta.SequenceColumn, Type: typ, Nullable: true})
	return err
}
