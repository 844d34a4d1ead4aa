package duck

import (
	"fmt"
	"strings"

	"dorisgo/value"
)

// selectStored reads the relation "rows" in the types of files.
func selectStored(cols []value.Column) string {
	var sb strings.Builder
	sb.WriteString("SELECT ")
	for i, col := range cols {
		if i > 0 {
			sb.WriteString(", ")
		}
		name := quoteIdent(col.Name)
		if fileType(col.Type) != col.Type.EngineName() {
			fmt.Fprintf(&sb, "CAST(%s AS %s) AS %s", name, fileType(col.Type), name)
			continue
		}
		sb.WriteString(name)
	}
	sb.WriteString(` FROM "rows"`)
	return sb.String()
}
