package sniff

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"dorisgo/client/bulkload"
	"dorisgo/client/streamload"
)

var people = []streamload.Column{{Name: "id", Type: "int"}, {Name: "name", Type: "varchar(9)"}, {Name: "born", Type: "date"}, {Name: "price", Type: "decimal(9,2)"}}

// outcome is what a text comes to: its rows, the headers, the warnings and the body that is
// sent, or the error. Without columns, they are made from the text and come first.
func outcome(t *testing.T, text string, o Options, columns []streamload.Column) string {
	return outcomeOf(t, &bulkload.Source{Name: "-", Stream: strings.NewReader(text)}, text, o, columns)
}

func outcomeOf(t *testing.T, s *bulkload.Source, text string, o Options, columns []streamload.Column) string {
	f, err := Open(t.Context(), s, o)
	if err != nil {
		return err.Error()
	}
	var b bytes.Buffer
	if columns == nil {
		if columns, err = draftColumns(t.Context(), []*File{f}); err != nil {
			return err.Error()
		}
		fmt.Fprint(&b, typed(columns))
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
		{"tabs and no header", "1\t\"a\"\t17/05/1990\t1,5\n", Options{}, `1|"a"|17/05/1990|1,5| [column born cannot hold`},
		{"are not converted", "1\t\"a\"\t17/05/1990\t1,5\n", Options{}, `sent:as it is`},
		{"a title, another order", "People\n\nPrice;Born;NAME ;id\n1.234,5;17.05.1990;Zoë;1\n", Options{}, "columns:`price`,`born`,`name`,`id` enclose:\" skip_lines:3 [the text above the header is left out as a title: 2 lines, from \"People\" on line 1] sent:\n\n\n1234.5;1990-05-17;Zoë;1\n"},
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
		{"an object whose first line has a brace", `{"x":[{"a":1},` + "\n" + `{"a":2}],"id":1}`, Options{}, "1|||| format:json read_json_by_line:false"},
		{"a later object over two lines", "{\"id\":1}\n{\"id\":\n2}\n", Options{}, "1||||2|||| format:json read_json_by_line:false"},
		{"a line that is cut short", "{\"id\":1}\n{\"id\":\n{\"id\":3}\n", Options{}, "line 2 is not JSON"},
		{"an array", "[\n{\"id\":1}\n]", Options{}, "1|||| format:json strip_outer_array:true"},
		{"two stray quotes among tabs", "id\tname\tborn\tprice\n1\t\"a\t\t\n2\tb\"\t\t\n", Options{}, `1|"a|||2|b"||| skip_lines:1 [quotes are read as data, since line 2`},
		{"and in one line", "id\tname\tborn\tprice\n1\t\"a\tb\"\t\n", Options{}, `1|"a|b"|| skip_lines:1 [quotes are read as data`},
		{"a line end among tabs", "id\tname\tborn\tprice\n1\t\"a\nb\"\t\t\n", Options{}, "1|a\nb||| enclose:\" skip_lines:1 []"},
		{"two stray quotes among commas", head + "1,\"a,,\n2,b\",,\n", Options{}, "quotes make one row of lines 2 to 3"},
		{"a quote that is not closed", head + "1,\"a\",,\n2,\"b,,\n3,\"c\",,\n", Options{}, "a quote on line 3 is not closed"},
		{"in a script's load", head + "1,\"a\",,\n2,\"b,,\n3,\"c\",,\n", Options{Headers: map[string]string{"column_separator": ",", "skip_lines": "1"}}, `1|"a"|||2|"b|||3|"c"|||`},
		{"a field too many is no row's name", head + "1,Lee, Ann,,5\n2,Ray, Bob,,6\n", Options{}, "line 2 has the wrong number of fields: 5, not 4"},
		{"a backslash", head + `1,"a\",b",,5` + "\n", Options{}, `1|a",b||5| column_separator:, enclose:" escape:\ `},
		{"a backslash that is none", head + `1,"C:\",,` + "\n", Options{}, `1|C:\||| column_separator:, enclose:" skip_lines:1 []`},
		{"joined files", "\ufeff" + head + "1,a,,\n\ufeff\"id\",name,born,price\n\ufeff2,b,,\n", Options{}, "the header again: such lines are left out (1 in all)] sent:\n1,a,,\n\n2,b,,\n"},
		{"in two orders", head + "1,a,,\nname,id,born,price\nb,2,,\n", Options{}, "line 3 is a header with the names in another order"},
		{"joined JSON", "{\"id\":1}\n\ufeff{\"id\":2}\n", Options{}, "sent:{\"id\":1}\n{\"id\":2}\n"},
		{"JSON Lines below a title", "People, 2024\n\n{\"id\":1}\n", Options{}, "as a title: 1 line, from \"People, 2024\" on line 1 the file lacks the table's columns name, born, price: rows get the default there, or NULL] sent:\n\n{\"id\":1}\n"},
		{"an array below a title, in a fence", "People\n```json\n[\n{\"id\": 1}\n]\n```\n", Options{}, "sent:{\"id\":1}\n"},
		{"JSON within a field", head + "1,\"[\n{\"\"id\"\":2}]\",,\n", Options{}, "column_separator:,"},
		{"a name twice", "id,name,born,price,name\n1,a,,,b\n", Options{}, "the header has name more than once: the later ones are named with _2, _3 and so on the table has no column name_2: left out (1 value, from line 2)] sent:\n1,a,,,b\n"},
		{"a year of two digits", head + "1,a,17.05.65,\n2,b,17.05.99,\n", Options{}, `read as 1930 to 2029: "17.05.65" on line 2 is in 1965`},
		{"psql", " id | name |    born    | price \n----+------+------------+-------\n  1 | Zoë  | 1990-05-17 | 1234.5\n(1 row)\n\n", Options{}, "sent:\n\n1|Zoë|1990-05-17|1234.5\n\n\n"},
		{"sqlcmd", head + "--,----,----,-----\n1,NULL,,\n\n(1 rows affected)\n", Options{}, "may stand for NULL"},
		{"mysql", "id\tname\tborn\tprice\n1\ta\\tb\t\t\n", Options{}, "backslashes that may be escapes"},
		{"R", `"id" "name" "born" "price"` + "\n" + `"7" 1 "Zoë" 1990-05-17 1234.5` + "\n", Options{}, row + ` column_separator:\x20 columns:` + "`c1`,`id`"},
		{"a bank", "Account:;12345;;\nBalance;1.000,00;;\n\nid;name;born;price\n1;Zoë;17.05.1990;+1.234,5\n", Options{}, row},
		{"a preview of bad rows", head + "1,a,soon,\n2,b\n3,c,,\n", Options{}, `line 3 has the wrong number of fields: 2, not 4: the server will refuse such rows column born cannot hold "soon" on line 2`},
		{"rows under a key", `{"data":[{"id":1}]}`, Options{}, "-H 'json_root: $.data'"},
		{"single quotes", "'id','name','born','price'\n1,'Zoë','1990-05-17',1234.5\n", Options{}, row + " column_separator:, enclose:' skip_lines:1 []"},
		{"where they are needed", head + "1,'Lee, A',,\n2,O'Neil,,\n", Options{}, "1|Lee, A|||2|O'Neil||| column_separator:, enclose:' "},
		{"with a backslash", head + `1,'O\'Neil',,` + "\n", Options{}, `1|O'Neil||| column_separator:, enclose:' escape:\ `},
		{"and that among tabs", "1\t'O\\'Neil'\t\t\n2\t'b'\t\t\n", Options{}, `1|'O\'Neil'|||2|'b'||| []`},
		{"in one row", head + "1,'a','1990-05-17',\n", Options{}, "1|a|1990-05-17|| "},
		{"around one value", head + "1,'a',,\n2,b,,\n", Options{}, `1|'a'|||2|b||| column_separator:, enclose:" skip_lines:1 []`},
		{"apostrophes", head + "1,'tis,,\n2,boys',,\n", Options{}, "1|'tis|||2|boys'||| "},
		{"a spreadsheet's marks of text", head + "1,'007,,\n2,'008,,\n", Options{}, "1|'007|||2|'008||| "},
		{"single quotes in a script's load", "1,'a',,\n2,'b',,\n", Options{Headers: map[string]string{"column_separator": ","}}, "[fields seem to be in single quotes"},
		{"and among tabs", "1\t'a'\t\t\n2\t'b'\t\t\n", Options{}, "1|'a'|||2|'b'||| []"},
		{"colons", "id:name:born:price\n1:Zoë:1990-05-17:1234.5\n", Options{}, row + " column_separator:: "},
		{"blanks as separators", "id name born price\n1 \"Zoë\" 1990-05-17 1234.5\n", Options{}, row + ` column_separator:\x20 `},
		{"arrays as rows", `[["id","name"],[1,"a"]]`, Options{}, "a JSON array without objects"},
		{"one on each line", "[1,\"a\",null,2]\n[2,\"b\",null,3]\n", Options{}, "a JSON array without objects"},
		{"a header that is the whole file", "id,name,born,price;1,a,,;2,a,,", Options{}, "no row follows the header on line 1"},
		{"a workbook", "PK\x03\x04", Options{}, "save the sheet as CSV"},
		{"a picture", "\x89PNG\r\n\x1a\n", Options{}, "a picture: choose a CSV"},
		{"a PDF", "%PDF-1.7\n", Options{}, "a PDF document"},
	} {
		if got := outcome(t, tt.text, tt.o, people); !strings.Contains(got, tt.want) {
			t.Errorf("%s:\n%q, want\n%q", tt.name, got, tt.want)
		}
	}
}

func TestColumns(t *testing.T) {
	for text, want := range map[string]string{
		"List\n\nid;zip;price;seen;ok\n1;01067;1.234,50;31.01.2024 14:05;TRUE\n":        "[{id BIGINT} {zip STRING} {price DECIMAL(18,4)} {seen DATETIME(6)} {ok BOOLEAN}]1|01067|1234.50|2024-01-31 14:05|TRUE|",
		"a,b\n2025-10-26 02:30:00,2025-10-26T00:30:00.5Z\n2025-10-26 02:30:00+01:00,\n": "[{a DATETIME(6) WITH LOCAL TIME ZONE} {b DATETIME(6) WITH LOCAL TIME ZONE}]",
		`{"at":"Sun, 26 Oct 2025 02:30:00 +0100"}`:                                      "[{at DATETIME(6) WITH LOCAL TIME ZONE}]",
		"n;price\n1.200;1,79\n800;1,82\n":                                               "[{n BIGINT} {price DECIMAL(18,4)}]1200|1.79|800|1.82|",
		"lat;price\n52.520;1,79\n48.137;1,82\n":                                         `column lat is ambiguous: "52.520" on line 2 is 52.520 with --decimal ., and 52520 with --decimal ,`,
		"1|a\n2|b\n":                                                                    "[{c1 BIGINT} {c2 STRING}]1|a|2|b|",
		`{"a":1.5e3,"b":[1],"c":"2024-01-31","d":"7"}`:                                  "[{a DOUBLE} {b JSON} {c DATE} {d STRING}]",
	} {
		if got := outcome(t, text, Options{}, nil); !strings.HasPrefix(got, want) {
			t.Errorf("%q:\n%q, want\n%q", text, got, want)
		}
	}
}

// TestHeaderOfANewTable wants the columns, the rows, and no warning but the one that is named.
func TestHeaderOfANewTable(t *testing.T) {
	const title = "left out as a title"
	const ab, unsure, none = "[{a STRING} {b BIGINT}]x|1|y|2| ", "is taken for the header", "no line looks like a header"
	for _, tt := range []struct{ text, header, want, warning string }{
		{"a,b\nx,1\ny,2\n", "", ab, ""},
		{"Report\na,b\nx,1\ny,2\n", "", ab, title},
		{"Report,\n,\na,b\nx,1\ny,2\n", "", ab, title},
		{"Report, first quarter\n\na,b\nx,1\ny,2\n", "", ab, title},
		{"Exported,2024-01-31\na,b\nx,1\ny,2\n", "skip_lines:2", ab, ""},
		{"Account:,12345\nOwner:,Ann\na,b\nx,1\ny,2\n", "", ab, title},
		{"# made by hand, today\na,b\nx,1\ny,2\n", "", ab, title},
		{"sep=;\na;b\nx;1\ny;2\n", "", ab, title},
		{"One\nTwo\nThree\nFour\nFive\n\na,b\nx,1\ny,2\n", "", ab, title},
		{"Sales,first quarter\nname,qty\nx,1\ny,2\n", "", "[{name STRING} {qty BIGINT}]x|1|y|2| ", title},
		{"Sales,first quarter\na,b\nx,1\ny,2\n", "", "line 2, below the header, has no values but units or more names: -H 'skip_lines: 2'", ""},
		{"Sales,first quarter\na,b\nx,1\ny,2\n", "skip_lines:2", ab, ""},
		{"Sales,by region,\na,b,c\nx,1,2\ny,3,4\n", "", "[{a STRING} {b BIGINT} {c BIGINT}]x|1|2|y|3|4| ", title},
		{"From,2024-01-01,2024-02-01\nname,qty,price\nx,1,2\ny,3,4\n", "", "[{name STRING} {qty BIGINT} {price BIGINT}]x|1|2|y|3|4| ", title},
		{"a,b\n,kg\nx,1\ny,2\n", "", "line 2, below the header, has no values but units", ""},
		{"a,b\n,kg\nx,1\ny,2\n", "skip_lines:2", ab, ""},
		{"Report\n\nv\n1\n2\n", "", "[{v BIGINT}]1|2| ", title},
		{"country,2022,2023\nPeru,1,2\nChad,3,4\n", "", "[{country STRING} {2022 BIGINT} {2023 BIGINT}]Peru|1|2|Chad|3|4| ", ""},
		{"2022,2023\n1,2\n3,4\n", "", "[{2022 BIGINT} {2023 BIGINT}]1|2|3|4| ", ""},
		{"country,2022\nPeru,1\n", "", "[{country STRING} {2022 BIGINT}]Peru|1| ", ""},
		{"x,2024-01-31,2024-02-29\nPeru,1,2\n", "", "[{x STRING} {2024-01-31 BIGINT} {2024-02-29 BIGINT}]Peru|1|2| ", ""},
		{"product,1,2,3\nx,7,5,6\n", "", "[{product STRING} {1 BIGINT} {2 BIGINT} {3 BIGINT}]x|7|5|6| ", ""},
		{",0,1\n0,7,8\n1,9,5\n", "", "[{c1 BIGINT} {0 BIGINT} {1 BIGINT}]0|7|8|1|9|5| ", ""},
		{",a\n0,x\n1,y\n", "", "[{c1 BIGINT} {a STRING}]0|x|1|y| ", ""},
		{"\"a\"\t\"b\"\n\"1\"\t\"x\"\t5\n", "", "[{c1 BIGINT} {a STRING} {b BIGINT}]1|x|5| ", ""},
		{"a,b\nx,1,\ny,2,\n", "", ab, ""},
		{"id,name\n", "", "[{id STRING} {name STRING}] ", ""},
		{"given,family\nAnn,Lee\n", "", "[{given STRING} {family STRING}]Ann|Lee| ", ""},
		{"Ann,Lee\nBob,Ray\n", "", "[{Ann STRING} {Lee STRING}]Bob|Ray| ", unsure},
		{"Ann,Lee\nBob,Ray\n", "skip_lines:0", "[{c1 STRING} {c2 STRING}]Ann|Lee|Bob|Ray| ", ""},
		{"A1,x\n2,y\n3,z\n", "", "[{A1 BIGINT} {x STRING}]2|y|3|z| ", unsure},
		{"Ann,1999\nBob,2001\n", "", "[{c1 STRING} {c2 BIGINT}]Ann|1999|Bob|2001| ", none},
		{"Ann,true\nBob,false\n", "", "[{c1 STRING} {c2 BOOLEAN}]Ann|true|Bob|false| ", none},
		{"Ann,\nBob,2\n", "", "[{c1 STRING} {c2 BIGINT}]Ann||Bob|2| ", none},
		{"Ann,Lee,\nBob,Ray,2\n", "", "[{c1 STRING} {c2 STRING} {c3 BIGINT}]Ann|Lee||Bob|Ray|2| ", none},
		{"1,,\n2,x,y\n", "", "[{c1 BIGINT} {c2 STRING} {c3 STRING}]1|||2|x|y| ", none},
		{"1\t2,50\n3\t4,75\n", "", "[{c1 BIGINT} {c2 DECIMAL(18,4)}]1|2.50|3|4.75| ", none},
		{"1;2,5\n3;4,5\n", "", "[{c1 BIGINT} {c2 DECIMAL(18,4)}]1|2.5|3|4.5| ", none},
		{"10,50\n7,8\n", "skip_lines:1", "[{10 BIGINT} {50 BIGINT}]7|8| ", ""},
		{"x,1\ny,2\n", "columns:a,b", ab, ""},
		{"x,1\ny,2\n", "columns:a,b,c=b+1", "a table cannot be made for expressions", ""},
		{"v\n1,5\n2,5\n", "", "[{v DECIMAL(18,4)}]1.5|2.5| ", ""},
		{"Report\n1,x\n2,y\n", "", "line 1 has the wrong number of fields: 1, not 2, so no table is made", ""},
		{"Report\t\t\n1\tx\t5\n2\ty\t6\n", "", "line 1 looks like a title", ""},
		{"Report\t\t\n1\tx\t5\n2\ty\t6\n", "skip_lines:1", "[{c1 BIGINT} {c2 STRING} {c3 BIGINT}]1|x|5|2|y|6| ", none},
		{"1\tx\n2\ty\n\t\n", "", "[{c1 BIGINT} {c2 STRING}]1|x|2|y| ", "an empty row"},
		{"a,b\nx,1\ny\nz,3\n", "", "line 3 has the wrong number of fields: 1, not 2, so no table is made", ""},
		{"{\"a\":1}\n{\"a\":NaN}\n", "", "line 2 is not JSON (invalid character 'N'", ""},
		{`[{"a":1},{"a":2}`, "", "cannot read row 3 of the JSON: unexpected end", ""},
		{`[[1,2],[3,4]]`, "", "this is a JSON array without objects", ""},
		{`{"data":[{"a":1}]}`, "", "[{data JSON}]", "If the rows are in data"},
		{"a,b\nx,1\n\ufeffa,b\ny,2\n", "", ab, "[line 3 is the header again"},
		{"id,qty\n1,2\n2,3\nTotal,5\n", "", "[{id BIGINT} {qty BIGINT}]1|2|2|3| ", "a row of totals: left out"},
		{"Report\n{\"a\":\"x\",\"b\":1}\n{\"a\":\"y\",\"b\":2}\n", "", ab, "the text above the JSON"},
	} {
		var o Options
		if name, text, ok := strings.Cut(tt.header, ":"); ok {
			o.Headers = map[string]string{name: text}
		}
		got := strings.TrimPrefix(outcome(t, tt.text, o, nil), "-: ")
		warned := strings.Contains(got, "] sent:") && !strings.Contains(got, " [] sent:")
		if !strings.HasPrefix(got, tt.want) || warned != (tt.warning != "") || !strings.Contains(got, tt.warning) {
			t.Errorf("%q %s:\n%q, want\n%q and the warning %q", tt.text, tt.header, got, tt.want, tt.warning)
		}
	}
}

func TestCodesStayText(t *testing.T) {
	for want, columns := range map[string][]string{
		"STRING": {
			"12-|13-", "1|12-", "(1)|(2)", "1E5|2E3", "7|12e3", "1,2|3,4", "1,2|3", "10,12|7,8", "1.|2.", "+4930123|+4930124", "+49.301234",
			"-007", "007", "123.456.789", "1.2.3", "10.0.0.1", "2024-01-31-07", "1.5e3|12345678901234567891",
		},
		"DECIMAL(18,4)":  {"12.50-|3-", "(1.50)|(2)", "+12.50|-3", "19,99|12,50", "0,25|1,5", "1.234,56|7,5", "-7,25|1,2"},
		"BIGINT":         {"($5)|$7", "1,234,567", "-5|7"},
		"DOUBLE":         {"1e-05|1e+05", "1.5E3|2E3", "0.30000000000000004", "1.000000000000000056e-01"},
		"DECIMAL(38,20)": {"1.123456789012345678"},
	} {
		for _, values := range columns {
			text := "id,v\n1,\"" + strings.ReplaceAll(values, "|", "\"\n2,\"") + "\"\n"
			if got := outcome(t, text, Options{}, nil); !strings.HasPrefix(got, "[{id BIGINT} {v "+want+"}]") {
				t.Errorf("%s: %q, want %s", values, got, want)
			}
		}
	}
	for mark, want := range map[string]string{"": "give --decimal ,", ",": "{v DECIMAL(18,4)}]1|1.2|", ".": "{v STRING}]1|1,2|"} {
		if got := outcome(t, "id,v\n1,\"1,2\"\n", Options{Decimal: mark}, nil); !strings.Contains(got, want) {
			t.Errorf("--decimal %s: %q, want %q", mark, got, want)
		}
	}
}

// TestBeyondTheSample: what only the end of a file shows is found before the load, and in a
// stream when it is sent.
func TestBeyondTheSample(t *testing.T) {
	long := strings.Repeat("x", 1000)
	csv := "id,name,born,price\n" + strings.Repeat("1,"+long+",,\n", 1100)
	tsv := strings.ReplaceAll(csv, ",", "\t")
	lines := strings.Repeat(`{"id":1,"name":"`+long+`","born":null,"price":1}`+"\n", 1100)
	for _, tt := range []struct{ start, end, file, stream string }{
		{csv, "", " [] sent:as it is", "[] sent:"},
		{csv, `2,"a \"b\"",,` + "\n", `escape:\ `, `give -H 'escape: \'`},
		{csv, "\ufeffid,name,born,price\n", "line 1102 is the header again", ",,\n\n"},
		{csv, "name,id,born,price\n", "in another order", "in another order"},
		{csv, "Total,,,3\n", "line 1102 is a row of totals", ""},
		{tsv, "2\t\"a\t\t\n3\tb\"\t\t\n", "quotes are read as data, since line 1102", "a quote that encloses no field"},
		{lines, `{"id":2,"late":1}`, "the table has no column late", ""},
		{lines, `{"id":2,"__DORIS_DELETE_SIGN__":1}`, "hidden_columns:", ""},
	} {
		text, path := tt.start+tt.end, filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := outcomeOf(t, &bulkload.Source{Name: path}, text, Options{}, people); !strings.Contains(got, tt.file) {
			t.Errorf("a file with %q: %.300q, want %q", tt.end, strings.ReplaceAll(got, long, ""), tt.file)
		}
		if tt.stream == "" {
			continue
		}
		if got := outcome(t, text, Options{}, people); !strings.Contains(got, tt.stream) {
			t.Errorf("a stream with %q: %.300q, want %q", tt.end, strings.ReplaceAll(got, long, ""), tt.stream)
		}
	}
}

func TestColumnsOfSeveralFiles(t *testing.T) {
	var files []*File
	for _, text := range []string{`{"a":"x","b":1.5}`, `{"a":1,"b":2,"c":true}`} {
		f, err := Open(t.Context(), &bulkload.Source{Name: "-", Stream: strings.NewReader(text)}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	if columns, err := draftColumns(t.Context(), files); fmt.Sprint(typed(columns)) != "[{a STRING} {b DECIMAL(18,4)} {c BOOLEAN}]" {
		t.Errorf("%v, %v", columns, err)
	}
}

func TestNoTableForAWideDecimal(t *testing.T) {
	// id INT32 and amount DECIMAL(40,2), one row.
	file, _ := base64.StdEncoding.DecodeString("UEFSMRUAFQgVCCwVAhUAFQYVBgAAAQAAABUAFSIVIiwVAhUAFQYVBgAAAAAAAAAAAAAAAAAAAAAAB88VAhk8SAFzFQQAFQIlABgCaWQAFQ4VIhUAGAZhbW91bnQlChUEFVAAFgIZHBksJggcFQIZFQAZGAJpZBUAFgIWKhYqJggAACYyHBUOGRUAGRgGYW1vdW50FQAWAhZEFkQmMgAAFnYWAgAAagAAAFBBUjE=")
	path := filepath.Join(t.TempDir(), "sales.parquet")
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := Open(t.Context(), &bulkload.Source{Name: path}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if columns, err := draftColumns(t.Context(), []*File{f}); err == nil || !strings.Contains(err.Error(), "column amount") {
		t.Errorf("%v, %v", columns, err)
	}
}

// FuzzMembers: those of a valid object are what encoding/json finds.
func FuzzMembers(f *testing.F) {
	f.Add([]byte(`{ "a\u00e9" : "x\"}" , "b":[1,{"c":"]"}],"d":-1e3,"e":null }`))
	f.Add([]byte(`{"a":"\`))
	f.Fuzz(func(t *testing.T, text []byte) {
		got := map[string]json.RawMessage{}
		for m := range members(text) {
			got[string(m.key)] = m.value
		}
		var want map[string]json.RawMessage
		if json.Unmarshal(text, &want) == nil && utf8.Valid(text) && !maps.EqualFunc(got, want, slices.Equal) {
			t.Errorf("%s has %s, want %s", text, got, want)
		}
	})
}

// FuzzRecords: the records of a text are the whole of it, and no text makes a plan panic.
func FuzzRecords(f *testing.F) {
	f.Add("id,name,born,price\r\n1,\"a\"\"\n\",1/13/24 2:05 PM,(1 234,5)\n\"x")
	f.Add("{\"id\":\"1,5\"}\n[")
	f.Fuzz(func(t *testing.T, text string) {
		var all strings.Builder
		d := dialect{separator: ",", eol: "\n", quote: '"', escape: '\\'}
		err := d.read(strings.NewReader(text), 0, func(r *record) bool {
			if r.marked {
				all.WriteString(byteOrderMark)
			}
			all.WriteString(r.raw + r.end)
			return true
		})
		if err != nil || all.String() != strings.TrimPrefix(text, byteOrderMark) {
			t.Errorf("the records of %q are %q, %v", text, all.String(), err)
		}
		outcome(t, text, Options{Headers: map[string]string{"column_separator": ","}}, people)
		outcome(t, text, Options{Headers: map[string]string{"column_separator": ","}}, nil)
	})
}

// draftColumns are those of a Draft for some files.
func draftColumns(ctx context.Context, files []*File) ([]streamload.Column, error) {
	var d Draft
	for _, f := range files {
		if err := d.Add(ctx, f); err != nil {
			return nil, fmt.Errorf("%s: %w", f.source.Name, err)
		}
	}
	return d.Columns()
}
