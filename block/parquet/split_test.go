package parquet

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/internal/fulltext"
	"dorisgo/test/effort"
	"dorisgo/value"
)

var timedColumns = append(slices.Clone(documentColumns), value.Column{UniqueID: 2, Name: "t", Type: value.Type{Kind: value.DateTime, Scale: 6}})

const someTime = 1767263760_028836 // 2026-01-01 10:36:00.028836

func splitFile(t *testing.T, b *block.Block) []byte {
	return file(t, timedColumns, 16<<20, func(w *Writer) error {
		w.SplitDocuments()
		return w.Write(b)
	})
}

// TestShapes pins the format, in which ^ stands for the byte 1.
func TestShapes(t *testing.T) {
	for doc, want := range map[string]string{
		`{"a":1,"a b":"x","o":{"p":[{"q":1}],"z":null}}`:                         `{"a":^?,"a b":^?,"o":{"p":^?,"z":null}}`,
		`{"a":"2026-01-01T10:36:00.028836Z","o":{"b":"2026-01-01T10:36:00Z"}}`:   `{"a":"^6Z","o":{"b":"^0Z"}}`,
		`{"a":"2026-01-01T10:36:00.028+00:00","b":"2026-01-01T10:36:00.1"}`:      `{"a":"^3+00:00","b":"^0.1"}`,
		`{"2026-01-01T10:36:00":"2026-01-01T10:36:00.028836789Z","b":"2026-01"}`: `{"2026-01-01T10:36:00":"^6789Z","b":^?}`,
		`"text"`: `"text"`,
		// These are not canonical.
		`{"b":1,"a":2}`:   `{"b":1,"a":2}`,
		`{"a":1,"a":2}`:   `{"a":^?,"a":2}`,
		`{"a":"^?","b":1`: `{"a":"^^?","b":1`,
	} {
		b := block.New(value.Types(timedColumns))
		b.Col(0).AppendInt64(0)
		b.Col(1).AppendBytes([]byte(strings.ReplaceAll(doc, "^", "\x01")))
		b.Col(2).AppendInt64(someTime)
		b.EndRow()
		data := splitFile(t, b)
		shapes, err := readAll(data, []value.Column{shapeColumn(1, 2)})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.ReplaceAll(string(shapes.Col(0).Raw(0)), "\x01", "^"); got != want {
			t.Errorf("%s has the shape %s, want %s", doc, got, want)
		}
		if got, err := readAll(data, timedColumns); err != nil || blocktest.Diff(got, b) != "" {
			t.Errorf("%s is not read back: %v", doc, err)
		}
	}
}

// timedDocuments has rows whose documents may repeat their times.
func timedDocuments(t *testing.T, r *rand.Rand, first int) *block.Block {
	b, next := block.New(value.Types(timedColumns)), blocktest.Documents(r)
	var text []byte
	for i := range r.IntN(200) {
		micros := someTime + int64(i/2)*400_000
		if r.IntN(4) > 0 || text == nil {
			stamp := append(appendTime([]byte(`"`), micros, uint8(r.IntN(7))), 'Z', '"')
			text = bytes.ReplaceAll(next(), []byte(`"x"`), stamp)
		}
		b.Col(0).AppendInt64(int64(first + i))
		if err := b.Col(1).AppendText(text, &block.ConvertOptions{}); err != nil {
			t.Fatal(err)
		}
		if r.IntN(9) == 0 {
			b.Col(2).AppendNull()
		} else {
			b.Col(2).AppendInt64(micros)
		}
		b.EndRow()
	}
	return b
}

// TestSplitDocumentsStayTheSame merges files that are split or whole into either kind, with or without their time.
func TestSplitDocumentsStayTheSame(t *testing.T) {
	for seed := range effort.Pick[uint64](4, 16, 60) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			write := func(cols []value.Column, rows func(*Writer) error) []byte {
				return file(t, cols, 1<<(11+seed%4), func(w *Writer) error {
					if r.IntN(4) > 0 {
						w.SplitDocuments()
					}
					return rows(w)
				})
			}
			cols, inputs := timedColumns[:min(2+r.IntN(3), 3)], make([]Input, 1+r.IntN(3))
			keep := func(b *block.Block, _ int) (*block.Block, error) { return b.Project(timedColumns, cols) }
			want := block.New(value.Types(cols))
			for i := range inputs {
				b := timedDocuments(t, r, 1000*i)
				inputs[i].Reader = open(t, write(timedColumns, func(w *Writer) error { return w.Write(b) }), timedColumns)
				if len(cols) < len(timedColumns) || r.IntN(2) == 0 {
					inputs[i].Keep = keep
				}
				kept, _ := keep(b, 0) // it converts nothing
				want.AppendBlock(kept)
			}
			merged := write(cols, func(w *Writer) error { return w.Merge(t.Context(), inputs) })
			got, err := readAll(merged, cols)
			if err != nil {
				t.Fatal(err)
			}
			if diff := blocktest.Diff(got, want); diff != "" {
				t.Error(diff)
			}
			checkedPaths(t, merged)
		})
	}
}

// TestWriteWhole expects the very file that a Writer would have made without splitting, if that has the same paths.
func TestWriteWhole(t *testing.T) {
	b := block.New(value.Types(timedColumns))
	for i := range int64(500) {
		b.Col(0).AppendInt64(i)
		b.Col(1).AppendBytes(fmt.Appendf(nil, `{"a":%d,"o":{"b":"word%d"}}`, i, i%7))
		b.Col(2).AppendInt64(someTime + i)
		b.EndRow()
	}
	for _, fields := range [][]fulltext.Field{nil, {{Column: 1, Analyzer: fulltext.Default}}} {
		written := func(split func(*Writer)) []byte {
			return file(t, timedColumns, 4<<10, func(w *Writer) error {
				split(w)
				w.FilterWords(fields)
				return w.Write(b)
			})
		}
		var got bytes.Buffer
		r := open(t, written((*Writer).SplitDocuments), timedColumns)
		if err := r.WriteWhole(t.Context(), &got); err != nil || !r.IsSplit() || len(r.Groups()) < 2 {
			t.Fatalf("a file of %d row groups: %v", len(r.Groups()), err)
		}
		if want := written(func(*Writer) {}); !bytes.Equal(got.Bytes(), want) {
			t.Errorf("with %d fields, the files differ: they have %d and %d bytes", len(fields), got.Len(), len(want))
		}
	}
}

func TestShapesAreNotCopiedBesideChangedTimes(t *testing.T) {
	cols := slices.Clone(timedColumns)
	cols[2].Type.Scale = 0
	rows := func(cols []value.Column, micros int64) *block.Block {
		b := block.New(value.Types(cols))
		for i := range 2000 {
			b.Col(0).AppendInt64(int64(i))
			b.Col(1).AppendBytes([]byte(`{"at":"2026-01-01T10:36:00.028836Z"}`))
			b.Col(2).AppendInt64(micros)
			b.EndRow()
		}
		return b
	}
	want := rows(cols, someTime-someTime%1_000_000)
	in := Input{Reader: open(t, splitFile(t, rows(timedColumns, someTime)), timedColumns)}
	in.Keep = func(*block.Block, int) (*block.Block, error) { return want, nil }
	got, err := readAll(file(t, cols, 128<<10, func(w *Writer) error {
		w.SplitDocuments()
		return w.Merge(t.Context(), []Input{in})
	}), cols)
	if err != nil {
		t.Fatal(err)
	}
	if diff := blocktest.Diff(got, want); diff != "" {
		t.Error(diff)
	}
}

func TestTimeSpeller(t *testing.T) {
	var s timeSpeller
	for i := range 100 {
		s.micros = int64(i-50) * 3_123_457
		if got, want := s.spell(uint8(i%7)), appendTime(nil, s.micros, uint8(i%7)); string(got) != string(want) {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// TestJoinOfTimes compares Join with appendFilled, for each pair of shapes.
func TestJoinOfTimes(t *testing.T) {
	shapes := []string{"\"\x016Z\"", "\"\x010\"", "\"\x013+02:00\"", "\"\x01\x01\"", "\"\x010\x01\x01\"", "{\"a\":\"\x016\"}", "7"}
	p := PartsOf([]string{shapeColumn(1, 0).Name}, &value.Column{UniqueID: 1, Type: value.Type{Kind: value.Variant}})
	for _, first := range shapes {
		for _, other := range shapes {
			b, got := block.New(value.Types(p.Columns)), block.New(value.Types(p.Columns)).Col(0)
			var want []byte
			for row, shape := range []string{first, first, other, first} {
				time := timeSpeller{micros: int64(row) * 41_234_567}
				b.Col(0).AppendBytes([]byte(shape))
				b.Col(1).AppendInt64(time.micros)
				b.EndRows(1)
				want, _ = appendFilled(want, []byte(shape), &time, nil)
			}
			if err := p.Join(got, b); err != nil || got.Len() != b.Rows() || string(got.Data()) != string(want) {
				t.Errorf("%q, %v, want %q", got.Data(), err, want)
			}
		}
	}
}
