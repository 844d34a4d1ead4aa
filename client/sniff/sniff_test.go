package sniff

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"dorisgo/client/bulkload"
	"dorisgo/client/streamload"
)

var people = []streamload.Column{{Name: "id", Type: "int"}, {Name: "name", Type: "varchar(9)"}, {Name: "born", Type: "date"}, {Name: "price", Type: "decimal(9,2)"}}

// outcome is what a text comes to: its rows, the headers, the warnings and the body that is
// sent, or the error. Without columns, they are made from the text and come first.
func outcome(t *testing.T, text string, o Options, columns []streamload.Column) string {
	f, err := Open(t.Context(), &bulkload.Source{Name: "-", Stream: strings.NewReader(text)}, o)
	if err != nil {
		return err.Error()
	}
	var b bytes.Buffer
	if columns == nil {
		if columns, err = Columns(t.Context(), []*File{f}); err != nil {
			return err.Error()
		}
		fmt.Fprint(&b, columns)
	}
	p, err := f.Into(t.Context(), columns)
	if err != nil {
		return err.Error()
	}
	names, rows, err := p.Rows(t.Context(), 9)
	if err != nil {
		return err.Error()
	}
	for _, row := range rows {
		for _, c := range columns {
			if i := slices.Index(names, c.Name); i >= 0 && row[i] != nil {
				b.WriteString(*row[i])
			}
			b.WriteString("|")
		}
	}
	for _, k := range slices.Sorted(maps.Keys(p.Headers)) {
		fmt.Fprintf(&b, " %s:%s", k, p.Headers[k])
	}
	fmt.Fprintf(&b, " %v sent:", p.Warnings)
	var body io.Reader = strings.NewReader(text)
	if p.Decode != nil {
		body = p.Decode(body)
	}
	if p.Convert == nil {
		b.WriteString("as it is")
	} else if err := p.Convert(&b, body, true); err != nil {
		return err.Error()
	}
	return b.String()
}

func TestInto(t *testing.T) {
	const head, row = "id,name,born,price\n", "1|Zoë|1990-05-17|1234.5|"
	for _, tt := range []struct {
		name, text string
		o          Options
		want       string
	}{
		{"a spreadsheet's", "\ufeffid,name,born,price\r\n1,\"Zoë\",1990-05-17,1234.5\r\n", Options{}, row + ` column_separator:, enclose:" skip_lines:1 [] sent:as it is`},
		{"tabs and no header", "1\t\"a\"\t17/05/1990\t1,5\n", Options{}, `1|"a"|17/05/1990|1,5| [] sent:as it is`},
		{"a title, another order", "People\n\nPrice;Born;NAME ;id\n1.234,5;17.05.1990;Zoë;1\n", Options{}, "columns:`price`,`born`,`name`,`id` enclose:\" skip_lines:3 [] sent:\n\n\n1234.5;1990-05-17;Zoë;1\n"},
		{"CR", "id,name,born,price\r1,Zoë,1990-05-17,1234.5\r", Options{}, row + ` column_separator:, enclose:" line_delimiter:\r`},
		{"blanks", "id, name, born, price\n1, \"Zoë\", 17 May 1990, \"$1,234.5\"\n,,,\n", Options{}, row},
		{"windows-1252", head + "1,Zo\xeb,1990-05-17,1234.5\n", Options{}, "sent:" + head + "1,Zoë,"},
		{"UTF-16", "\xff\xfe1\x00\t\x00\xeb\x00\t\x00\t\x00\n\x00", Options{}, "1|ë|||"},
		{"Cyrillic", head + "1,\xc8\xe2\xe0\xed,,\n", Options{}, `"Иван" in windows-1251`},
		{"and its flag", head + "1,\xc8\xe2\xe0\xed,,\n", Options{Encoding: "cp1251"}, "1|Иван|||"},
		{"one date proves all", head + "1,a,1/2/2024,\n2,b,1/13/2024,\n", Options{}, "1|a|2024-01-02||"},
		{"none does", head + "1,a,1/2/2024,\n", Options{}, "2024-02-01 with --date-order dmy, and 2024-01-02 with --date-order mdy"},
		{"the flag does", head + "1,a,1/2/2024,\n", Options{DateOrder: "dmy"}, "1|a|2024-02-01||"},
		{"mixed dates", head + "1,a,13/2/2024,\n2,b,2/13/2024,\n", Options{}, "column born mixes spellings"},
		{"an ambiguous number", head + "1,a,,\"1,234\"\n", Options{}, "1234 with --decimal ., and 1.234 with --decimal ,"},
		{"the standard", head + "1,a,,1.234\n", Options{}, "1|a||1.234|"},
		{"serial numbers", head + "1,a,45321,\n", Options{}, "serial numbers"},
		{"totals", head + "1,a,,1\n2,b,,2\nTotal,,,3\n", Options{}, "[line 4 is a row of totals: left out] sent:\n1,a,,1\n2,b,,2\n\n"},
		{"another name", "id,mail,born,price\n1,a,,\n", Options{}, "the header has mail where the table has name"},
		{"given headers win", head + "1,\"a\",,\n", Options{Headers: map[string]string{"enclose": "", "skip_lines": "0"}}, `id|name|born|price|1|"a"|||`},
		{"an expression gets the text", head + "1,a,1/2/2024,\n", Options{Headers: map[string]string{"columns": "born=str_to_date(born,'%d/%m/%Y')"}}, "1|a|1/2/2024||"},
		{"JSON Lines", `{"ID":1, "born":"17/05/1990","x":2}` + "\n", Options{}, `sent:{"ID":1, "born":"1990-05-17","x":2}`},
		{"a delete in JSON", `{"id":1,"__DORIS_DELETE_SIGN__":1}`, Options{}, "hidden_columns:__DORIS_DELETE_SIGN__ "},
		{"and in CSV", "id,name,born,price,__DORIS_DELETE_SIGN__\n1,a,,,1\n", Options{}, "`price`,`__DORIS_DELETE_SIGN__` "},
		{"an array", "[\n{\"id\":1}\n]", Options{}, "1|||| format:json strip_outer_array:true"},
		{"a workbook", "PK\x03\x04", Options{}, "save the sheet as CSV"},
	} {
		if got := outcome(t, tt.text, tt.o, people); !strings.Contains(got, tt.want) {
			t.Errorf("%s:\n%q, want\n%q", tt.name, got, tt.want)
		}
	}
}

func TestColumns(t *testing.T) {
	for text, want := range map[string]string{
		"List\n\nid;zip;price;seen;ok\n1;01067;1.234,50;31.01.2024 14:05;TRUE\n": "[{id BIGINT} {zip STRING} {price DECIMAL(18,2)} {seen DATETIME} {ok BOOLEAN}]1|01067|1234.50|2024-01-31 14:05|TRUE|",
		"1|a\n2|b\n": "[{c1 BIGINT} {c2 STRING}]1|a|2|b|",
		`{"a":1.5e3,"b":[1],"c":"2024-01-31","d":"7"}`: "[{a DOUBLE} {b JSON} {c DATE} {d STRING}]",
	} {
		if got := outcome(t, text, Options{}, nil); !strings.HasPrefix(got, want) {
			t.Errorf("%q:\n%q, want\n%q", text, got, want)
		}
	}
}

// FuzzRecords: the records of a text are the whole of it, and no text makes a plan panic.
func FuzzRecords(f *testing.F) {
	f.Add("id,name,born,price\r\n1,\"a\"\"\n\",1/13/24 2:05 PM,(1 234,5)\n\"x")
	f.Add("{\"id\":\"1,5\"}\n[")
	f.Fuzz(func(t *testing.T, text string) {
		var all strings.Builder
		d := dialect{separator: ",", eol: "\n", quote: '"', escape: '\\'}
		err := d.read(strings.NewReader(text), 0, func(r *record) bool {
			all.WriteString(r.raw + r.end)
			return true
		})
		if err != nil || all.String() != strings.TrimPrefix(text, byteOrderMark) {
			t.Errorf("the records of %q are %q, %v", text, all.String(), err)
		}
		outcome(t, text, Options{Headers: map[string]string{"column_separator": ","}}, people)
	})
}
