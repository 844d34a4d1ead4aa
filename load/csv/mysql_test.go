package csv

import (
	"slices"
	"strings"
	"testing"
)

// TestMariaDBExports reads what MariaDB's SELECT ... INTO OUTFILE made of one table.
func TestMariaDBExports(t *testing.T) {
	want := []string{
		"1 | C:\\dir | a\tb", "2 | x\ny | r\rz", `3 | say "hi", ok | NULL`, "4 | nul\x00z\x1a\b | null", `5 | \N | `, `6 | end\ | "q"`, "7 | a|~|b##c | ",
	}
	for body, o := range map[string]Options{
		"1\tC:\\\\dir\ta\\\tb\n2\tx\\\ny\tr\rz\n3\tsay \"hi\", ok\t\\N\n4\tnul\\0z\x1a\b\tnull\n5\t\\\\N\t\n6\tend\\\\\t\"q\"\n7\ta|~|b##c\t\n": {Escape: '\\'},
		"1,\"C:\\\\dir\",\"a\tb\"\n2,\"x\\\ny\",\"r\rz\"\n3,\"say \\\"hi\\\", ok\",\\N\n4,\"nul\\0z\x1a\b\",\"null\"\n5,\"\\\\N\",\"\"\n6,\"end\\\\\",\"\\\"q\\\"\"\n7,\"a|~|b##c\",\"\"\n": {
			Separator: ",", Enclose: '"', Escape: '\\',
		},
		"1|~|C:\\dir|~|a\tb##2|~|x\ny|~|r\rz##3|~|say \"hi\", ok|~|!N##4|~|nul!0z\x1a\b|~|null##5|~|\\N|~|##6|~|end\\|~|\"q\"##7|~|a!|~!|b!#!#c|~|##": {
			Separator: "|~|", Delimiter: "##", Escape: '!',
		},
	} {
		o.MySQL = true
		for _, sizes := range cuts {
			got := (&testCase{table: "id INT, s STRING, u STRING", o: o, body: body}).run(t, sizes)
			if !slices.Equal(got.Rows, want) || got.Err != nil || len(got.Warnings) > 0 {
				t.Errorf("%+v, cut %v: %q, %v, %q", o, sizes, got.Rows, got.Err, got.Warnings)
			}
		}
	}
}

func TestMySQLFields(t *testing.T) {
	o := Options{Separator: ",", Enclose: '"', Escape: '\\', MySQL: true}
	for field, want := range map[string]string{
		`\0\b\n\r\t\Z`: "\x00\b\n\r\t\x1a", `a\Nb`: "aNb", `"a""b"`: `a"b`, `"a"b,c"`: `a"b,c`, `a"b`: `a"b`, `a\,b`: "a,b",
		`"\N"`: "", `NULL`: "", `"NULL"`: "NULL",
	} {
		for _, sizes := range cuts {
			// NOT NULL tells a NULL from the word.
			got := (&testCase{table: "id INT, s STRING NOT NULL", o: o, body: "0,x\n1," + field + "\n"}).run(t, sizes)
			if isNull := want == ""; isNull != (len(got.Errors) == 1) || !isNull && got.Rows[1] != "1 | "+want {
				t.Errorf("%s, cut %v: %q, %q", field, sizes, got.Rows, got.Errors)
			}
		}
	}
	crs := &testCase{table: "id INT, s STRING", o: Options{MySQL: true}, body: "1\ta\n2\tb\n3\tc\r\n4\td\r\n"}
	if got := crs.run(t, nil); len(got.Warnings) != 1 || !strings.HasPrefix(got.Warnings[0], "Line 3 ends with a CR") {
		t.Errorf("a text that may end with a CR: %q", got.Warnings)
	}
	if got := (&testCase{table: "s STRING", o: o, body: "a\n\nb\n"}).run(t, nil); !slices.Equal(got.Rows, []string{"a", "", "b"}) {
		t.Errorf("an empty text alone in its row: %q", got.Rows)
	}
}
