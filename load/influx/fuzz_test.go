package influx

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/influxdata/influxdb1-client/models"

	"dorisgo/load/record"
	"dorisgo/load/record/recordtest"
)

func init() { models.EnableUintSupport() }

// point is a line as both parsers can show it.
type point struct {
	table  string
	values map[string]any
}

// ours is a good row with its values parsed.
func ours(t *testing.T, b *record.Batch, r *record.Row) point {
	p := point{r.Table.Name, map[string]any{}}
	for _, v := range b.Values(r) {
		text := string(b.Bytes(v.Text))
		var parsed any = text
		var err error
		switch v.Kind {
		case record.Float:
			parsed, err = strconv.ParseFloat(text, 64)
		case record.Integer:
			parsed, err = strconv.ParseInt(text, 10, 64)
		case record.Unsigned:
			parsed, err = strconv.ParseUint(text, 10, 64)
		case record.Boolean:
			parsed, err = strconv.ParseBool(text)
		}
		if err != nil {
			t.Errorf("%q: %v", b.Bytes(r.Source), err)
		}
		p.values[r.Table.Columns[v.Column].Name] = parsed
	}
	p.values["time"] = r.Micros
	return p
}

// theirs is a line as InfluxDB reads it.
func theirs(line string) (point, error) {
	points, err := models.ParsePointsWithPrecision([]byte(line), now, "n")
	if err != nil || len(points) != 1 {
		return point{}, fmt.Errorf("%d points: %v", len(points), err)
	}
	fields, err := points[0].Fields()
	if err != nil {
		return point{}, err
	}
	for key := range fields {
		if strings.Contains(key, ",k") { // each generated name has one k, at its start
			return point{}, fmt.Errorf("a field without a value has become part of the key %q", key)
		}
	}
	for _, tag := range points[0].Tags() {
		fields[string(tag.Key)] = string(tag.Value)
	}
	fields["time"] = points[0].Time().UnixMicro()
	return point{record.PlainName(string(points[0].Name())), fields}, nil
}

// generated is a line of pieces that are mostly right, and now and then wrong.
func generated(r *rand.Rand) string {
	pick := func(right, wrong []string) string {
		if r.IntN(30) == 0 {
			right = wrong
		}
		return right[r.IntN(len(right))]
	}
	name := func(unique int) string {
		pieces := []string{"a", "B", "é", "温", "1", ".", "-", "/", "'", `\ `, `\,`, `\=`, `\x`, "#"}
		return "k" + pick(pieces, []string{" ", ",", "="}) + pick(pieces, pieces) + strconv.Itoa(unique)
	}
	line := pick([]string{"", "", " "}, []string{","}) + name(0)
	for i := range r.IntN(4) {
		line += "," + name(i) + "=" + pick([]string{name(0), `"q"`, "1", `\"`}, []string{"", "a=b"})
	}
	for i := range 1 + r.IntN(4) {
		separator := ","
		if i == 0 {
			separator = pick([]string{" ", " ", "  "}, []string{""})
		}
		line += separator + name(10+i) + "=" + pick([]string{
			"0", "-1", "1.5", ".5", "-5.", "1e3", "1.5E-3", "1e+308", "00012", "123456789012345678901234567890", "1i", "-9223372036854775808i",
			"9223372036854775807i", "0u", "18446744073709551615u", "t", "T", "true", "True", "TRUE", "f", "F", "false", "False", "FALSE",
			`""`, `"a b,c=d"`, `"\""`, `"\\"`, `"\n\t"`, "\"two\nlines\"", `"é"`, strconv.FormatFloat(r.NormFloat64(), 'g', -1, 64),
		}, []string{
			"", "-", ".", "+1", "1.2.3", "1e", "e1", "1e400", "1-2", "NaN", "inf", "0x10", "1_0", "1.5i", "1e3i", "i", "-i", "1ii", "9223372036854775808i",
			"-1u", "18446744073709551616u", "tRUE", "yes", "'a'", "a",
		})
	}
	return line + pick(
		[]string{"", " ", " 0", "  -1", " 1700000000123456789 ", " 9223372036854775806", " -9223372036854775806", " " + strconv.FormatInt(r.Int64(), 10)},
		[]string{" 9223372036854775807", " -9223372036854775807", " 9223372036854775808", " +1", " 1.0", " 1 2", " -", " x", ","})
}

// FuzzAgreesWithInfluxDB: both parsers take the same generated lines, and read the same from them.
func FuzzAgreesWithInfluxDB(f *testing.F) {
	f.Add(uint64(1))
	f.Fuzz(agreesWithInfluxDB)
}

func agreesWithInfluxDB(t *testing.T, seed uint64) {
	r, good := rand.New(rand.NewPCG(seed, 2)), 0
	const lines = 4000
	for range lines {
		line := generated(r)
		b := decoded(t, line, time.Nanosecond)
		want, err := theirs(line)
		if len(b.Rows) != 1 && err != nil {
			continue
		}
		switch row := &b.Rows[0]; {
		case (row.Reason == "") != (err == nil):
			t.Fatalf("%q: our verdict is %q, and InfluxDB's %v", line, row.Reason, err)
		case err == nil:
			good++
			if got := ours(t, b, row); got.table != want.table || !maps.Equal(got.values, want.values) {
				t.Fatalf("%q\n got %v\nwant %v", line, got, want)
			}
		}
	}
	if good < lines/2 || good > lines*9/10 {
		t.Errorf("%d of %d lines are good: one side is hardly tested", good, lines)
	}
}

// FuzzDecode: any body gives a sound batch, and each row reads the same by itself.
func FuzzDecode(f *testing.F) {
	for _, e := range examples {
		f.Add(e.body)
	}
	f.Fuzz(func(t *testing.T, body string) {
		b := decoded(t, body, time.Nanosecond)
		for i, row := range recordtest.Rows(t, b) {
			r := &b.Rows[i]
			if r.Reason != "" {
				continue
			}
			ours(t, b, r)
			alone := recordtest.Rows(t, decoded(t, string(b.Bytes(r.Source)), time.Nanosecond))
			if len(alone) != 1 || alone[0] != row {
				t.Errorf("row %q is %q by itself", row, alone)
			}
		}
	})
}
