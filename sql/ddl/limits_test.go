package ddl

import (
	"fmt"
	"strings"
	"testing"
)

func TestColumnLimits(t *testing.T) {
	ints := func(n int) string {
		var sb strings.Builder
		for i := range n - 1 {
			fmt.Fprintf(&sb, ", c%d int", i)
		}
		return "k int" + sb.String()
	}
	for cols, want := range map[string]string{ints(maxColumns + 1): "Too many columns", "k int, __DuckDB_field_id int": "is reserved"} {
		if _, err := build(t, "create table t ("+cols+")"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: %v, want %s", cols, err, want)
		}
	}
	full, err := build(t, "create table t ("+ints(maxColumns)+") unique key(k) distributed by hash(k)")
	if err != nil {
		t.Fatal(err)
	}
	if err := (&builder{t: full}).addColumn(&ColumnDef{Name: "x"}, position{}); err == nil || !strings.Contains(err.Error(), "Too many columns") {
		t.Errorf("one more: %v", err)
	}
}
