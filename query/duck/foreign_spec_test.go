package duck

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"dorisgo/doriserr"
)

// The files of this test are written byte by byte after parquet.thrift, since the engine writes
// only the annotations that it likes.

// thrift is a struct in the compact protocol, by field id.
type thrift map[int]any

func thriftValue(v any) (kind byte, b []byte) {
	switch v := v.(type) {
	case bool:
		return map[bool]byte{true: 1, false: 2}[v], nil
	case int8:
		return 3, []byte{byte(v)}
	case int:
		return 5, binary.AppendVarint(nil, int64(v))
	case int64:
		return 6, binary.AppendVarint(nil, v)
	case string:
		return 8, append(binary.AppendUvarint(nil, uint64(len(v))), v...)
	case []any:
		for _, item := range v {
			k, bytes := thriftValue(item)
			kind, b = k, append(b, bytes...)
		}
		return 9, append([]byte{byte(len(v))<<4 | kind}, b...)
	}
	for id := range 20 {
		if field, ok := v.(thrift)[id]; ok {
			kind, bytes := thriftValue(field)
			b = append(binary.AppendVarint(append(b, kind), int64(id)), bytes...)
		}
	}
	return 12, append(b, 0)
}

// Physical types.
const (
	pqBoolean = iota
	pqInt32
	pqInt64
	pqInt96
	pqFloat
	pqDouble
	pqBytes
	pqFixed
)

// leaf is a required value: its physical type, its converted type or -1, its logical type or
// nil, and its plain encoding.
type leaf struct {
	physical, converted int
	logical             thrift
	value               string
}

func le32(n int64) string { return string(binary.LittleEndian.AppendUint32(nil, uint32(n))) }
func le64(n int64) string { return string(binary.LittleEndian.AppendUint64(nil, uint64(n))) }

// specFile has one row: id, which is 7, and x, which is the leaf, or a list, struct or map with it.
func specFile(l leaf, shape string) []byte {
	file, schema, chunks := []byte("PAR1"), []any{thrift{4: "root", 5: 2}}, []any{}
	add := func(l leaf, path ...any) {
		e, page := thrift{1: l.physical, 3: 0, 4: path[len(path)-1]}, l.value
		if l.converted >= 0 {
			e[6] = l.converted
		}
		if d, ok := l.logical[5].(thrift); ok {
			e[7], e[8] = d[1], d[2]
		}
		if l.logical != nil && l.logical[0] == nil { // 0 asks for a decimal of older writers
			e[10] = l.logical
		}
		switch l.physical {
		case pqFixed:
			e[2] = len(page)
		case pqBytes:
			page = le32(int64(len(page))) + page
		}
		if len(path) == 3 { // below a repeated group: the repetition level 0, the definition level 1
			page = le32(2) + "\x02\x00" + le32(2) + "\x02\x01" + page
		}
		_, head := thriftValue(thrift{1: 0, 2: len(page), 3: len(page), 5: thrift{1: 1, 2: 0, 3: 3, 4: 3}})
		at, n := int64(len(file)), int64(len(head)+len(page))
		file, schema = append(append(file, head...), page...), append(schema, e)
		chunks = append(chunks, thrift{2: at, 3: thrift{1: l.physical, 2: []any{0}, 3: path, 4: 0, 5: int64(1), 6: n, 7: n, 9: at}})
	}
	add(leaf{pqInt32, -1, nil, le32(7)}, "id")
	switch shape {
	case "":
		add(l, "x")
	case "list":
		schema = append(schema, thrift{3: 0, 4: "x", 5: 1, 6: 3}, thrift{3: 2, 4: "list", 5: 1})
		add(l, "x", "list", "element")
	case "struct":
		schema = append(schema, thrift{3: 0, 4: "x", 5: 2})
		add(leaf{pqInt64, -1, timeType(8, false, 1), le64(0)}, "x", `TIMESTAMP, "local"`)
		add(l, "x", "TIMESTAMP_NS")
	case "map":
		schema = append(schema, thrift{3: 0, 4: "x", 5: 1, 6: 1}, thrift{3: 2, 4: "key_value", 5: 2})
		add(leaf{pqBytes, 0, nil, "k"}, "x", "key_value", "key")
		add(l, "x", "key_value", "value")
	}
	_, footer := thriftValue(thrift{1: 1, 2: schema, 3: int64(1), 4: []any{thrift{1: chunks, 2: int64(len(file)), 3: int64(1)}}})
	return slices.Concat(file, footer, []byte(le32(int64(len(footer)))+"PAR1"))
}

// timeType is TIME (7) or TIMESTAMP (8) in milliseconds (1), microseconds (2) or nanoseconds (3).
func timeType(id int, utc bool, unit int) thrift {
	return thrift{id: thrift{1: utc, 2: thrift{unit: thrift{}}}}
}

func decimalLeaf(physical, size, precision, scale int, digits string) leaf {
	n, _ := new(big.Int).SetString(digits, 10)
	b := n.Mod(n, new(big.Int).Lsh(big.NewInt(1), uint(8*size))).FillBytes(make([]byte, size))
	if physical < pqBytes {
		slices.Reverse(b)
	}
	return leaf{physical, 5, thrift{5: thrift{1: scale, 2: precision}}, string(b)}
}

// TestForeignSpecification walks through the types of Parquet's specification, each as a column
// and as a member.
func TestForeignSpecification(t *testing.T) {
	const ms, refused = 1709993100123, "refused: "
	integer := func(bits int8, signed bool) thrift { return thrift{10: thrift{1: bits, 2: signed}} }
	plain := func(id int) thrift { return thrift{id: thrift{}} }
	old := func(l leaf) leaf { l.logical[0] = true; return l }
	onlyNew := func(l leaf) leaf { l.converted = -1; return l }
	d, dir := open(t)
	dir = filepath.Join(dir, "x=1", "id=2") // no partitions of Hive
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name string
		leaf leaf
		// member is the JSON of a member, unless that is want.
		want, member string
	}{
		{"BOOLEAN", leaf{pqBoolean, -1, nil, "\x01"}, "1", "true"},
		{"INT32", leaf{pqInt32, -1, nil, le32(math.MinInt32)}, "-2147483648", ""},
		{"INT64", leaf{pqInt64, -1, nil, le64(math.MinInt64)}, "-9223372036854775808", ""},
		{"FLOAT", leaf{pqFloat, -1, nil, le32(int64(math.Float32bits(1.5)))}, "1.5", ""},
		{"DOUBLE", leaf{pqDouble, -1, nil, le64(int64(math.Float64bits(0.1)))}, "0.1", ""},
		{"BYTE_ARRAY", leaf{pqBytes, -1, nil, "é"}, "é", `"é"`},
		{"FIXED_LEN_BYTE_ARRAY", leaf{pqFixed, -1, nil, "é"}, "é", `"é"`},
		{"UTF8", leaf{pqBytes, 0, nil, "é"}, "é", `"é"`},
		{"STRING", leaf{pqBytes, -1, plain(1), "é"}, "é", `"é"`},
		{"old ENUM", leaf{pqBytes, 4, nil, "é"}, "é", `"é"`},
		{"ENUM", leaf{pqBytes, -1, plain(4), "é"}, "é", `"é"`},
		{"old JSON", leaf{pqBytes, 19, nil, `{"a":1}`}, `{"a":1}`, ""},
		{"JSON", leaf{pqBytes, 19, plain(12), `{"a":1}`}, `{"a":1}`, ""},
		{"BSON", leaf{pqBytes, -1, plain(13), "\x05\x00\x00\x00\x00"}, refused + "BSON", ""},
		{"UUID", leaf{pqFixed, -1, plain(14), "\xf0123456789abcdef"}, "f0313233-3435-3637-3839-616263646566", `"f0313233-3435-3637-3839-616263646566"`},
		{"FLOAT16", leaf{pqFixed, -1, plain(15), "\x00\xbe"}, "-1.5", ""},
		{"GEOMETRY", leaf{pqBytes, -1, plain(17), "\x01" + le32(1) + le64(0) + le64(0)}, "POINT (0 0)", `"POINT (0 0)"`},
		{"GEOGRAPHY", leaf{pqBytes, -1, plain(18), "\x01" + le32(1) + le64(0) + le64(0)}, "POINT (0 0)", `"POINT (0 0)"`},
		{"INT_8", leaf{pqInt32, 15, nil, le32(-128)}, "-128", ""},
		{"INT_16", leaf{pqInt32, 16, nil, le32(-32768)}, "-32768", ""},
		{"INT_32", leaf{pqInt32, 17, nil, le32(-1)}, "-1", ""},
		{"INT_64", leaf{pqInt64, 18, nil, le64(-1)}, "-1", ""},
		{"UINT_8", leaf{pqInt32, 11, nil, le32(255)}, "255", ""},
		{"UINT_16", leaf{pqInt32, 12, nil, le32(65535)}, "65535", ""},
		{"UINT_32", leaf{pqInt32, 13, integer(32, false), le32(-1)}, "4294967295", ""},
		{"UINT_64", leaf{pqInt64, 14, nil, le64(-1)}, "18446744073709551615", ""},
		{"INT(8)", leaf{pqInt32, -1, integer(8, true), le32(-128)}, "-128", ""},
		{"unsigned INT(16)", leaf{pqInt32, -1, integer(16, false), le32(65535)}, "65535", ""},
		{"unsigned INT(32)", leaf{pqInt32, -1, integer(32, false), le32(-1)}, refused + "unsigned", ""},
		{"unsigned INT(64)", leaf{pqInt64, -1, integer(64, false), le64(-1)}, refused + "unsigned", ""},
		{"DECIMAL in INT32", decimalLeaf(pqInt32, 4, 9, 2, "-1999"), "-19.99", ""},
		{"DECIMAL in INT64", old(decimalLeaf(pqInt64, 8, 18, 2, "999999999999999999")), "9999999999999999.99", ""},
		{"short DECIMAL in INT64", decimalLeaf(pqInt64, 8, 4, 2, "-1999"), "-19.99", ""},
		{"DECIMAL in BYTE_ARRAY", decimalLeaf(pqBytes, 2, 38, 2, "-1999"), "-19.99", ""},
		{"DECIMAL with padding", decimalLeaf(pqFixed, 32, 38, 2, "-1234567890123456789012"), "-12345678901234567890.12", ""},
		{"DECIMAL without a converted type", onlyNew(decimalLeaf(pqInt32, 4, 9, 2, "1999")), refused + "converted type", ""},
		{"DECIMAL(40,2)", old(decimalLeaf(pqFixed, 17, 40, 2, "1999")), refused + "DECIMAL(40,2)", ""},
		{"DECIMAL(39,2)", onlyNew(decimalLeaf(pqFixed, 17, 39, 2, "1999")), refused + "DECIMAL(39,2)", ""},
		{"DECIMAL(76,38)", decimalLeaf(pqBytes, 32, 76, 38, "-725"), refused + "DECIMAL(76,38)", ""},
		{"DATE", leaf{pqInt32, 6, plain(6), le32(-1)}, "1969-12-31", `"1969-12-31"`},
		{"DATE without a converted type", leaf{pqInt32, -1, plain(6), le32(-1)}, refused + "DATE", ""},
		{"TIME_MILLIS", leaf{pqInt32, 7, nil, le32(3723004)}, "01:02:03.004", `"01:02:03.004"`},
		{"TIME_MICROS", leaf{pqInt64, 8, nil, le64(3723000004)}, "01:02:03.000004", `"01:02:03.000004"`},
		{"TIME(ms)", leaf{pqInt32, -1, timeType(7, false, 1), le32(3723004)}, "01:02:03.004", `"01:02:03.004"`},
		{"TIME(ns)", leaf{pqInt64, -1, timeType(7, false, 3), le64(3723000000004)}, "01:02:03.000000004", `"01:02:03.000000004"`},
		{"TIME(ms, UTC)", leaf{pqInt32, 7, timeType(7, true, 1), le32(3723004)}, "01:02:03.004+00", `"01:02:03.004+00"`},
		{"TIME(us, UTC)", leaf{pqInt64, 8, timeType(7, true, 2), le64(3723000004)}, "01:02:03.000004+00", `"01:02:03.000004+00"`},
		{"TIME(ns, UTC)", leaf{pqInt64, -1, timeType(7, true, 3), le64(3723000004000)}, "01:02:03.000004+00", `"01:02:03.000004+00"`},
		{"TIMESTAMP_MILLIS", leaf{pqInt64, 9, nil, le64(ms)}, "2024-03-09 14:05:00.123000Z", `"2024-03-09 14:05:00.123+00"`},
		{"TIMESTAMP_MICROS", leaf{pqInt64, 10, nil, le64(ms * 1000)}, "2024-03-09 14:05:00.123000Z", `"2024-03-09 14:05:00.123+00"`},
		{"INT96", leaf{pqInt96, -1, nil, le64(1e9) + le32(2440588)}, "1970-01-01 00:00:01.000000Z", `"1970-01-01 00:00:01+00"`},
		{"late INT96", leaf{pqInt96, -1, nil, le64(0) + le32(5373484)}, "9999-12-31 00:00:00.000000Z", `"9999-12-31 00:00:00+00"`},
		{"TIMESTAMP(ms)", leaf{pqInt64, 9, timeType(8, false, 1), le64(ms)}, "2024-03-09 14:05:00.123000", `"2024-03-09 14:05:00.123"`},
		{"TIMESTAMP(ms, UTC)", leaf{pqInt64, -1, timeType(8, true, 1), le64(-1)}, "1969-12-31 23:59:59.999000Z", `"1969-12-31 23:59:59.999+00"`},
		{"TIMESTAMP(ns, UTC)", leaf{pqInt64, -1, timeType(8, true, 3), le64(ms*1e6 + 999)}, "2024-03-09 14:05:00.123000Z", `"2024-03-09 14:05:00.123000999+00"`},
		{"TIMESTAMP(ns)", leaf{pqInt64, -1, timeType(8, false, 3), le64(ms*1e6 + 999)}, "2024-03-09 14:05:00.123000", `"2024-03-09 14:05:00.123000999"`},
		{"INTERVAL", leaf{pqFixed, 21, nil, le32(14) + le32(2) + le32(3004)}, "1 year 2 months 2 days 00:00:03.004", `"1 year 2 months 2 days 00:00:03.004"`},
	} {
		for shape, frame := range map[string]string{"": "", "list": "[%]", "map": `{"k":%}`, "struct": `{"TIMESTAMP, \"local\"":"1970-01-01 00:00:00","TIMESTAMP_NS":%}`} {
			// All containers read their members alike; they differ for what is refused or retyped.
			isRefused := strings.HasPrefix(tt.want, refused)
			if shape != "" && shape != "list" && !isRefused && !strings.HasSuffix(tt.want, "Z") {
				continue
			}
			path, want := filepath.Join(dir, "f"), tt.want
			if err := os.WriteFile(path, specFile(tt.leaf, shape), 0o600); err != nil {
				t.Fatal(err)
			}
			var got []string
			f, err := d.OpenForeign(t.Context(), path, "the body")
			if err == nil && isRefused {
				if id, err := readForeign(t, f, 0); !slices.Equal(id, []string{"7"}) {
					t.Errorf("%s %s: the other column is %q, %v", shape, tt.name, id, err)
				}
			}
			if err == nil {
				got, err = readForeign(t, f, 1)
			}
			if what, ok := strings.CutPrefix(want, refused); ok {
				if !doriserr.Is(err, doriserr.DataQuality) || !strings.Contains(err.Error(), "column x") || !strings.Contains(err.Error(), what) {
					t.Errorf("%s %s: %q, %v, want a refusal", shape, tt.name, got, err)
				}
				continue
			}
			if shape != "" {
				want = strings.Replace(frame, "%", cmp.Or(tt.member, want), 1)
			}
			if err != nil || !slices.Equal(got, []string{want}) {
				t.Errorf("%s %s: %q, %v, want %q", shape, tt.name, got, err, want)
			}
		}
	}
}

// TestForeignErrorsNameColumn: what the engine itself refuses, it refuses without a name.
func TestForeignErrorsNameColumn(t *testing.T) {
	d, dir := open(t)
	path := filepath.Join(dir, "f")
	for want, l := range map[string]leaf{
		"BSON":           {pqBytes, 20, thrift{13: thrift{}}, "\x05\x00\x00\x00\x00"},
		"converted type": {pqInt64, 6, nil, le64(1)},
		"UTF8":           {pqBytes, 0, nil, "\xff"},
		"Parquet":        {pqInt64, -1, nil, "cut"},
	} {
		for _, shape := range []string{"", "list", "struct", "map"} {
			if err := os.WriteFile(path, specFile(l, shape), 0o600); err != nil {
				t.Fatal(err)
			}
			f, err := d.OpenForeign(t.Context(), path, "the body")
			if err == nil {
				_, err = readForeign(t, f, 0, 1)
			}
			if !doriserr.Is(err, doriserr.DataQuality) || !strings.Contains(err.Error(), "column x") || !strings.Contains(err.Error(), want) {
				t.Errorf("%s %s: %v", shape, want, err)
			}
		}
	}
}

// TestDamagedFooterBlamesNoColumn cuts a footer at each byte before the refused type.
func TestDamagedFooterBlamesNoColumn(t *testing.T) {
	file := specFile(leaf{pqBytes, 20, nil, ""}, "")
	footer := file[len(file)-8-int(binary.LittleEndian.Uint32(file[len(file)-8:])):]
	for n := range bytes.IndexByte(footer, 'x') + 4 {
		if column, _ := refusedColumn(&compactReader{r: bufio.NewReader(bytes.NewReader(footer[:n]))}); column != "" {
			t.Errorf("%d bytes: column %q", n, column)
		}
	}
}
