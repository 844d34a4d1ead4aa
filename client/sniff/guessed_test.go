package sniff

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dorisgo/client/bulkload"
	"dorisgo/client/streamload"
)

// typed lists the names and types of columns.
func typed(columns []streamload.Column) (list []struct{ name, typ string }) {
	for _, c := range columns {
		list = append(list, struct{ name, typ string }{c.Name, c.Type})
	}
	return list
}

func TestAGuessedTypeCutsNoValue(t *testing.T) {
	made := CreateTable("", "t", []streamload.Column{{Name: "n", Type: "BIGINT"}, {Name: "day", Type: "DATE"}, {Name: "price", Type: "DECIMAL(18,4)"}})
	if strings.Count(made, guessedComment) != 2 {
		t.Errorf("the statement is %s", made)
	}
	guessed := []streamload.Column{{Name: "day", Type: "date", Comment: guessedComment}, {Name: "price", Type: "decimal(18,4)", Comment: guessedComment}}
	chosen := []streamload.Column{{Name: "day", Type: "date"}, {Name: "price", Type: "decimal(18,4)"}}
	const head = "day,price\n"
	for _, tt := range []struct{ text, cut string }{
		{head + "2026-01-01,1.2345\n2026-01-02 00:00:00,1.500000\n,1e-4\n", ""},
		{head + "2026-01-01,1.23456\n", "1.23456"},
		{head + "2026-01-01,1e-5\n", "1e-5"},
		{head + "2026-01-01 10:00,1\n", "2026-01-01 10:00"},
		{"day;price\n31.01.2026;1,23456\n", "1,23456"},
		{"day;price\n31.01.2026 10:00;1,5\n", "31.01.2026 10:00"},
		{"2026-01-01\t1.23456\n", "1.23456"},
		{`{"day":"2026-01-01"}` + "\n" + `{"PRICE":1.23456}`, "1.23456"},
		{head + strings.Repeat("2026-01-01,1.5\n", SampleBytes/10) + "2026-01-01,1.23456\n", "1.23456"},
	} {
		path := filepath.Join(t.TempDir(), "later")
		if err := os.WriteFile(path, []byte(tt.text), 0o600); err != nil {
			t.Fatal(err)
		}
		sources, err := bulkload.Expand([]string{path}, nil, false)
		if err != nil {
			t.Fatal(err)
		}
		got := outcomeOf(t, sources[0], tt.text, Options{}, guessed)
		if strings.Contains(got, "would cut") != (tt.cut != "") || !strings.Contains(got, tt.cut) {
			t.Errorf("%.60q gives %.300s", tt.text, got)
		}
		if got := outcomeOf(t, sources[0], tt.text, Options{}, chosen); strings.Contains(got, "would cut") {
			t.Errorf("%.60q gives %.300s with chosen types", tt.text, got)
		}
	}
}
