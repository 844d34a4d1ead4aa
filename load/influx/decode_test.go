package influx

import (
	"strings"
	"testing"
	"time"

	"dorisgo/load/record"
	"dorisgo/load/record/recordtest"
)

var now = time.Date(2026, 3, 4, 5, 6, 7, 891234567, time.UTC)

func decoded(t testing.TB, body string, unit time.Duration) *record.Batch {
	t.Helper()
	b := recordtest.New(body)
	if err := Decode(b, nil, unit, now); err != nil {
		t.Fatal(err)
	}
	return b
}

const epoch = " time=1970-01-01 00:00:00.000000Z"

var examples = []struct{ body, want string }{
	{"", ""},
	{"# nothing\n\n \r\n", ""},
	{`cpu,host=a,dc=eu f=1.5,i=-2i,u=3u,b=T,s="x y" 0`, "cpu host=a dc=eu f=1.5 i=-2 u=3 b=true s=x y" + epoch},
	{"m v=1", "m v=1 time=2026-03-04 05:06:07.891234Z"},
	{"m v=1 1999\r\nm v=2 -1\r\n", "m v=1 time=1970-01-01 00:00:00.000001Z | m v=2 time=1969-12-31 23:59:59.999999Z"},
	{`a\ b\,c,k\==v\ \,\=\x f\ \"="\"\\\n" 0`, `a_b_c k==v ,=\x f "="\\n` + epoch},
	{"m s=\"a\nm v=1\",e=\"\" 0", "m s=a\nm v=1 e=" + epoch},

	{"m", "m bad: missing fields"},
	{",k=v f=1", `? bad: the name of a measurement or index must have 1 to 65535 bytes`},
	{"m,k= f=1", "m bad: missing tag value"},
	{"m,k=a=b f=1", "m bad: an = in the value of a tag needs a backslash"},
	{"m f=1,", "m bad: invalid field format: expected key=value"},
	{"m f=NaN", `m bad: column_name[f], "NaN" is not a number in range, a boolean or a string in double quotes`},
	{"m f=9223372036854775808i", `m bad: column_name[f], "9223372036854775808i" is not a number in range, a boolean or a string in double quotes`},
	{"m f=1 1.5", "m bad: bad timestamp: it must be an integer of 64 bits"},
	{"m f=1 1 2", "m bad: text follows the timestamp"},
	{`m f="a"b`, "m bad: text follows the closing quote of a string"},
	{"m,k=a,k=b f=1", "m bad: column_name[k], the row has two values for it"},
	{"m f=1,f=t", "m bad: column_name[f], the row has two values for it"},
	{"m f=1,g=2,f=3 0", "m f=3 g=2" + epoch},
	{"m,k=a k=1,K=2,time=3,__DORIS_DELETE_SIGN__=1i 0", "m k=a k=1 K=2 time=3 __DORIS_DELETE_SIGN__=1" + epoch},

	// A bad line spoils no other, and no part of it becomes a point.
	{"m f=\"open\nn v=1 0", "m bad: unbalanced quotes | n v=1" + epoch},
	{"m,k= f=\"a\nsmuggled v=1\n\"\nn v=1 0", "m bad: missing tag value | n v=1" + epoch},
	{"m\\\nn v=1 0", "m_ bad: missing fields | n v=1" + epoch},
}

func TestDecode(t *testing.T) {
	for _, e := range examples {
		if got := strings.Join(recordtest.Rows(t, decoded(t, e.body, time.Nanosecond)), " | "); got != e.want {
			t.Errorf("%q\n got %s\nwant %s", e.body, got, e.want)
		}
	}
}

func TestPrecision(t *testing.T) {
	got := strings.Join(recordtest.Rows(t, decoded(t, "m v=1 61\nm v=2\nm v=3 1700000000000", time.Second)), " | ")
	want := "m v=1 time=1970-01-01 00:01:01.000000Z | m v=2 time=2026-03-04 05:06:07.000000Z | m bad: the time is outside the years 1677 to 2262: check the precision"
	if got != want {
		t.Errorf(" got %s\nwant %s", got, want)
	}
}
