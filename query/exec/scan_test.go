package exec

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
	"dorisgo/value"
)

// picking asks for the columns n and id of a tablet.
func (b *box) picking(tablet int64) *bepb.QueryRequest {
	return &bepb.QueryRequest{Sql: "SELECT n, id FROM t", Picks: []int32{1, 0}, Tables: []*bepb.QueryTable{table("t", columnsPB(id1, n1), b.on(tablet))}}
}

func TestScanLimits(t *testing.T) {
	b := newBoxes(t, 1, 4)[0]
	b.load(101, schema1, numbered(t, 0, 300))
	b.load(101, schema1, numbered(t, 300, 2))
	b.Queue.Slots, b.Queue.Timeout = 1, func() time.Duration { return time.Minute }
	// Each reader stops at its first block until all later ones are through. The last two are
	// beyond maxCopies, and none of them may keep the only slot meanwhile.
	var read func(readers int) error
	read = func(readers int) error {
		sum := int64(0)
		err := b.Scan(t.Context(), b.picking(101), func(rows *block.Block) error {
			first := sum == 0
			for i := range rows.Rows() {
				sum += rows.Col(0).Int64(i) - rows.Col(1).Int64(i)
			}
			if first && readers > 1 {
				return read(readers - 1)
			}
			return nil
		})
		if want := int64(9 * 301 * 302 / 2); err == nil && sum != want {
			t.Errorf("reader %d has the sum %d, want %d", readers, sum, want)
		}
		return err
	}
	if err := read(maxCopies + 2); err != nil || b.copies.Load() != 0 {
		t.Fatalf("%v, and %d copies are left", err, b.copies.Load())
	}

	leave, err := b.Queue.enter(t.Context(), "other", false)
	if err != nil {
		t.Fatal(err)
	}
	defer leave()
	b.Queue.Timeout = func() time.Duration { return 0 }
	if err := read(1); !doriserr.Is(err, doriserr.ExceededLimit) {
		t.Errorf("with a full queue: %v", err)
	}
}

// TestLiveRows: dead rows are found in every row group, by position and by address.
func TestLiveRows(t *testing.T) {
	const rows = 1000
	cols := slices.Concat([]value.Column{id1}, rowfile.AddressColumns)
	all, dead := block.New(value.Types(cols)), block.New(value.Types(rowfile.AddressColumns))
	var positions []uint32
	var want []int64
	for i := range int64(rows) {
		for c, v := range []int64{i, 2 + i%2, i / 2} {
			all.Col(c).AppendInt64(v)
		}
		if all.EndRow(); i%3 != 0 && (i < 200 || i > 600) {
			want = append(want, i)
			continue
		}
		positions = append(positions, uint32(i))
		dead.Col(0).AppendInt64(2 + i%2)
		dead.Col(1).AppendInt64(i / 2)
		dead.EndRow()
	}
	var file bytes.Buffer
	w := parquet.NewWriter(&file, cols, 2<<10)
	if err := w.Write(all); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Close(); err != nil {
		t.Fatal(err)
	}
	r, err := parquet.Open(bytes.NewReader(file.Bytes()), int64(file.Len()), cols)
	if err != nil || len(r.Groups()) < 5 {
		t.Fatalf("too few row groups, or %v", err)
	}
	for _, f := range []storage.File{{Deleted: positions}, {Dead: dead}} {
		var got []int64
		live, group := newLiveRows(r, f, cols[:1]), &block.Block{}
		for range r.Groups() {
			b, err := live.next(group)
			if err != nil {
				t.Fatal(err)
			}
			for i := range b.Rows() {
				got = append(got, b.Col(0).Int64(i))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("by address: %t: %d rows, want %d", f.Dead != nil, len(got), len(want))
		}
	}
}

// Parquet's own checksums leave out page headers and the footer.
func TestScanNoticesAnyDamage(t *testing.T) {
	for _, readBefore := range []bool{false, true} {
		b := newBoxes(t, 1, 4)[0]
		b.load(101, schema1, numbered(t, 0, 300))
		scan := func() error { return b.Scan(t.Context(), b.picking(101), func(*block.Block) error { return nil }) }
		s, err := b.engine.Snapshot(t.Context(), part, 101, b.version)
		if err != nil {
			t.Fatal(err)
		}
		path := s.Files()[0].Path
		if readBefore {
			err = scan()
		}
		data, unread := os.ReadFile(path)
		if err := errors.Join(err, unread, s.Close()); err != nil {
			t.Fatal(err)
		}
		data[bytes.LastIndex(data, []byte("name"))] ^= 1
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		if place, _ := doriserr.PlaceOf(scan()); place.TabletID != 101 {
			t.Errorf("read before: %t: the scan blames %v", readBefore, place)
		}
		if r := b.engine.Replicas()[0]; r.Hole == 0 {
			t.Errorf("read before: %t: the replica is in service: %+v", readBefore, r)
		}
	}
}
