package exec

import (
	"bytes"
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/query/duck"
	"dorisgo/rpc/bepb"
	"dorisgo/storage"
	"dorisgo/storage/storagetest"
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

	leave, err := b.Queue.enter(t.Context(), "", demand{})
	if err != nil {
		t.Fatal(err)
	}
	defer leave()
	b.Queue.Timeout = func() time.Duration { return 0 }
	if err := read(1); !doriserr.Is(err, doriserr.ExceededLimit) {
		t.Errorf("with a full queue: %v", err)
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
		path := storagetest.Files(s.Live)[0].Path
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

// TestColdFeed: a cold file cannot be left to the engine, however large it is and whatever its rows get from defaults.
func TestColdFeed(t *testing.T) {
	const rows = 10_000
	b, bucket := newBoxes(t, 1, 4)[0], new(storagetest.Bucket)
	b.engine.Objects().Find = bucket.Client().Find
	b.load(101, schema1, numbered(t, 0, 2))
	b.load(102, schema1, numbered(t, 2, rows-2))
	if _, err := b.engine.Cool(t.Context(), part, storage.TabletReplica{TabletID: 102}, b.version, storagetest.Location); err != nil {
		t.Fatal(err)
	}
	added := value.Column{UniqueID: 3, Name: "added", Type: value.Type{Kind: value.String}, Default: new(strings.Repeat("x", 2000))}
	relation := table("t", columnsPB(id1, added), b.on(101, 102))
	f := &fragment{Executor: b.Executor, request: &bepb.QueryRequest{Tables: []*bepb.QueryTable{relation, relation, relation}}}
	defer f.close(t.Context())
	in := &duck.TableInput{Columns: []value.Column{id1, added}}

	bucket.Before.Store(new(func(context.Context, string, string) error { return errors.New("AccessDenied") }))
	if err := f.addTablets(t.Context(), in, relation); !doriserr.Is(err, doriserr.SourceUnavailable) {
		t.Errorf("the engine's threads would wait for S3: %v", err)
	}
	bucket.Before.Store(nil)
	if err := f.addTablets(t.Context(), in, relation); err != nil || in.Feed == nil {
		t.Fatalf("a join of three would copy all rows into a table first: %v", err)
	}
	next := int64(0)
	for got, err := range in.Feed.Blocks(t.Context(), 2) {
		if err != nil || got.Bytes() > batchBytes*9/8 {
			t.Fatalf("a block of %d bytes: %v", got.Bytes(), err)
		}
		for i := range got.Rows() {
			if id := got.Col(0).Int64(i); id != next || len(got.Col(1).Raw(i)) != 2000 {
				t.Fatalf("row %d has the id %d", next, id)
			}
			next++
		}
	}
	if next != rows {
		t.Errorf("%d rows", next)
	}
}
