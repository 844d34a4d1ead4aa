package insert

import (
	"bytes"
	"strings"
	"testing"

	"dorisgo/meta/txn"
)

var tokenCases = []struct {
	sql, rest, text string
	number          int64
	err             string
}{
	{sql: "INSERT INTO t VALUES (1)", rest: "INSERT INTO t VALUES (1)"},
	{sql: "/* group_commit_token='a' */INSERT INTO t VALUES (1)", rest: "INSERT INTO t VALUES (1)", text: "a", number: 1},
	{sql: "INSERT INTO t VALUES (1)/*group_commit_token = \"a\"*/ ;\n", rest: "INSERT INTO t VALUES (1)", text: "a", number: 1},
	{sql: "INSERT/*+ SET_VAR(group_commit_token='it''s', group_commit_token_number=7) */INTO t VALUES (1)", rest: "INSERT INTO t VALUES (1)", text: "it's", number: 7},
	{sql: "INSERT INTO t VALUES (1)/*action='a',group_commit_token='b',group_commit_token_number='2',route='/'*/", rest: "INSERT INTO t VALUES (1)", text: "b", number: 2},
	{sql: "/* one */ -- group_commit_token='a'\nINSERT INTO t VALUES (1)", rest: "INSERT INTO t VALUES (1)", text: "a", number: 1},
	{sql: "/* a_b GROUP_COMMIT_TOKEN='a' Group_Commit_Token_Number=3 */INSERT INTO t_ VALUES (1)", rest: "INSERT INTO t_ VALUES (1)", text: "a", number: 3},
	{sql: "INSERT INTO t VALUES (1)# group_commit_token='a'", rest: "INSERT INTO t VALUES (1)", text: "a", number: 1},
	{sql: `INSERT INTO t VALUES ('\' /* group_commit_token=''a'' */')`, rest: `INSERT INTO t VALUES ('\' /* group_commit_token=''a'' */')`},
	{sql: "INSERT INTO t (group_commit_token) VALUES (1)", rest: "INSERT INTO t (group_commit_token) VALUES (1)"},
	{sql: "/* group_commit_token=a */ INSERT", err: "cannot read"},
	{sql: "/* group_commit_token: 'a' */ INSERT", err: "no ="},
	{sql: "/* group_commit_token='' */ INSERT", err: "1 to 128 bytes"},
	{sql: "/* group_commit_token='" + strings.Repeat("x", 129) + "' */ INSERT", err: "1 to 128 bytes"},
	{sql: "/* group_commit_token_number=2 */ INSERT", err: "1 to 128 bytes"},
	{sql: "/* group_commit_token='a' group_commit_token_number=0 */ INSERT", err: "positive integer"},
	{sql: "/* group_commit_tokens='a' */ INSERT", err: "cannot read"},
	{sql: "/* group_commit_token='a */ INSERT", err: "cannot read"},
	{sql: "/* group_commit_token='a' */ INSERT /* group_commit_token_number=2 */", err: "two such comments"},
}

func TestCutToken(t *testing.T) {
	for _, c := range tokenCases {
		var want uint64
		if c.text != "" {
			want = txn.TokenKey(c.text, c.number)
		}
		rest, key, err := CutToken([]byte(c.sql), false)
		if string(rest) != c.rest || key != want || (err != nil) != (c.err != "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: %q, %x, %v", c.sql, rest, key, err)
		}
	}
}

func TestSumCoversParameters(t *testing.T) {
	seen := map[uint32]bool{}
	for _, p := range []Params{
		{nulls: []byte{0}, values: []byte{1}}, {nulls: []byte{0}, values: []byte{2}}, {nulls: []byte{0}}, {nulls: []byte{1}},
		{nulls: []byte{0}, long: [][]byte{[]byte("a")}}, {nulls: []byte{0}, long: [][]byte{[]byte("b")}},
	} {
		sum := Sum([]byte("(?)"), &Header{}, &p, false)
		if seen[sum] {
			t.Errorf("%+v has the sum of other parameters", p)
		}
		seen[sum] = true
	}
}

func TestSum(t *testing.T) {
	sum := func(sql string) uint32 {
		h, err := ParseHeader([]byte(sql))
		if err != nil {
			t.Fatal(err)
		}
		return Sum([]byte(sql), &h, nil, false)
	}
	for sql, same := range map[string]bool{
		"/* try 2 */ insert into db.t (`a`,b) values(1, 2);":     true,
		"INSERT INTO t (a, b) VALUES (1, 2) /* trace=7 */; -- x": true,
		"INSERT INTO t (a, b) VALUES (1, 2) /* x */, (3, 4)":     false,
		"INSERT INTO t (b, a) VALUES (1, 2)":                     false,
		"INSERT INTO t (a, b) VALUES (1, 3)":                     false,
	} {
		if got := sum(sql) == sum("INSERT INTO t (a, b) VALUES (1, 2)"); got != same {
			t.Errorf("%s: same is %v", sql, got)
		}
	}
}

func FuzzCutToken(f *testing.F) {
	for _, c := range tokenCases {
		f.Add([]byte(c.sql), false)
	}
	f.Fuzz(func(t *testing.T, sql []byte, noBackslash bool) {
		rest, key, err := CutToken(sql, noBackslash)
		if err == nil && (key == 0) != bytes.Equal(rest, sql) {
			t.Errorf("%q became %q, with key %x", sql, rest, key)
		}
	})
}
