package tablescan

import (
	"encoding/binary"
	"fmt"
	"log/slog"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

const partitionID, tabletID = 1, 2

// rig is a tablet in memory, with small row groups.
type rig struct {
	testing.TB
	engine  *storage.Engine
	fs      vfs.FS
	cache   Cache
	version int64
}

func newRig(t testing.TB, groupBytes int) *rig {
	r := &rig{TB: t, fs: vfs.NewMem(), version: 1}
	var err error
	r.engine, err = storage.Open(t.Context(), storage.Options{
		FS: r.fs, Roots: []storage.Root{{Path: "/root"}}, InlineLimitBytes: int64(2 * groupBytes), MinFreeBytes: -1, BallastBytes: -1,
		Files: rowfile.Codec{GroupBytes: groupBytes, SortBytes: 64 << 20}, Logger: slog.New(slog.DiscardHandler), Fetch: r.cache.Fetch,
	})
	r.must(err)
	t.Cleanup(func() { r.must(r.engine.Close()) })
	return r
}

func (r *rig) must(err error) {
	if err != nil {
		r.Helper()
		r.Fatal(err)
	}
}

// load publishes rows, or a DELETE, as the next version.
func (r *rig) load(cols []value.Column, rows *block.Block, deletes ...block.Term) {
	r.version++
	data := block.AppendEncoded(nil, rows.Gather(rows.SortPermutation(rowset.KeyColumns(cols))))
	rs := storage.PendingRowset{Data: data, Meta: rowset.Meta{
		TabletID: tabletID, PartitionID: partitionID, TxnID: r.version, SchemaVersion: int32(len(cols)), Columns: cols,
		Rows: int64(rows.Rows()), Bytes: int64(len(data)), Checksum: rowset.Checksum(data), Delete: deletes,
	}}
	binary.BigEndian.PutUint64(rs.ID[:], uint64(r.version))
	r.must(r.engine.WritePending(r.Context(), r.version, 1, []storage.PendingRowset{rs}))
	_, err := r.engine.Publish(r.Context(), storage.Publish{
		PartitionID: partitionID, Version: r.version, TxnID: r.version, Visible: r.version, Tablets: []storage.PublishTablet{{TabletID: tabletID, RowsetID: rs.ID}},
	})
	r.must(err)
}

func (r *rig) pin() []*storage.Snapshot {
	s, err := r.engine.Snapshot(r.Context(), partitionID, tabletID, r.version)
	r.must(err)
	r.Cleanup(func() { r.must(s.Close()) })
	return []*storage.Snapshot{s}
}

func (r *rig) open(tablets []*storage.Snapshot, q Request) *Scan {
	s, err := Open(r.Context(), &r.cache, tablets, q)
	r.must(err)
	return s
}

func (r *rig) read(s *Scan) (*block.Block, error) {
	all, reader, b := block.New(value.Types(s.Columns)), s.NewReader(), &block.Block{}
	for _, u := range s.Units {
		if err := reader.ReadColumns(r.Context(), u, b, nil); err != nil {
			return all, err
		}
		all.AppendBlock(b)
	}
	return all, nil
}

// rowsOf makes n rows of values that are printed and parsed.
func (r *rig) rowsOf(cols []value.Column, n int, row func(i int) []any) *block.Block {
	b := block.New(value.Types(cols))
	for i := range n {
		for c, v := range row(i) {
			r.must(b.Col(c).AppendText(fmt.Append(nil, v), &block.ConvertOptions{}))
		}
		b.EndRow()
	}
	return b
}

func sortedRows(b *block.Block) (rows []string) {
	one := block.New(b.Types())
	for i := range b.Rows() {
		one.Reset()
		one.AppendRow(b, i)
		rows = append(rows, string(block.AppendEncoded(nil, one)))
	}
	slices.Sort(rows)
	return rows
}
