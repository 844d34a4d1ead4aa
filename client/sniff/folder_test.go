package sniff

import (
	"strings"
	"testing"

	"dorisgo/client/bulkload"
	"dorisgo/client/streamload"
)

func TestFolders(t *testing.T) {
	for _, tt := range []struct {
		path, text, given string
		columns           []streamload.Column
		want              string
	}{
		{"born=1990-05-17/a.csv", "id,name,price\n1,a,2\n", "", people, "columns:`id`,`name`,`price`,`born`='1990-05-17' enclose:\" skip_lines:1 []"},
		{"born=1990-05-17/a.csv", "1,a,2\n", "", people, "columns:`id`,`name`,`price`,`born`='1990-05-17' "},
		{"born=1990-05-17/a.csv", "1,a,2000-01-01,2\n", "", people, `1|a|2000-01-01|2| column_separator:, enclose:" []`},
		{"born=1990-05-17/a.json", `{"id":1,"name":"a","price":2}`, "", people, "columns:`born`='1990-05-17' format:json []"},
		{"born=1990-05-17/a.json", `{"id":1,"name":"a","price":2}`, "born=curdate()", people, "columns:born=curdate() format:json []"},
		{"name=x/name=O'Neil%2C%0AJr/born=__HIVE_DEFAULT_PARTITION__/a.json", `{"id":1,"price":2}`, "", people, "columns:`name`='O''Neil,\\nJr',`born`=NULL "},
		{"city=Bonn/id=abc/a.json", `{"name":"a"}`, "", people, "the folders city=… go to no column, so their values are left out column id cannot hold the value of the folder id=abc"},
		{"day=2025-10-01/hour=7/month=01/at=2025-10-01 10%3A00%3A00/id=x/a=b.csv", "id,v\n1,a\n", "", nil, "[{id BIGINT} {v STRING} {day DATE} {hour BIGINT} {month STRING} {at DATETIME(6)}]"},
	} {
		o := Options{}
		if tt.given != "" {
			o.Headers = map[string]string{"columns": tt.given}
		}
		if got := outcomeOf(t, &bulkload.Source{Name: tt.path, Stream: strings.NewReader(tt.text)}, tt.text, o, tt.columns); !strings.Contains(got, tt.want) {
			t.Errorf("%s with %q:\n%s, want\n%s", tt.path, tt.text, got, tt.want)
		}
	}
}

func TestCommonType(t *testing.T) {
	for _, tt := range [][3]string{
		{"INT", "BIGINT", "BIGINT"},
		{"DECIMAL(5,1)", "DECIMAL(6,2)", "DECIMAL(6,2)"},
		{"BIGINT", "DECIMAL(5,1)", "DECIMAL(20,1)"},
		{"LARGEINT", "DECIMAL(5,1)", "STRING"},
		{"DECIMAL(5,1)", "DOUBLE", "DOUBLE"},
		{"FLOAT", "DOUBLE", "DOUBLE"},
		{"DATE", "DATETIME(6)", "DATETIME(6)"},
		{"DATETIME(6)", dateTime + withLocalZone, dateTime + withLocalZone},
		{"DATE", "BIGINT", "STRING"},
	} {
		if a, b := commonType(tt[0], tt[1]), commonType(tt[1], tt[0]); a != tt[2] || b != tt[2] {
			t.Errorf("%s and %s: %s and %s, want %s", tt[0], tt[1], a, b, tt[2])
		}
	}
}

func TestCodeInNumericColumn(t *testing.T) {
	const warning = `column id is numeric, so "01067" on line 2 loses its leading zeros`
	for text, warns := range map[string]bool{
		"id,name,born,price\n01067,007,,0.5\n":       true,
		"{\"id\":\"0\"}\n{\"id\":\"01067\"}\n":       true,
		"id,name,born,price\n0,007,2024-01-01,0.5\n": false,
	} {
		if got := outcome(t, text, Options{}, people); strings.Contains(got, warning) != warns || strings.Count(got, "leading zeros") > strings.Count(got, warning) {
			t.Errorf("%q: %s", text, got)
		}
	}
}
