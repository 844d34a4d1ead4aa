package duck

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"

	"dorisgo/doriserr"
)

// Numbers of parquet.thrift.
const (
	codecNone, codecSnappy, codecGzip, codecLZ4, codecZstd, codecLZ4Raw = 0, 1, 2, 5, 6, 7

	encodingPlain, encodingRLE, encodingSplit = 0, 3, 9
)

// packer is a codec, with what it makes of a page.
type packer struct {
	codec int
	pack  func([]byte) []byte
}

// lz4Block holds up to 269 bytes as literals.
func lz4Block(p []byte) []byte {
	if len(p) < 15 {
		return append([]byte{byte(len(p)) << 4}, p...)
	}
	return append([]byte{0xF0, byte(len(p) - 15)}, p...)
}

func hadoopFrame(p []byte) []byte {
	packed := lz4Block(p)
	return append([]byte{0, 0, 0, byte(len(p)), 0, 0, 0, byte(len(packed))}, packed...)
}

var packers = map[string]packer{
	"none":                  {codecNone, slices.Clone[[]byte]},
	"snappy":                {codecSnappy, func(p []byte) []byte { return s2.EncodeSnappy(nil, p) }},
	"LZ4_RAW":               {codecLZ4Raw, lz4Block},
	"LZ4 without a frame":   {codecLZ4, lz4Block},
	"LZ4 in Hadoop's frame": {codecLZ4, hadoopFrame},
	"LZ4 in two frames":     {codecLZ4, func(p []byte) []byte { return append(hadoopFrame(p[:3]), hadoopFrame(p[3:])...) }},
	"zstd": {codecZstd, func(p []byte) []byte {
		w, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest))
		return w.EncodeAll(p, nil)
	}},
	"gzip": {codecGzip, func(p []byte) []byte {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		w.Write(p)
		w.Close()
		return b.Bytes()
	}},
}

// pagesFile has a plain column id and a column x, whose values are in BYTE_STREAM_SPLIT. Each has a page of
// version 1 and one of version 2, with three rows each: the first value, NULL and the second value.
func pagesFile(x thrift, first, second string, with packer) []byte {
	var split []byte
	for i := range len(first) {
		split = append(split, first[i], second[i])
	}
	const levels = "\x03\x05"
	file, chunks := []byte("PAR1"), []any{}
	add := func(e thrift, encoding int, values []byte) {
		at := int64(len(file))
		whole := append([]byte(le32(2)+levels), values...)
		stored := with.pack(whole)
		_, head := thriftValue(thrift{1: 0, 2: len(whole), 3: len(stored), 5: thrift{1: 3, 2: encoding, 3: encodingRLE, 4: encodingRLE}})
		file = slices.Concat(file, head, stored)
		stored = append([]byte(levels), with.pack(values)...)
		_, head = thriftValue(thrift{1: 3, 2: len(levels) + len(values), 3: len(stored), 8: thrift{1: 3, 2: 1, 3: 3, 4: encoding, 5: len(levels), 6: 0}})
		file = slices.Concat(file, head, stored)
		size := int64(len(file)) - at
		chunks = append(chunks, thrift{2: at, 3: thrift{1: e[1], 2: []any{encoding}, 3: []any{e[4]}, 4: with.codec, 5: int64(6), 6: size + 100, 7: size, 9: at}})
	}
	id := thrift{1: pqInt32, 3: 1, 4: "id"}
	x[3], x[4] = 1, "x"
	add(id, encodingPlain, []byte(le32(1)+le32(3)))
	add(x, encodingSplit, split)
	_, footer := thriftValue(thrift{1: 1, 2: []any{thrift{4: "root", 5: 2}, id, x}, 3: int64(6), 4: []any{thrift{1: chunks, 2: int64(len(file)), 3: int64(6)}}})
	return slices.Concat(file, footer, []byte(le32(int64(len(footer)))+"PAR1"))
}

// TestForeignPages reads the codecs, and the types that BYTE_STREAM_SPLIT takes.
func TestForeignPages(t *testing.T) {
	d, dir := open(t)
	read := func(file []byte) (string, error) {
		path := filepath.Join(dir, "f")
		if err := os.WriteFile(path, file, 0o600); err != nil {
			t.Fatal(err)
		}
		f, err := d.OpenForeign(t.Context(), path, "the body")
		if err != nil {
			t.Fatal(err)
		}
		rows, err := readForeign(t, f, 0, 1)
		if left, _ := os.ReadDir(dir); len(left) != 1 {
			t.Errorf("the directory has %v", left)
		}
		return strings.Join(rows, ", "), err
	}
	decimal := thrift{1: pqFixed, 2: 3, 6: 5, 7: 2, 8: 6}
	for _, tt := range []struct {
		x                   thrift
		first, second, a, b string
		codecs              []string
	}{
		{thrift{1: pqInt32}, le32(-2), le32(70000), "-2", "70000", []string{"LZ4 without a frame", "LZ4 in Hadoop's frame", "LZ4 in two frames"}},
		{thrift{1: pqInt64}, le64(-2), le64(1 << 40), "-2", "1099511627776", []string{"none"}},
		{decimal, "\xff\xff\xfe", "\x01\x00\x00", "-0.02", "655.36", []string{"none", "snappy", "gzip", "zstd", "LZ4_RAW"}},
		{thrift{1: pqFixed, 2: 2, 10: thrift{15: thrift{}}}, "\x00\xbe", "\x00\x40", "-1.5", "2", []string{"none"}},
		{thrift{1: pqFixed, 2: 2}, "ab", "\xff\x00", "ab", "0xFF00", []string{"none"}},
	} {
		page := fmt.Sprintf("1 | %s, NULL | NULL, 3 | %s", tt.a, tt.b)
		for _, name := range tt.codecs {
			if got, err := read(pagesFile(tt.x, tt.first, tt.second, packers[name])); err != nil || got != page+", "+page {
				t.Errorf("%v with %s: %s, %v", tt.x, name, got, err)
			}
		}
	}
	for name, file := range map[string][]byte{
		"values of another width": pagesFile(decimal, "ab", "cd", packers["none"]),
		"another codec":           pagesFile(decimal, "abc", "def", packer{codecZstd, lz4Block}),
		"an unsupported codec":    pagesFile(decimal, "abc", "def", packers["LZ4 without a frame"]),
	} {
		if got, err := read(file); !doriserr.Is(err, doriserr.DataQuality) || !strings.Contains(err.Error(), "BYTE_STREAM_SPLIT") {
			t.Errorf("%s: %s, %v", name, got, err)
		}
	}
}
