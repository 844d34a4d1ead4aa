package sink

import (
	"bytes"
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/block/blocktest"
	"dorisgo/block/parquet"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/storage/rowset"
)

func TestLargeRowsetsTravelAsFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // a real stall would make a replica late
		tb := table(meta.DuplicateKeys, []int{0}, []int64{1, 2, 3})
		b := blockOf(tb, row{key(2), "b"}, row{nil, "null"}, row{key(1), "a"})
		for _, tt := range []struct {
			from int64
			file bool
		}{{1, true}, {1000, false}, {0, false}} {
			w := &writer{}
			s := newSink(nil, w)
			s.Files = Files{From: tt.from, GroupBytes: 1 << 20}
			written, err := s.Write(t.Context(), Txn{ID: 9}, tb, b, false)
			if err != nil {
				t.Fatal(err)
			}
			rs := w.got[1].Rowsets[0]
			sum := rowset.Checksum(rs.Data)
			if tt.file != (rs.RowBytes > 0) || rs.Checksum != sum || written.Partitions[0].Tablets[0].Checksum != sum {
				t.Fatalf("%+v: %v", tt, rs)
			}
			if !tt.file {
				continue
			}
			r, err := parquet.Open(bytes.NewReader(rs.Data), int64(len(rs.Data)), tb.Stored())
			if err != nil {
				t.Fatal(err)
			}
			got := blockOf(tb)
			if err := r.ReadGroup(got, 0, tb.Stored()); err != nil {
				t.Fatal(err)
			}
			if diff := blocktest.Diff(got, b.Gather([]int32{1, 2, 0})); diff != "" {
				t.Error(diff)
			}
		}
	})
}

// behind asks for a wait of as many seconds as a backend's id.
type behind struct{}

func (behind) WriteRowsets(_ context.Context, id int64, _ *bepb.WriteRowsetsRequest) (*bepb.WriteRowsetsReply, error) {
	return &bepb.WriteRowsetsReply{SlowDownUs: id * 1e6, BacklogUs: (id - 1) * 1e6}, nil
}

func TestALoadWaitsForTheSlowestCompaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tb := table(meta.DuplicateKeys, []int{0}, []int64{1, 3, 2})
		for throttled, want := range map[bool]time.Duration{false: 3 * time.Second, true: time.Second} {
			start, tx := time.Now(), Txn{ID: 9, Throttled: throttled}
			written, err := New(Identity{}, nil, behind{}, slog.New(slog.DiscardHandler)).Write(t.Context(), tx, tb, blockOf(tb, row{key(1), "a"}), false)
			if err != nil || time.Since(start) != want || written.backlog != 3*time.Second-want || len(written.Partitions[0].Tablets[0].Backends) != 3 {
				t.Errorf("throttled %v: %v after %v: %v", throttled, written, time.Since(start), err)
			}
		}
	})
}
