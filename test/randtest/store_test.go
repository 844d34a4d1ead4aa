package randtest

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/sql/partition"
	"dorisgo/storage"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
)

const database = "d"

// store has a world's metadata and tablets. One storage engine serves all backends.
type store struct {
	t      *testing.T
	state  *meta.State
	index  uint64
	engine *storage.Engine
	// backends are the ids of the world's backends, holders those of each tablet.
	backends []int64
	holders  map[int64][]int64
}

// inlineBytes makes a file of about four rows or more.
const inlineBytes = 750

func newStore(t *testing.T, w *world, d dice, dir string) *store {
	engine, err := storage.Open(t.Context(), storage.Options{
		Roots: []storage.Root{{Path: dir}}, InlineLimitBytes: inlineBytes, MinFreeBytes: -1, StaleSweep: -1, Objects: new(storagetest.Bucket).Client(),
	})
	must(t, err)
	t.Cleanup(func() { must(t, engine.Close()) })
	s := &store{t: t, state: meta.New(), engine: engine, holders: map[int64][]int64{}}
	s.apply(&meta.InitCluster{ClusterID: "c"})
	for i := range w.backends {
		s.backends = append(s.backends, s.apply(&meta.RegisterBackend{UUID: fmt.Sprint(i), Host: fmt.Sprint("be", i), RPCPort: 9060, FeatureLevel: meta.FeatureLevel}).ID)
	}
	s.apply(&meta.RaiseFeatureLevel{Level: meta.FeatureLevel})
	s.apply(&meta.CreateDatabase{Name: database})
	for _, tb := range w.tables {
		def := s.create(tb)
		for rows := range slices.Chunk(tb.rows, 1+len(tb.rows)*3/4) {
			s.load(def, rows, d)
		}
	}
	return s
}

func (s *store) apply(c meta.Command) meta.Result {
	s.index++
	res, err := s.state.Apply(s.index, c)
	must(s.t, err)
	return res
}

// Table implements translate.Catalog.
func (s *store) Table(_, name string) (*meta.Table, bool) {
	return s.state.TableByName(s.state.DatabaseByName(database).ID, name), true
}

func (s *store) create(t *table) *meta.Table {
	part := &meta.Partition{Name: t.name}
	def := &meta.Table{
		Name: t.name, Keys: meta.DuplicateKeys, DistCols: t.hash, Buckets: len(t.buckets), HashVersion: 1, SchemaVersion: 1,
		Props: meta.Properties{ReplicationNum: int32(len(t.buckets[0]))}, Partitions: []*meta.Partition{part},
	}
	for i, f := range fields {
		def.Columns = append(def.Columns, meta.Column{Name: f.name, Type: t.types[i].ours, Key: i < 2, Nullable: i > 0})
	}
	def.Columns = append(def.Columns, documentColumn)
	for i, on := range t.buckets {
		tablet := &meta.Tablet{Bucket: i}
		for _, n := range on {
			tablet.Replicas = append(tablet.Replicas, meta.Replica{BackendID: s.backends[n]})
		}
		part.Tablets = append(part.Tablets, tablet)
	}
	if t.parted > 0 {
		s.divide(def, t)
	}
	def = s.state.Table(s.apply(&meta.CreateTable{DB: database, Table: def}).ID)
	for _, part := range def.Partitions {
		for _, tablet := range part.Tablets {
			for _, r := range tablet.Replicas {
				s.holders[tablet.ID] = append(s.holders[tablet.ID], r.BackendID)
			}
		}
	}
	return def
}

// divide cuts a table in two at a common value. Unless it is stacked, the second
// partition has other buckets.
func (s *store) divide(def *meta.Table, t *table) {
	def.Partitioning = meta.Partitioning{Kind: meta.ByRange, Columns: []int{t.parted}}
	cut, err := partition.Parse(def, partition.Literal{Text: common[fields[t.parted].kind][2]})
	must(s.t, err)
	low := def.Partitions[0]
	high := &meta.Partition{Name: "high", Bounds: meta.Bounds{Lower: cut, Upper: meta.Tuple{Key: meta.MaxKey}}, Tablets: low.Tablets}
	if t.stacked {
		def.Props.ColocateWith = t.name
	} else {
		high.Tablets = low.Tablets[def.Buckets/2:]
	}
	low.Upper, def.Partitions = cut, append(def.Partitions, high)
}

// load makes rows the table's next version.
func (s *store) load(t *meta.Table, rows [][]string, d dice) {
	b := block.New(t.Types())
	for _, r := range rows {
		for i, v := range r {
			if v == null {
				b.Col(i).AppendNull()
			} else {
				must(s.t, b.Col(i).AppendText([]byte(v), &block.ConvertOptions{}))
			}
		}
		must(s.t, b.Col(len(r)).AppendText(documentOf(r, d), &block.ConvertOptions{}))
		b.EndRow()
	}
	l := partition.NewLocator(t, t.Epoch)
	for _, part := range t.Partitions {
		shares, some := make([][]int32, len(part.Tablets)), false
		for row := range b.Rows() {
			bucket := d.Int32N(int32(len(shares)))
			if len(t.DistCols) > 0 {
				bucket = b.Bucket(t.DistCols, len(shares), row)
			}
			if l.Find(b, row) == part {
				shares[bucket], some = append(shares[bucket], int32(row)), true
			}
		}
		if some {
			s.commit(t, part, b, shares, d)
		}
	}
}

func (s *store) commit(t *meta.Table, part *meta.Partition, b *block.Block, shares [][]int32, d dice) {
	id := s.apply(&meta.BeginTxn{DBID: t.DBID, TableID: t.ID, TableEpoch: t.Epoch, SchemaVersion: 1, Label: fmt.Sprint("l", s.index), TimeoutMs: 1000}).ID
	commit, publish := txn.PartitionCommit{PartitionID: part.ID}, storage.Publish{PartitionID: part.ID, TxnID: id}
	var rowsets []storage.PendingRowset
	for i, share := range shares {
		if share == nil {
			continue
		}
		tablet, data := part.Tablets[i].ID, block.AppendEncoded(nil, b.Gather(share))
		rs := storage.PendingRowset{Data: data, Meta: rowset.Meta{
			TabletID: tablet, PartitionID: part.ID, TxnID: id, SchemaVersion: 1, Columns: t.Stored(), Rows: int64(len(share)), Bytes: int64(len(data)),
			Checksum: crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)),
		}}
		binary.BigEndian.PutUint64(rs.ID[:], d.Uint64())
		rowsets = append(rowsets, rs)
		commit.Tablets = append(commit.Tablets, txn.TabletCommit{TabletID: tablet, RowsetID: rs.ID, Rows: rs.Rows, Backends: s.holders[tablet]})
		publish.Tablets = append(publish.Tablets, storage.PublishTablet{TabletID: tablet, RowsetID: rs.ID})
	}
	must(s.t, s.engine.WritePending(s.t.Context(), id, 1, rowsets))
	s.apply(&meta.CommitTxn{TxnID: id, Partitions: []txn.PartitionCommit{commit}})
	s.apply(&meta.PublishDone{TxnID: id, BackendIDs: s.backends})
	v, _ := s.state.PartitionVersion(part.ID)
	publish.Version, publish.Visible = v.Visible, v.Visible
	_, err := s.engine.Publish(s.t.Context(), publish)
	must(s.t, err)
	for _, rs := range rowsets {
		if rs.ID[0]%4 == 0 {
			_, err = s.engine.Cool(s.t.Context(), part.ID, storage.TabletReplica{TabletID: rs.TabletID}, v.Visible, storagetest.Location)
			must(s.t, err)
		}
	}
}

// replicas is the storage as one backend sees it.
type replicas struct {
	*storage.Engine
	holders map[int64][]int64
	backend int64
}

// Snapshot implements exec.Storage.
func (r replicas) Snapshot(ctx context.Context, partition, tablet, version int64) (*storage.Snapshot, error) {
	if !slices.Contains(r.holders[tablet], r.backend) {
		return nil, fmt.Errorf("backend %d has no replica of tablet %d", r.backend, tablet)
	}
	return r.Engine.Snapshot(ctx, partition, tablet, version)
}
