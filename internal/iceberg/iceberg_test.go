package iceberg

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/twmb/avro/ocf"

	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/value"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// plain is a value as Parquet's statistics have it.
func plain(v any) []byte {
	if s, ok := v.(string); ok {
		return append([]byte{}, s...)
	}
	b, _ := binary.Append(nil, binary.LittleEndian, v)
	return b
}

func stats(id int32, nulls int64, lower, upper any) *bepb.ColumnStats {
	return &bepb.ColumnStats{UniqueId: id, Nulls: &nulls, Nans: new(int64), Bytes: 40, Lower: plain(lower), Upper: plain(upper)}
}

func url(name string) string { return "s3://dorisgo/7/be1/" + name }

// sample is a schema, and files of ten rows: one with bounds, one that has only NULLs and deletes,
// and one of which nothing is known.
func sample() (*Schema, []DataFile) {
	s := SchemaOf(&meta.Table{Keys: meta.UniqueKeys, SchemaVersion: 3, NextColumnID: 12, Columns: []meta.Column{
		{UniqueID: 1, Name: "k", Type: value.Type{Kind: value.TinyInt}, Comment: `the "key"`},
		{UniqueID: 9, Name: "s", Type: value.Type{Kind: value.String}},
		{UniqueID: 2, Name: "f", Type: value.Type{Kind: value.Float}},
		{UniqueID: 3, Name: "price", Type: value.Type{Kind: value.Decimal, Precision: 9, Scale: 2}},
		{UniqueID: 4, Name: "day", Type: value.Type{Kind: value.Date}},
		{UniqueID: 5, Name: "at", Type: value.Type{Kind: value.DateTime}},
		{UniqueID: 6, Name: "b", Type: value.Type{Kind: value.Boolean}},
		{UniqueID: 7, Name: meta.DeleteSignColumn, Type: value.Type{Kind: value.TinyInt}},
	}})
	empty := &bepb.PinnedFile{Name: "nulls", Rows: 10, Bytes: 200, Deletes: &bepb.PinnedDeletes{Name: "dead", Rows: 2, Bytes: 50}}
	for _, f := range s.Fields {
		empty.Columns = append(empty.Columns, &bepb.ColumnStats{UniqueId: f.ID, Nulls: &empty.Rows})
	}
	return s, []DataFile{
		NewDataFile(s, &bepb.PinnedFile{Name: "bounds", Rows: 10, Bytes: 900, SplitOffsets: []int64{4, 500}, Columns: []*bepb.ColumnStats{
			stats(1, 0, int32(-5), int32(5)), stats(9, 1, "", "bz"), stats(2, 0, float32(0), float32(0.1)), stats(3, 0, int32(-129), int32(128)),
			stats(4, 0, int32(-1), int32(1)), stats(5, 0, int64(-1), int64(1e6)), stats(6, 0, true, true), stats(7, 0, int32(0), int32(0)),
		}}, url),
		NewDataFile(s, empty, url),
		NewDataFile(s, &bepb.PinnedFile{Name: "unknown", Rows: 10, Bytes: 100}, url),
	}
}

func TestGolden(t *testing.T) {
	s, files := sample()
	snapshot := &Snapshot{ID: 77, Sequence: 5, TimestampMs: 2000, ManifestList: url("list.avro"), Schema: s}
	snapshot.Totals.Add(files)
	datadriven.RunTest(t, "testdata/golden.txt", func(t *testing.T, d *datadriven.TestData) string {
		var out strings.Builder
		switch d.Cmd {
		case "metadata":
			older := &Snapshot{ID: 99, Sequence: 4, TimestampMs: 1000, ManifestList: url("old.avro"), Schema: &Schema{ID: 2, Fields: s.Fields[:1]}}
			text, err := (&Table{UUID: "0f5a1c52-7d0e-5b1c-9a55-3e2f6d8b4c10", Location: "s3://dorisgo/7", Comment: "é", Snapshots: []*Snapshot{older, snapshot}}).Metadata()
			check(t, err)
			out.Write(text)
		case "manifests":
			for _, file := range avroFiles(t, snapshot, files) {
				out.WriteString(describeAvro(t, file))
			}
		case "tasks":
			filter, err := ParseFilter(s, []byte(d.Input), true)
			check(t, err)
			check(t, json.NewEncoder(&out).Encode(NewScanTasks(s, files, filter, map[int32]bool{s.Fields[3].ID: true})))
		case "filter":
			out.WriteString(matches(s, files, d.Input, !d.HasArg("any-case")))
		}
		return out.String()
	})
}

func matches(s *Schema, files []DataFile, text string, caseSensitive bool) string {
	filter, err := ParseFilter(s, []byte(text), caseSensitive)
	if err != nil {
		return err.Error()
	}
	var names []string
	for i := range files {
		if filter.MayMatch(&files[i]) {
			names = append(names, strings.TrimPrefix(files[i].Path, url("")))
		}
	}
	return fmt.Sprint(names)
}

// avroFiles are the manifests of files, then their list.
func avroFiles(t testing.TB, s *Snapshot, files []DataFile) (all [][]byte) {
	manifests, err := NewManifests(s.Schema, files)
	check(t, err)
	for i := range manifests {
		manifests[i].Path, all = url(fmt.Sprint(i, ".avro")), append(all, manifests[i].Data)
	}
	list, err := s.WriteList(manifests)
	check(t, err)
	return append(all, list)
}

// describeAvro leaves out the lengths of manifests, which depend on the compressor.
func describeAvro(t *testing.T, file []byte) string {
	r, err := ocf.NewReader(bytes.NewReader(file))
	check(t, err)
	defer r.Close()
	header := r.Metadata()
	delete(header, "avro.schema")
	text := fmt.Sprintf("%s\n", header)
	for {
		var record object
		if err = r.Decode(&record); err == io.EOF {
			return text
		}
		check(t, err)
		delete(record, "manifest_length")
		text += fmt.Sprintln(" ", record)
	}
}

func TestSameBytes(t *testing.T) {
	s, files := sample()
	snapshot := &Snapshot{ID: 1, Sequence: 1, Schema: s}
	first := avroFiles(t, snapshot, files)
	for range 5 {
		if !bytes.Equal(bytes.Join(avroFiles(t, snapshot, files), nil), bytes.Join(first, nil)) {
			t.Fatal("the same files gave other bytes")
		}
	}
	r, err := ocf.NewReader(bytes.NewReader(first[2]))
	check(t, err)
	defer r.Close()
	var listed manifestFile
	for _, manifest := range first[:2] {
		if check(t, r.Decode(&listed)); listed.Length != int64(len(manifest)) {
			t.Errorf("a manifest of %d bytes is listed with %d", len(manifest), listed.Length)
		}
	}
}

// A reader may have one manifest from an older list in its cache, and take another from a newer one.
// Some apply only deletes whose number is above that of the data.
func TestListsAgreeOnSequenceNumbers(t *testing.T) {
	s, files := sample()
	var found []string
	for _, sequence := range []int64{5, 9} {
		all := avroFiles(t, &Snapshot{ID: sequence, Sequence: sequence, Schema: s}, files)
		found = append(found, regexp.MustCompile(`sequence_number:\d+`).FindAllString(describeAvro(t, all[len(all)-1]), -1)...)
	}
	if got := strings.ReplaceAll(strings.Join(found, ""), "sequence_number:", ""); got != "1122"+"1122" {
		t.Errorf("the lists have %q", found)
	}
}

func TestBounds(t *testing.T) {
	text := func(s string) string { return hex.EncodeToString([]byte(s)) }
	wide := func(fill, last string) string { return strings.Repeat(fill, 16-len(last)) + last }
	long := strings.Repeat("a", maxTextBound-1)
	for _, tc := range []struct {
		kind         value.Kind
		lower, upper any
		want         string
	}{
		{value.Boolean, false, true, "00 01"},
		{value.SmallInt, int32(-2), int32(258), "feffffff 02010000"},
		{value.BigInt, int32(-2), int32(1), "feffffffffffffff 0100000000000000"},
		{value.Int, int64(1), int64(2), " "},
		{value.Time, int64(-1), int64(1), "ffffffffffffffff 0100000000000000"},
		{value.Date, int32(1), "odd", " "},
		{value.Float, float32(0), float32(math.Copysign(0, -1)), "00000080 00000000"},
		{value.Double, float32(1), math.Inf(1), "000000000000f03f 000000000000f07f"},
		{value.Double, 1.0, math.NaN(), " "},
		{value.Decimal, int32(-128), int32(128), "80 0080"},
		{value.Decimal, int64(-129), int64(0), "ff7f 00"},
		{value.Decimal, wide("\xff", "\xff"), wide("\x00", "\x7f\xff"), "ff 7fff"},
		{value.LargeInt, "-1", "9", "2d31 39"},
		{value.String, long + "bc", long + "bc", text(long+"b") + " " + text(long+"c")},
		{value.String, "a\xc3", "b\xc3", "61 63"},
		{value.String, "a", "a\U0010ffff\ud7ff\xff", "61 62"},
		{value.String, "a", "\U0010ffff\xff", " "},
	} {
		m := metricsOf(value.Type{Kind: tc.kind}, stats(1, 0, tc.lower, tc.upper))
		if got := fmt.Sprintf("%x %x", m.lower, m.upper); got != tc.want {
			t.Errorf("%v: got %s", tc, got)
		}
	}
	m := metricsOf(value.Type{Kind: value.Decimal, Precision: 19}, stats(1, 0, wide("\xff", "\xfe"), int64(5)))
	if string(m.lower) != wide("\xff", "\xfe") || string(m.upper) != wide("\x00", "\x05") {
		t.Errorf("a decimal of 19 digits has the bounds %x and %x", m.lower, m.upper)
	}
	for _, nans := range []*int64{nil, new(int64(1))} {
		c := stats(1, 0, 1.0, 2.0)
		c.Nans = nans
		if m := metricsOf(value.Type{Kind: value.Double}, c); m.lower != nil || m.upper != nil {
			t.Error("a column that may have NaN has bounds")
		}
	}
}

func TestFilterLimits(t *testing.T) {
	s, files := sample()
	chain := func(n int) string {
		return strings.Repeat(`{"type":"or","left":false,"right":`, n) + "false" + strings.Repeat("}", n)
	}
	for text, want := range map[string]string{
		chain(maxPredicates/2 - 1): "[]",
		chain(maxPredicates):       "[bounds nulls unknown]",
		chain(20000):               "exceeded max depth",
		chain(40000):               "the limit is 1048576",
	} {
		if got := matches(s, files, text, true); !strings.HasSuffix(got, want) {
			t.Errorf("a filter of %d bytes: got %s, want %s", len(text), got, want)
		}
	}
}
