package exec

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/query/duck"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/storage"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

// part is the partition of all tablets, inline the size from which rowsets are
// files.
const (
	part   = int64(50)
	inline = 2000
)

// box is a BE with storage and DuckDB.
type box struct {
	*Executor
	t      testing.TB
	engine *storage.Engine
	dir    string
	// version is the newest version of the partition, txn the last transaction.
	version, txn int64
}

// boxes are BEs that reach each other, ids 1, 2, …; slots is what each DuckDB
// runs at the same time.
func newBoxes(t testing.TB, n, slots int) []*box {
	t.Helper()
	all := peers{}
	var out []*box
	for id := range int64(n) {
		dir := t.TempDir()
		opts := duck.Options{Dirs: []string{dir}, TempDir: filepath.Join(dir, "tmp"), MemoryLimitBytes: 256 << 20, Threads: 1, MaxConcurrent: slots}
		db, err := duck.Open(opts)
		if err != nil {
			t.Fatal(err)
		}
		e, err := storage.Open(t.Context(), storage.Options{
			Roots: []storage.Root{{Path: filepath.Join(dir, "root")}}, InlineLimitBytes: inline, MinFreeBytes: -1, StaleSweep: -1,
		})
		if err != nil {
			t.Fatal(err)
		}
		b := &box{Executor: &Executor{Self: id + 1, Storage: e, Peers: all, Duck: db}, t: t, engine: e, dir: dir, version: 1}
		all[b.Self] = b.Executor
		out = append(out, b)
		t.Cleanup(func() {
			for _, c := range []io.Closer{e, db} {
				if err := c.Close(); err != nil {
					t.Error(err)
				}
			}
		})
	}
	return out
}

// peers reach each other without a network.
type peers map[int64]*Executor

// Query implements Peers.
func (p peers) Query(ctx context.Context, id int64, r *bepb.QueryRequest) (bepb.Backend_QueryClient, error) {
	e, ok := p[id]
	if !ok {
		return nil, doriserr.New(doriserr.Unknown, "backend %d is down", id)
	}
	s := &partStream{ctx: ctx, chunks: make(chan *bepb.QueryChunk), end: make(chan error, 1)}
	go func() {
		s.end <- doriserr.ToStatus(e.Query(ctx, r, func(c *bepb.QueryChunk) error {
			select {
			case s.chunks <- c:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		}))
	}()
	return s, nil
}

type partStream struct {
	grpc.ClientStream
	ctx    context.Context
	chunks chan *bepb.QueryChunk
	end    chan error
}

// Header implements bepb.Backend_QueryClient: the part was taken.
func (s *partStream) Header() (metadata.MD, error) { return nil, nil }

// Recv implements bepb.Backend_QueryClient.
func (s *partStream) Recv() (*bepb.QueryChunk, error) {
	select {
	case c := <-s.chunks:
		return c, nil
	case err := <-s.end:
		if err == nil {
			err = io.EOF
		}
		return nil, err
	}
}

// The columns of the tests' table in its versions of the schema.
var (
	id1  = value.Column{UniqueID: 0, Name: "id", Type: value.Type{Kind: value.Int}, Key: true}
	name = value.Column{UniqueID: 1, Name: "name", Type: value.Type{Kind: value.VarChar, Length: 20}, Nullable: true}
	n1   = value.Column{UniqueID: 2, Name: "n", Type: value.Type{Kind: value.Int}, Nullable: true}
)

var schema1 = []value.Column{id1, name, n1}

// rowsOf makes rows from texts, "NULL" for NULL.
func rowsOf(t testing.TB, cols []value.Column, rows ...[]string) *block.Block {
	t.Helper()
	b := block.New(value.Types(cols))
	for _, r := range rows {
		for i, text := range r {
			if text == "NULL" {
				b.Col(i).AppendNull()
			} else if err := b.Col(i).AppendText([]byte(text), &block.ConvertOptions{}); err != nil {
				t.Fatal(err)
			}
		}
		b.EndRow()
	}
	return b
}

// numbered are n rows of schema1 from id first on.
func numbered(t testing.TB, first, n int) *block.Block {
	var rows [][]string
	for i := range n {
		rows = append(rows, []string{fmt.Sprint(first + i), fmt.Sprint("name ", first+i), fmt.Sprint((first + i) * 10)})
	}
	return rowsOf(t, schema1, rows...)
}

// load writes and publishes rows of one tablet as the next version.
func (b *box) load(tablet int64, cols []value.Column, rows *block.Block) {
	b.t.Helper()
	b.publish(b.write(tablet, cols, rows))
}

// write stores rows; publish makes them the next version.
func (b *box) write(tablet int64, cols []value.Column, rows *block.Block) storage.Publish {
	b.t.Helper()
	b.txn++
	data := block.AppendEncoded(nil, rows)
	rs := storage.PendingRowset{
		Meta: rowset.Meta{
			TabletID: tablet, PartitionID: part, TxnID: b.txn, SchemaVersion: 1, Columns: cols, Rows: int64(rows.Rows()), Bytes: int64(len(data)),
			Checksum: crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)),
		},
		Data: data,
	}
	binary.BigEndian.PutUint64(rs.ID[:], uint64(b.txn))
	if err := b.engine.WritePending(b.t.Context(), b.txn, 1, []storage.PendingRowset{rs}); err != nil {
		b.t.Fatal(err)
	}
	b.version++
	return storage.Publish{PartitionID: part, Version: b.version, TxnID: b.txn, Visible: b.version, Tablets: []storage.PublishTablet{{TabletID: tablet, RowsetID: rs.ID}}}
}

func (b *box) publish(p storage.Publish) {
	b.t.Helper()
	if _, err := b.engine.Publish(b.t.Context(), p); err != nil {
		b.t.Fatal(err)
	}
}

// on names a box's tablets at its newest version.
func (b *box) on(tablets ...int64) (out []*bepb.ScanTablet) {
	for _, id := range tablets {
		out = append(out, &bepb.ScanTablet{PartitionId: part, TabletId: id, Version: b.version, BackendId: b.Self})
	}
	return out
}

func columnsPB(cols ...value.Column) []*bepb.ColumnDesc { return schema.ToPB(cols) }

// t0 is a table of a query.
func table(relation string, cols []*bepb.ColumnDesc, tablets ...[]*bepb.ScanTablet) *bepb.QueryTable {
	return &bepb.QueryTable{Name: relation, TableId: 7, Columns: cols, Tablets: slices.Concat(tablets...)}
}

// away makes parts of a relation's tablets that are on other boxes, whose rows are filtered
// there.
func (b *box) away(t *bepb.QueryTable, pushed string) *bepb.QueryTable {
	out := &bepb.QueryTable{Name: t.Name, TableId: t.TableId, Columns: t.Columns, Parts: t.Parts, View: t.View, Domains: t.Domains, Plain: t.Plain, Blocks: t.Blocks}
	remote := map[int64]*bepb.QueryTable{}
	for _, tablet := range t.Tablets {
		if tablet.BackendId == b.Self {
			out.Tablets = append(out.Tablets, tablet)
			continue
		}
		in := remote[tablet.BackendId]
		if in == nil {
			in = &bepb.QueryTable{Name: t.Name, TableId: t.TableId, Columns: t.Columns}
			remote[tablet.BackendId] = in
			r := &bepb.QueryRequest{QueryId: "q", Part: true, Tables: []*bepb.QueryTable{in}, ResultTypes: t.Columns}
			if pushed != "" {
				r.Sql = `SELECT * FROM "` + t.Name + `"` + pushed
			}
			out.Parts = append(out.Parts, &bepb.QueryPart{BackendId: tablet.BackendId, Query: r})
		}
		in.Tablets = append(in.Tablets, tablet)
	}
	return out
}

// query runs a statement and returns its rows as texts.
func (b *box) query(ctx context.Context, sql string, tables ...*bepb.QueryTable) ([]string, error) {
	return b.ask(ctx, &bepb.QueryRequest{QueryId: "q", Sql: sql, Tables: slices.Clone(tables)})
}

func (b *box) ask(ctx context.Context, r *bepb.QueryRequest) (rows []string, err error) {
	var out *block.Block
	for i, t := range r.Tables {
		r.Tables[i] = b.away(t, "")
	}
	err = b.Query(ctx, r, func(c *bepb.QueryChunk) error {
		if out == nil {
			out = block.New(value.Types(schema.FromPB(c.Columns)))
			return nil
		}
		_, err := block.DecodeAppend(out, c.Block)
		return err
	})
	if err != nil {
		return nil, err
	}
	for i := range out.Rows() {
		var r []string
		for c := range out.NumCols() {
			col := out.Col(c)
			if col.IsNull(i) {
				r = append(r, "NULL")
			} else {
				r = append(r, string(value.AppendText(nil, col.Type(), col.Raw(i))))
			}
		}
		rows = append(rows, strings.Join(r, ","))
	}
	return rows, nil
}

func (b *box) want(sql string, tables []*bepb.QueryTable, want ...string) {
	b.t.Helper()
	got, err := b.query(b.t.Context(), sql, tables...)
	if err != nil || !slices.Equal(got, want) {
		b.t.Errorf("%s: %v, %v, want %v", sql, got, err, want)
	}
}

// files counts the files of a tablet at the newest version.
func (b *box) files(tablet int64) int {
	b.t.Helper()
	s, err := b.engine.Snapshot(b.t.Context(), part, tablet, b.version)
	if err != nil {
		b.t.Fatal(err)
	}
	defer s.Close()
	return len(storagetest.Files(s.Live))
}
