package rowfile

import (
	"strconv"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/value"
	"dorisgo/value/sets"
)

func TestUnionsAcrossPieces(t *testing.T) {
	cols := []value.Column{
		{Name: "k", Type: value.Type{Kind: value.Int}, Key: true, Aggregation: value.Group},
		{UniqueID: 1, Name: "u", Type: value.Type{Kind: value.Bitmap}, Aggregation: value.BitmapUnion},
	}
	const keys, members = 3, 1000
	b := block.New(value.Types(cols))
	for i := range int64(keys * members) {
		set, _ := sets.Makers["bitmap_hash64"].Append(nil, strconv.AppendInt(nil, i, 10))
		b.Col(0).AppendInt64(i % keys)
		b.Col(1).AppendBytes(set)
		b.EndRow()
	}
	c := Codec{FS: vfs.Default, TempDir: t.TempDir(), GroupBytes: 1000, SortBytes: 10_000}
	complete := func(maxUnion int64) (n int, _ error) {
		for out, err := range c.foldRanked(t.Context(), nil, []Run{{Rows: b, Columns: cols}, {Rows: b, Columns: cols}}, cols, maxUnion) {
			if err != nil {
				return n, err
			}
			for row := range out.Rows() {
				var set sets.Bitmap
				if err := set.Add(out.Col(1).Raw(row)); err != nil || set.Count() != members {
					t.Errorf("a set has %d members: %v", set.Count(), err)
				}
				n++
			}
		}
		return n, nil
	}
	if n, err := complete(1 << 20); n != keys || err != nil {
		t.Errorf("got %d rows, %v", n, err)
	}
	if _, err := complete(2000); !doriserr.Is(err, doriserr.ExceededLimit) {
		t.Errorf("a set beyond the limit gives %v", err)
	}
}
