package sniff

import (
	"strings"
	"testing"

	"dorisgo/sql/ddl"
)

func TestTableName(t *testing.T) {
	for path, want := range map[string]string{
		"data/orders.csv.gz":     "orders",
		"My orders (1).csv":      "My_orders_1",
		"_raw__log.json":         "_raw__log",
		"2024-05 sales.csv":      "t_2024_05_sales",
		"données & co, Q1's.csv": "données_co_Q1_s",
		"a`b<c>.csv":             "a_b_c",
		"销售.csv":                 "销售",
		strings.Repeat("销", 30):  strings.Repeat("销", 21),
		"[].csv":                 "",
	} {
		got := TableName(path)
		if err := ddl.CheckTableName(got); got != want || got != "" && err != nil {
			t.Errorf("%s gives %q (%v), want %q", path, got, err, want)
		}
	}
}
