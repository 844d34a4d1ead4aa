package rowio

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/fsutil"
	"dorisgo/storage/disk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

var columns = []value.Column{{UniqueID: 1, Name: "k", Key: true, Type: value.Type{Kind: value.BigInt}}}

var kinds = map[string]rowset.Kind{"inline": rowset.Inline, "files": rowset.File}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newRowset(id byte, rows int) *tablet.Rowset {
	return &tablet.Rowset{Record: rowset.Record{Meta: rowset.Meta{ID: rowset.ID{id}, TabletID: 1, Columns: columns, Rows: int64(rows)}, Kind: rowset.Inline}}
}

func dataKey(rs *tablet.Rowset) []byte { return record.DataKey(rs.TabletID, rs.TxnID, rs.ID) }

// newTablet has a rowset of a kind for each list of keys.
func newTablet(t *testing.T, kind rowset.Kind, lists ...[]int64) *Live {
	root, err := disk.Open(t.Context(), "/r", disk.Options{
		FS: vfs.NewMem(), Logger: slog.New(slog.DiscardHandler), Rand: rand.NewChaCha8([32]byte{}), MinFreeBytes: -1,
		Repair: func(context.Context, *disk.Root) error { return nil },
	})
	must(t, err)
	t.Cleanup(func() { root.Close() })
	codec := rowfile.Sized(1 << 20)
	codec.FS = root.FS
	r := &Reader{DB: root.DB, Store: &Store{
		Root: root, TabletID: 1, Codec: codec, NoteDamage: func(err error) error { return err },
		KeepSums: func(rs *tablet.Rowset, sums []byte) error { return root.SetSync(dataKey(rs), sums) },
	}}
	for i, keys := range lists {
		b := block.New(value.Types(columns))
		for _, k := range keys {
			b.Col(0).AppendInt64(k)
			b.EndRow()
		}
		rs, data := newRowset(byte(i+1), len(keys)), block.AppendEncoded(nil, b)
		rs.Bytes, rs.Checksum = int64(len(data)), rowset.Checksum(data)
		if kind == rowset.File {
			data, err = r.Store.WriteEncoded(t.Context(), &rs.Record, data)
		}
		must(t, errors.Join(err, root.SetSync(dataKey(rs), data)))
		r.Rowsets = append(r.Rowsets, rs)
	}
	live, err := r.Live()
	must(t, err)
	return live
}

func readKeys(t *testing.T, s *Live) (keys []int64, err error) {
	err = each(s.Contents(t.Context(), columns, 0), func(b *block.Block) error {
		for i := range b.Rows() {
			keys = append(keys, b.Col(0).Int64(i))
		}
		return nil
	})
	return keys, err
}

func TestMergeKeepsRowsAndChecksum(t *testing.T) {
	for name, kind := range kinds {
		t.Run(name, func(t *testing.T) {
			s := newTablet(t, kind, []int64{1, 4}, []int64{2, 4}, []int64{3})
			before, err := s.Checksum(t.Context())
			must(t, err)
			out := newRowset(9, 5)
			_, err = s.Merge(t.Context(), s.Rowsets, out)
			must(t, err)
			s.Rowsets = []*tablet.Rowset{out}
			after, err := s.Checksum(t.Context())
			must(t, err)
			if keys, err := readKeys(t, s); !slices.Equal(keys, []int64{1, 2, 3, 4, 4}) || after != before {
				t.Errorf("got %v, %v with the sum %v, which was %v", keys, err, after, before)
			}
		})
	}
}

func TestLostDataNameTheirRowset(t *testing.T) {
	for name, kind := range kinds {
		t.Run(name, func(t *testing.T) {
			s := newTablet(t, kind, []int64{1}, []int64{2})
			lost := s.Rowsets[1]
			s.Store.Remove(lost.ID)
			must(t, s.Store.Root.SetSync(dataKey(lost), nil))
			for _, err := range s.Contents(t.Context(), columns, 0) {
				must(t, err)
				break // before the damage
			}
			_, readErr := readKeys(t, s)
			_, sumErr := s.Checksum(t.Context())
			_, mergeErr := s.Merge(t.Context(), s.Rowsets, newRowset(9, 2))
			for what, err := range map[string]error{"read": readErr, "checksum": sumErr, "merge": mergeErr} {
				if d, ok := errors.AsType[*DamageError](err); !ok || d.Rowset != lost {
					t.Errorf("%s: got %v", what, err)
				}
			}
		})
	}
}

func TestCopyFileKeepsOnlyWhatMatches(t *testing.T) {
	from := newTablet(t, rowset.File, []int64{1, 2})
	rec := from.Rowsets[0].Record
	data, err := fsutil.ReadFile(from.Store.Root.FS, from.Store.Path(rec.ID))
	must(t, err)
	for name, tc := range map[string]struct {
		data  []byte
		files int
	}{
		"equal":   {data, 1},
		"shorter": {data[:len(data)-1], 0},
		"longer":  {slices.Concat(data, []byte{0}), 0},
		"changed": {slices.Concat([]byte{0}, data[1:]), 0},
	} {
		to := newTablet(t, rowset.File).Store
		_, err := to.CopyFile(t.Context(), &rec, bytes.NewReader(tc.data))
		files, _ := to.Root.FS.List(to.Dir())
		if len(files) != tc.files || doriserr.Is(err, doriserr.Corrupt) != (tc.files == 0) {
			t.Errorf("%s: got %v, %v", name, files, err)
		}
	}
}
