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
	if strings.Count(made, guessedComment) != 3 {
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

func TestAGuessedTableLosesNothing(t *testing.T) {
	columns := []streamload.Column{{Name: "id", Type: "bigint", Comment: guessedComment}, {Name: "name", Type: "string", Comment: guessedComment}}
	for _, tt := range []struct{ text, columns, want string }{
		{"id,name\n0,a\n-7,007\n3.0,\n", "", "sent:"},
		{"id,name\n2.7,a\n", "", "MODIFY COLUMN `id` DECIMAL(38,18)"},
		{`{"id": 2.7}`, "", "MODIFY COLUMN `id` DECIMAL(38,18)"},
		{"id,name\n01067,a\n", "", "MODIFY COLUMN `id` STRING"},
		{"id,name,city\n1,a,\n", "", "sent:"},
		{"id,name,city\n1,a,Ulm\n", "", "ADD COLUMN `city`"},
		{`{"id": 1, "city": "Ulm"}`, "", "ADD COLUMN `city`"},
		{"id,name,city\n1,a,Ulm\n", "id, name, city", "sent:"},
	} {
		o := Options{}
		if tt.columns != "" {
			o.Headers = map[string]string{"columns": tt.columns}
		}
		if got := outcome(t, tt.text, o, columns); !strings.Contains(got, tt.want) {
			t.Errorf("%q gives %s", tt.text, got)
		}
	}
	if got := outcome(t, "", Options{Headers: map[string]string{"format": "arrow"}}, columns); !strings.Contains(got, "confirm each type") {
		t.Errorf("an Arrow stream gives %s", got)
	}
	if got := outcome(t, `{"id": 2.75}`, Options{}, people); !strings.Contains(got, `"2.75" on line 1 is rounded`) {
		t.Errorf("the preview for a chosen type is %s", got)
	}
}

func TestGuessesOfOddValues(t *testing.T) {
	numbers := "id,v\n" + strings.Repeat("1,1.5\n", 20)
	for text, want := range map[string]string{
		numbers + "2,#DIV/0!\n":                   "{v DECIMAL(18,4)}",
		numbers + "2,-inf\n":                      "{v DOUBLE}",
		numbers + "2,unknown\n":                   `column v is made a STRING, since "unknown" on line 22 is no number`,
		"id,v\n1,2024-01-31\n2,infinity\n":        "{v STRING}",
		"id,v\n1,6/14/62\n2,6/8/81\n3,6/8/05\n":   "1|1962-06-14|2|1981-06-08|3|2005-06-08|",
		"id,v\n1,6/14/62\n2,6/4/69\n3,6/4/2045\n": "1|1962-06-14|2|1969-06-04|3|2045-06-04|",
		"id,v\n1,6/14/31\n2,6/4/45\n3,6/14/55\n":  "1|2031-06-14|2|2045-06-04|3|2055-06-14|",
		"id,v\n1,6/14/98\n2,6/14/24\n3,6/14/35\n": "1|1998-06-14|2|2024-06-14|3|2035-06-14|",
	} {
		if got := outcome(t, text, Options{}, nil); !strings.Contains(got, want) {
			t.Errorf("%q gives %s", text, got)
		}
	}
}
