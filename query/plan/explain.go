package plan

import (
	"fmt"
	"strings"

	"dorisgo/rpc/bepb"
)

// String is the plan as EXPLAIN shows it: each query with its backend, then where its
// relations come from.
func (p *Plan) String() string {
	var sb strings.Builder
	write(&sb, "", p.Coordinator.ID, p.Request)
	return strings.TrimSuffix(sb.String(), "\n")
}

func write(sb *strings.Builder, indent string, backend int64, r *bepb.QueryRequest) {
	sql := r.Sql
	if r.Files != nil {
		sql = "the files of " + r.Files.Function + "()"
	}
	if sql == "" {
		sql = "the rows of " + r.Tables[0].Name + " as they are"
	}
	fmt.Fprintf(sb, "%sbackend %d: %s\n", indent, backend, sql)
	for _, t := range r.Tables {
		fmt.Fprintf(sb, "%s  %s:", indent, t.Name)
		if t.TableId != 0 {
			names := make([]string, len(t.Columns))
			for i, c := range t.Columns {
				names[i] = c.Name
			}
			fmt.Fprintf(sb, " table %d (%s)", t.TableId, strings.Join(names, ", "))
		}
		if len(t.Tablets) > 0 {
			sb.WriteString(" tablets")
			for _, tablet := range t.Tablets {
				fmt.Fprintf(sb, " %d", tablet.TabletId)
			}
		}
		if t.Blocks != nil {
			sb.WriteString(" rows of the frontend")
		}
		sb.WriteString("\n")
		for _, part := range t.Parts {
			write(sb, indent+"    ", part.BackendId, part.Query)
		}
	}
}
