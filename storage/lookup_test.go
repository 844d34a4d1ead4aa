package storage_test

import (
	"context"
	"errors"
	"iter"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage"
	"dorisgo/storage/pk"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

func lookupAt(version int64, columns int) storage.Lookup {
	return storage.Lookup{PartitionID: part, TabletID: uniqueTablet, Version: version, Columns: storagetest.UniqueColumns(false)[:columns]}
}

// checkLookups reads some keys and a range at a version, which may be gone only if it is
// below the visible one.
func (r *uniqueReplica) checkLookups(v, visible int64) {
	r.t.Helper()
	rng, table := rand.New(rand.NewPCG(uint64(v), uint64(visible))), r.history[v-2].ByKey
	l := lookupAt(v, 1+rng.IntN(3))
	compare := func(what any, b *block.Block, err error, want []int64) {
		r.t.Helper()
		if v < visible && doriserr.Is(err, doriserr.VersionGone) {
			return
		}
		var got []int64
		for i := 0; err == nil && i < b.Rows(); i++ {
			got = append(got, b.Col(0).Int64(i))
		}
		if err != nil || !slices.Equal(got, want) {
			r.t.Fatalf("%v at version %d, visible %d: got %v, %v, want %v", what, v, visible, got, err, want)
		}
	}

	var keys [][]byte
	var want []int64
	var wantFound []int32
	for i := range int32(12) {
		k := rng.Int64N(storagetest.Keys)
		if keys = append(keys, storagetest.Key(k)); table[k] != 0 {
			want, wantFound = append(want, table[k]), append(wantFound, i)
		}
	}
	b, found, err := r.RowsByKey(r.t.Context(), l, keys)
	if compare(keys, b, err, want); err == nil && !slices.Equal(found, wantFound) {
		r.t.Fatalf("%v at version %d: found %v, want %v", keys, v, found, wantFound)
	}

	first, last, limit := rng.Int64N(30), 20+rng.Int64N(30), rng.IntN(20)
	span := pk.Range{From: storagetest.Key(first), To: pk.After(storagetest.Key(last)), Descending: rng.IntN(2) == 0}
	for want = nil; first <= last; first++ {
		if table[first] != 0 {
			want = append(want, table[first])
		}
	}
	if span.Descending {
		slices.Reverse(want)
	}
	b, err = r.RowsInRange(r.t.Context(), l, span, limit)
	compare(span, b, err, want[:min(limit, len(want))])
}

// pausing runs a function after each block of a file that is read whole, and fails if that does.
type pausing struct {
	rowio.Codec
	run *func() error
}

// Read implements rowio.Codec.
func (p pausing) Read(ctx context.Context, f rowfile.File, cols []value.Column) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		for b, err := range p.Codec.Read(ctx, f, cols) {
			if !yield(b, err) {
				return
			}
			if f.Keys != nil || *p.run == nil {
				continue
			}
			if err := (*p.run)(); err != nil {
				yield(nil, err)
				return
			}
		}
	}
}

func startPausing(t *testing.T, seed uint64, run *func() error) *uniqueReplica {
	r := newUnique(t, vfs.NewMem(), seed, 12)
	r.o.InlineLimitBytes, r.o.Files.GroupBytes = 1, 200 // a few rows
	r.o.WrapCodec = func(c rowio.Codec) rowio.Codec { return pausing{c, run} }
	return r.start()
}

// TestLookupsBesideAPublish: entries that go ahead of their version show neither while it
// is published, nor if it is voided halfway.
func TestLookupsBesideAPublish(t *testing.T) {
	for seed := range uint64(3) {
		var meanwhile func() error
		r := startPausing(t, seed, &meanwhile)
		defer r.stop()
		r.load(2, 2)
		meanwhile = func() error {
			v := r.PublishedVersion(part)
			r.checkLookups(v, v)
			return r.Sweep(t.Context())
		}
		r.load(3, 9)

		blocks, cut := 0, errors.New("cut off")
		meanwhile = func() error {
			if blocks++; blocks == 4 {
				return cut
			}
			return nil
		}
		for _, later := range r.history[9:] {
			r.history[8].Parts = append(r.history[8].Parts, later.Parts[0])
		}
		r.write(10)
		if _, err := r.Publish(t.Context(), order(10, 10, r.rowsets(10)...)); !errors.Is(err, cut) {
			t.Fatal(err)
		}
		r.history[8].Parts, r.history[8].ByKey = nil, r.history[7].ByKey
		r.publish(10, 10)
		r.checkLookups(10, 10)
	}
}

// TestLookupsOfOlderVersions: a version stays for StaleSweep after a later one became visible.
func TestLookupsOfOlderVersions(t *testing.T) {
	r, now := newUnique(t, vfs.NewMem(), 2, 9), newClock()
	r.o.Now, r.o.StaleSweep = now.Now, time.Minute
	defer r.start().stop()
	r.load(2, 6)
	r.write(7)
	r.publish(7, 6)
	for range 2 {
		noError(t, r.Sweep(t.Context()))
		r.checkLookups(2, 2)
		now.advance(30 * time.Second)
	}
	r.load(8, 10)
	noError(t, r.Sweep(t.Context()))
	r.checkLookups(6, 6)
	if _, err := r.RowsInRange(t.Context(), lookupAt(5, 1), pk.Range{}, 1); !doriserr.Is(err, doriserr.VersionGone) {
		t.Errorf("got %v, want that the version is gone", err)
	}
}

// TestLookupsWithoutFiles: a row store, which counts in the replica's size, needs no file.
// Without one, a lost file sends the reader to another replica.
func TestLookupsWithoutFiles(t *testing.T) {
	var sizes []int64
	for _, stored := range []int{0, 4} {
		r := newUnique(t, vfs.NewMem(), 1, 40)
		r.stored, r.o.StaleSweep = stored, time.Hour
		r.start().load(2, 40)
		flush(t, r.Engine, uniqueTablet)
		r.stop() // the start moves Pebble's log into tables
		defer r.start().stop()
		noError(t, r.Sweep(t.Context()))
		sizes = append(sizes, r.Replicas()[0].Bytes)
		noError(t, r.o.FS.RemoveAll("/r1/data/11"))
		_, err := r.RowsInRange(t.Context(), lookupAt(40, 4), pk.Range{}, 100)
		if _, behind := errors.AsType[*replica.BehindError](err); stored > 0 && err != nil || stored == 0 && !behind {
			t.Errorf("%d columns in the row store: %v", stored, err)
		}
	}
	if sizes[1] <= sizes[0] {
		t.Errorf("sizes without and with a row store: %v", sizes)
	}
}

// TestWritesBesideAFill: writes continue during the lookups of a late version, and the same
// fill publishes those that are late too.
func TestWritesBesideAFill(t *testing.T) {
	var meanwhile func() error
	r := startPausing(t, 1, &meanwhile)
	defer r.stop()
	r.load(2, 2)
	r.publish(3, 3)
	r.publish(4, 4)
	meanwhile = func() error {
		meanwhile = nil
		r.write(4)
		return nil
	}
	r.write(3)
	r.check(4, 4)

	// A hole that opens further down meanwhile stays.
	r.publish(5, 5)
	meanwhile = func() error {
		meanwhile = nil
		s, err := r.Snapshot(t.Context(), part, uniqueTablet, 2)
		noError(t, err)
		path := storagetest.Files(s.Live)[0].Path
		noError(t, r.o.FS.Remove(path))
		r.Scrub(t.Context(), uniqueTablet)
		return s.Close()
	}
	if r.write(5); r.hole() != 2 {
		t.Errorf("hole %d, want 2", r.hole())
	}
}
