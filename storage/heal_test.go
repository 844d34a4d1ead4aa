package storage_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block/parquet"
	"dorisgo/doriserr"
	"dorisgo/internal/filesum"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
	"dorisgo/storage/salvage"
	"dorisgo/storage/storagetest"
)

// A tablet whose file is sound again gets what was committed meanwhile, however far its partition
// had gone on before and has since.
func TestHeal(t *testing.T) {
	for _, restart := range []bool{false, true} {
		fs := vfs.NewMem()
		o := options(fs)
		o.KeepEntries, o.OnlyReplica = 1, func(int64) bool { return true }
		e := open(t, o)
		others := func(first, last int64) {
			for v := first; v <= last; v++ {
				load(t, e, v, v, rows(v, v, 12, v))
			}
			noError(t, e.SyncPublished(t.Context()))
			noError(t, e.TrimEntries())
		}
		load(t, e, 2, 2, many(2, 2, 11, 0))
		want, err := read(t.Context(), fs, e, 11, 2)
		noError(t, err)
		others(3, 9)
		late, path := rows(10, 10, 11, 1000), files(t, e, 11, 9)[0].Path
		write(t, e, 10, late)
		rewrite(t, fs, path, flip)
		if err := e.Scrub(t.Context(), 11); !isBehind(err) {
			t.Fatalf("scrub: %v", err)
		}
		if err := e.WritePending(t.Context(), 99, 1, []storage.PendingRowset{rows(99, 99, 11, 1)}); !doriserr.Is(err, doriserr.Corrupt) {
			t.Errorf("a write into the only replica: %v", err)
		}
		wantHoles(t, e, order(10, 10, late), map[int64]int64{11: 2})
		others(11, 19)
		if restart {
			closeEngine(t, e)
			e = open(t, o)
		}
		if err := storage.Heal(t.Context(), e, 11); !isBehind(err) {
			t.Errorf("while it is damaged: %v", err)
		}
		rewrite(t, fs, path, flip)
		noError(t, storage.Heal(t.Context(), e, 11))
		wantRows(t, fs, e, 11, 19, append(want, 1000)...)
		closeEngine(t, e)
	}
}

// The file of an earlier release gets its sums only if it is sound, and keeps them.
func TestFileWithoutSums(t *testing.T) {
	fs := vfs.NewMem()
	e := opened(t, options(fs))
	load(t, e, 2, 2, many(2, 2, 11, 0))
	noError(t, storage.ForgetSums(e, 11))
	f := files(t, e, 11, 2)[0]
	for _, sound := range []bool{false, true} {
		rewrite(t, fs, f.Path, flip)
		if err := filesum.Verify(t.Context(), f.Path, f.Source); rowio.IsDamage(err) == sound {
			t.Errorf("sound %t: %v", sound, err)
		}
	}
	rewrite(t, fs, f.Path, lose)
	_, err := f.Source.Sums(t.Context())
	noError(t, err)
}

// A salvage takes exactly the rows that it names from a UNIQUE tablet, and no older one comes back.
func TestSalvageUnique(t *testing.T) {
	const last = 12
	for seed := range uint64(firstPartial + 4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			fs := vfs.NewMem()
			r := newUnique(t, fs, seed, last)
			r.runs = seed%5 < 3
			r.start()
			defer func() { r.stop() }()
			r.load(2, last)
			flush(t, r.Engine, uniqueTablet)
			if seed%4 < 2 {
				r.compact()
			}
			all := files(t, r.Engine, uniqueTablet, last)
			rewrite(t, fs, all[int(seed)%len(all)].Path, flip)
			run := func(accept bool) []salvage.LostRowset {
				res, err := r.Salvage(t.Context(), part, storage.TabletReplica{TabletID: uniqueTablet}, last, salvage.Options{Accept: accept, MaxRows: 1000})
				noError(t, err)
				return res.Lost
			}
			if len(run(false)) != 1 || r.hole() == 0 {
				t.Fatalf("a salvage that accepts nothing leaves the hole %d", r.hole())
			}
			lost, want := run(true)[0], r.history[last-2].Live
			for range 2 {
				got, err := read(t.Context(), fs, r.Engine, uniqueTablet, last)
				if err != nil || int64(len(want)-len(got)) != lost.Rows || slices.ContainsFunc(got, func(v int64) bool { return !slices.Contains(want, v) }) {
					t.Fatalf("got %v, %v, want %v but for %d", got, err, want, lost.Rows)
				}
				var keys [][]byte
				for k := range int64(storagetest.Keys) {
					keys = append(keys, storagetest.Key(k))
				}
				if _, found, err := r.RowsByKey(t.Context(), lookupAt(last, 3), keys); err != nil || len(found) != len(got) {
					t.Fatalf("%d rows by key, %v, and %d in a scan", len(found), err, len(got))
				}
				noError(t, r.Scrub(t.Context(), uniqueTablet))
				r.compact()
				r.stop()
				r.start()
			}
			for _, path := range []string{lost.Path, lost.KeysPath} {
				_, err := fs.Stat(path)
				noError(t, err)
			}
		})
	}
}

// The key index cannot name the lost rows if its runs were in the same lost directory.
func TestSalvageWithoutKeyRuns(t *testing.T) {
	const last = 12
	fs := vfs.NewMem()
	r := newUnique(t, fs, 0, last)
	r.runs, r.o.InlineLimitBytes = true, 1
	r.start().load(2, last)
	all := files(t, r.Engine, uniqueTablet, last)
	r.stop()
	noError(t, fs.Remove(all[len(all)-1].Path))
	for _, name := range r.runFiles() {
		noError(t, fs.Remove("/r1/data/11/"+name))
	}
	defer r.start().stop()
	res, err := r.Salvage(t.Context(), part, storage.TabletReplica{TabletID: uniqueTablet}, last, salvage.Options{Accept: true, MaxRows: 1000})
	noError(t, err)
	got, err := read(t.Context(), fs, r.Engine, uniqueTablet, last)
	if want := r.history[last-2].Live; err != nil || len(res.Lost) != 1 || int64(len(want)-len(got)) != res.Lost[0].Rows || res.Lost[0].KeysPath != "" {
		t.Errorf("got %v, %v, want %v but for %+v", got, err, want, res.Lost)
	}
	noError(t, r.Scrub(t.Context(), uniqueTablet))
}

// A file that is damaged between its write and its publish holds up no later version.
func TestSalvageUnpublished(t *testing.T) {
	for _, seed := range []uint64{1, firstPartial} {
		fs := vfs.NewMem()
		r := newUnique(t, fs, seed, 6)
		r.o.InlineLimitBytes = 1
		r.start().load(2, 3)
		before := list(t, fs, "/r1/data/11")
		r.write(4)
		for _, name := range list(t, fs, "/r1/data/11") {
			if !slices.Contains(before, name) {
				rewrite(t, fs, "/r1/data/11/"+name, flip)
			}
		}
		r.publish(4, 3)
		r.load(5, 6)
		res, err := r.Salvage(t.Context(), part, storage.TabletReplica{TabletID: uniqueTablet}, 3, salvage.Options{Accept: true, MaxRows: 1000})
		lost := res.Lost
		if err != nil || len(lost) == 0 || !lost[0].Unpublished || lost[0].End != 4 || r.hole() != 0 {
			t.Errorf("seed %d: %+v, %v, hole %d", seed, lost, err, r.hole())
		}
		noError(t, r.Scrub(t.Context(), uniqueTablet))
		r.stop()
	}
}

type watchedCodec struct {
	rowio.Codec
	onWrite func()
}

func (c watchedCodec) Write(ctx context.Context, path string, spec *rowfile.Spec) (parquet.Info, error) {
	c.onWrite()
	return c.Codec.Write(ctx, path, spec)
}

// The disk has just damaged a file, so it may well hang on the next one.
func TestASalvageWritesItsFileWithoutLocks(t *testing.T) {
	fs := vfs.NewMem()
	o := options(fs)
	var e *storage.Engine
	var locked []bool
	o.WrapCodec = func(c rowio.Codec) rowio.Codec {
		return watchedCodec{c, func() { locked = append(locked, storage.PartitionLocked(e, part)) }}
	}
	e = opened(t, o)
	load(t, e, 2, 2, many(2, 2, 11, 0))
	rewrite(t, fs, files(t, e, 11, 2)[0].Path, flip)
	locked = nil
	_, err := e.Salvage(t.Context(), part, storage.TabletReplica{TabletID: 11}, 2, salvage.Options{Accept: true, MaxRows: 1000})
	if err != nil || !slices.Equal(locked, []bool{false}) {
		t.Errorf("the partition was locked during the writes: %v; %v", locked, err)
	}
}
