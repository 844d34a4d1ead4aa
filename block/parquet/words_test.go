package parquet

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/internal/fulltext"
	"dorisgo/test/effort"
	"dorisgo/value"
)

var (
	logColumns = []value.Column{
		{UniqueID: 1, Name: "id", Type: value.Type{Kind: value.BigInt}, Key: true},
		{UniqueID: 2, Name: "msg", Type: value.Type{Kind: value.String}},
	}
	english   = fulltext.Analyzer{Parser: fulltext.English}
	logFields = []fulltext.Field{{Column: 2, Analyzer: english}}
)

// logFile has rows with the word w<id>, for ids in steps.
func logFile(t *testing.T, fields []fulltext.Field, from, to, step, groupBytes int) []byte {
	b := block.New(value.Types(logColumns))
	for id := from; id < to; id += step {
		b.Col(0).AppendInt64(int64(id))
		b.Col(1).AppendBytes(fmt.Appendf(nil, "%s W%d", []string{"Line of interest", "NullPointerException", "interest of line"}[id%3], id))
		b.EndRow()
	}
	return file(t, logColumns, groupBytes, func(w *Writer) error {
		w.FilterWords(fields)
		return w.Write(b)
	})
}

func hasWord(word string) *fulltext.Condition {
	q, _ := fulltext.NewQuery(english, fulltext.Any, word)
	return q.Condition(2)
}

// checkFilters wants each row to be found, and a word that no row has to be ruled out nearly everywhere.
func checkFilters(t *testing.T, data []byte) {
	t.Helper()
	r := open(t, data, logColumns)
	rows, err := readAll(data, logColumns)
	if err != nil {
		t.Fatal(err)
	}
	read := 0
	for i := range rows.Rows() {
		id := rows.Col(0).Int64(i)
		for _, skipped := range r.WordFilters().Excluded(r.file, hasWord(fmt.Sprint("w", id))) {
			if skipped.From <= int64(i) && int64(i) < skipped.To {
				t.Fatalf("row %d with id %d is skipped", i, id)
			}
		}
		read += rows.Rows()
		for _, skipped := range r.WordFilters().Excluded(r.file, hasWord(fmt.Sprint("x", id))) {
			read -= int(skipped.To - skipped.From)
		}
	}
	if share := float64(read) / float64(rows.Rows()) / float64(rows.Rows()); share > 0.004 {
		t.Errorf("a search for an absent word reads %.4f of the rows", share)
	}
}

func TestMergesWriteWordFilters(t *testing.T) {
	const groupBytes = 20_000
	keepAll := func(b *block.Block, _ int) (*block.Block, error) { return b, nil }
	dropFirst := func(b *block.Block, _ int) (*block.Block, error) { return b.Gather(b.SortPermutation(nil)[1:]), nil }
	other := []fulltext.Field{{Column: 2, Analyzer: fulltext.Analyzer{Parser: fulltext.None}}}
	var inputs []Input
	// Groups that are copied, with the filters, with others and with none.
	for _, keep := range []func(*block.Block, int) (*block.Block, error){nil, keepAll, dropFirst} {
		for _, fields := range [][]fulltext.Field{slices.Concat(other, logFields), other, nil} {
			from := 1000 * len(inputs)
			inputs = append(inputs, Input{Reader: open(t, logFile(t, fields, from, from+400, 1, groupBytes), logColumns), Keep: keep})
		}
	}
	// Groups that overlap.
	for i := range 4 {
		inputs = append(inputs, Input{Reader: open(t, logFile(t, logFields, 10_000+i, 12_000, 4, groupBytes), logColumns)})
	}
	merged := file(t, logColumns, groupBytes, func(w *Writer) error {
		w.FilterWords(logFields)
		return w.Merge(t.Context(), inputs)
	})
	checkFilters(t, merged)
	checkLists(t, merged)
}

// decided counts the rows that are known to have a phrase, and those that may have it.
func decided(t *testing.T, r *Reader, phrase string) (sure, possible int) {
	q, _ := fulltext.NewQuery(english, fulltext.Phrase, phrase)
	d, err := fulltext.NewDecider(q.Decided(2, fulltext.Outcome{}), []int32{2})
	if err != nil {
		t.Fatal(err)
	}
	for i, g := range r.Groups() {
		b := d.Bounds(r.WordFilters().Index(r.file, i), g.Rows)
		sure, possible = sure+b.Sure.Count(), possible+b.Possible.Count()
	}
	return sure, possible
}

// checkLists wants the rows with a frequent phrase to be known, and a part that no row has to be ruled out.
func checkLists(t *testing.T, data []byte) {
	t.Helper()
	r := open(t, data, logColumns)
	rows, err := readAll(data, logColumns)
	if err != nil || r.LacksFilters(logFields) {
		t.Fatalf("the file lacks filters, or: %v", err)
	}
	want := bytes.Count(rows.Col(1).Data(), []byte("of interest"))
	if sure, possible := decided(t, r, "line of interest"); sure != want || possible != want || want == 0 {
		t.Errorf("%d to %d rows have the phrase, want %d", sure, possible, want)
	}
	has, lacks := r.WordFilters().Excluded(r.file, logFields[0].Like("%NullPointer%")), r.WordFilters().Excluded(r.file, logFields[0].Like("%OutOfMemoryError%"))
	if has != nil || !slices.Equal(lacks, []RowRange{{0, int64(rows.Rows())}}) {
		t.Errorf("a part of a word rules out %v, and an absent one %v", has, lacks)
	}
}

func TestFiltersThatAreMadeAheadAreTheSame(t *testing.T) {
	fields := slices.Concat(logFields, []fulltext.Field{{Column: 2, Analyzer: fulltext.Analyzer{Parser: fulltext.None}}})
	want := logFile(t, fields, 0, 2*aheadRows, 1, 1<<20)
	rows, err := readAll(want, logColumns)
	if err != nil {
		t.Fatal(err)
	}
	got := file(t, logColumns, 1<<20, func(w *Writer) error {
		w.FilterWords(fields)
		return w.WriteRows(rows, rows.SortPermutation(nil))
	})
	if !bytes.Equal(got, want) {
		t.Errorf("the files differ: they have %d and %d bytes", len(got), len(want))
	}
}

func TestDamageSkipsNoRow(t *testing.T) {
	data := logFile(t, logFields, 0, 6, 1, 60)
	for at := 0; at < len(data); at += effort.Pick(25, 5, 1) {
		damaged := bytes.Clone(data)
		damaged[at] ^= data[at] & -data[at] // a filter is hurt by a bit that is lost
		r, err := Open(bytes.NewReader(damaged), int64(len(damaged)), nil)
		for id := int64(0); err == nil && id < 6; id++ {
			for _, skipped := range r.WordFilters().Excluded(r.file, hasWord(fmt.Sprint("w", id))) {
				if skipped.From <= id && id < skipped.To {
					t.Fatalf("with damage at byte %d, row %d is skipped", at, id)
				}
			}
		}
	}
}

func TestDamagedListsDecideNothing(t *testing.T) {
	data := logFile(t, logFields, 0, 30, 1, 1<<20)
	lists := open(t, data, logColumns).filters.places[2]
	for at := lists.at; at < lists.at+pageBytes; at++ {
		damaged := bytes.Clone(data)
		damaged[at] ^= 1
		if sure, possible := decided(t, open(t, damaged, logColumns), "of interest"); sure != 0 || possible != 30 {
			t.Fatalf("with damage at byte %d, %d to %d rows have the phrase", at, sure, possible)
		}
	}
}

func TestStoredWordFilters(t *testing.T) {
	for name, hasLists := range map[string]bool{"words1": false, "words2": true} {
		data, err := os.ReadFile("testdata/" + name + ".parquet")
		if err != nil {
			t.Fatal(err)
		}
		checkFilters(t, data)
		if hasLists {
			checkLists(t, data)
		} else if !open(t, data, logColumns).LacksFilters(logFields) {
			t.Errorf("BUILD INDEX would pass over %s", name)
		}
	}
}
