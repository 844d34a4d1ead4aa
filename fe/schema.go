package fe

import (
	"strconv"
	"strings"

	fehttp "dorisgo/fe/http"
	"dorisgo/meta"
	"dorisgo/value"
)

// schemaColumn is a column with the name that its type has inside Doris. Connectors refuse
// any other.
func schemaColumn(c *meta.Column) fehttp.SchemaColumn {
	name, _, _ := strings.Cut(strings.ReplaceAll(c.Type.String(), "<", "("), "(")
	out := fehttp.SchemaColumn{Name: c.Name, Type: strings.ToUpper(name), Comment: c.Comment, AggregationType: c.Aggregation.String(), IsKey: c.Key, Nullable: c.Nullable}
	switch c.Type.Kind {
	case value.Date, value.DateTime, value.Time:
		if !c.Type.ShowsOffset() {
			out.Type += "V2"
		}
	case value.String:
		out.Type = "STRING"
	case value.Decimal:
		switch p := c.Type.Precision; {
		case p <= 9:
			out.Type = "DECIMAL32"
		case p <= 18:
			out.Type = "DECIMAL64"
		default:
			out.Type = "DECIMAL128"
		}
		out.Precision, out.Scale = strconv.Itoa(int(c.Type.Precision)), strconv.Itoa(int(c.Type.Scale))
	}
	return out
}
