package sink

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/schema"
	"dorisgo/storage/rowset"
)

// Write builds the rowsets of rows and stores them on every replica: it succeeds
// if a majority of each tablet's replicas has them durably, and waits a little
// for the others, since a replica that is left behind has a hole. An error is
// definite, never Unknown: without a commit nothing of it can become visible.
// replay says that the rows were acknowledged earlier.
func (s *Sink) Write(ctx context.Context, tx Txn, t *meta.Table, rows *block.Block, replay bool) (*Written, error) {
	w := newWrite(s, tx, t, replay, false)
	if err := w.add(ctx, rows); err != nil {
		return nil, err
	}
	return w.written(), nil
}

// write is what one transaction writes, a block at a time. One goroutine uses
// it at a time.
type write struct {
	s      *Sink
	tx     Txn
	t      *meta.Table
	replay bool
	stream bool
	// partial says that the rows update some columns.
	partial bool
	// overwrites says that the rows go into staged partitions.
	overwrites bool
	columns    []*bepb.ColumnDesc
	tablets    map[int64]*tabletWrite
	// rows and bytes are what was written so far, in memory.
	rows, bytes int64
	// backlog is the wait for the replicas' backlog that a throttled transaction was spared.
	backlog time.Duration
	// failed are the backends that refused a rowset: they have holes, and get
	// nothing more of this transaction.
	failed map[int64]error
	// mirror writes the rows in the form that a heavy schema change gives them. job stays as it
	// was at the first block, so that a shadow gets all rows of its source or none.
	mirror *write
	job    *meta.Rewrite
	// placedAt is the table's ModIndex as of which its replicas are known. moved has its partitions
	// then, by id, once that is later than the start of the write.
	placedAt uint64
	moved    map[int64]*meta.Partition
}

// tabletWrite is what a tablet got so far.
type tabletWrite struct {
	fepb.TabletWrite
	partition int64
	tablet    *meta.Tablet
	id        rowset.ID
	sums      []byte // the checksums of all parts, if there are several
}

func newWrite(s *Sink, tx Txn, t *meta.Table, replay, stream bool) *write {
	w := &write{
		s: s, tx: tx, t: t, replay: replay, stream: stream, columns: s.columnsOf(t),
		tablets: map[int64]*tabletWrite{}, failed: map[int64]error{}, overwrites: t.OverwriteOf(tx.ID) != nil, placedAt: t.ModIndex,
	}
	if job := t.Rewrite; job != nil && tx.ID >= job.Since {
		w.job, w.mirror = job, newWrite(s, tx, job.To, replay, stream)
	}
	return w
}

// tableColumns are the columns of a table in their wire form. Nobody changes them.
type tableColumns struct {
	table   *meta.Table
	columns []*bepb.ColumnDesc
}

// columnsOf remembers its last answer, which is larger than a small load.
func (s *Sink) columnsOf(t *meta.Table) []*bepb.ColumnDesc {
	last := s.lastColumns.Load()
	if last == nil || last.table != t {
		last = &tableColumns{t, schema.ToPB(t.Stored())}
		s.lastColumns.Store(last)
	}
	return last.columns
}

// add writes a block as one more rowset of each tablet that it has rows for.
// After an error the transaction can only be aborted. The blocks of a partial update end
// with rowset.GivenColumn.
func (w *write) add(ctx context.Context, rows *block.Block) error {
	if rows.NumCols() > len(w.columns) {
		w.partial = true
		w.columns = schema.ToPB(append(slices.Clip(w.t.Stored()), rowset.GivenColumn))
		if err := w.withoutMirror(); err != nil {
			return err
		}
	}
	t, err := w.s.Cover(ctx, w.t, w.tx.TableEpoch, rows)
	if err != nil {
		return err
	}
	w.t = t
	w.rows += int64(rows.Rows())
	w.bytes += int64(rows.Bytes())
	rows, err = foldSets(t, rows)
	if err != nil {
		return err
	}
	return w.route(ctx, rows)
}

// store brings rowsets to their replicas, and notes them for the commit.
func (w *write) store(ctx context.Context, built []builtRowset) error {
	start := time.Now()
	slowDown := w.deliver(ctx, built)
	w.s.observe("write", start)
	for i := range built {
		if err := w.note(&built[i]); err != nil {
			return err
		}
	}
	retry.Sleep(ctx, slowDown) // the rows are stored: if ctx has ended, the next step finds out
	return nil
}

// checkErased fails a load that has rows for an erased or truncated partition. A group continues
// without them, since it holds other clients' rows too.
func (w *write) checkErased(rows *block.Block, built []builtRowset) error {
	if !w.t.Partitioned() {
		return nil
	}
	_, group := txn.GroupID(w.tx.Label)
	alone, left := !group || w.stream, int64(rows.Rows())
	for _, b := range built {
		// The commit would leave these rows out, and keep those of partitions made since.
		if epoch := cmp.Or(w.tx.TableEpoch, w.t.Epoch); alone && epoch < w.t.Epoch && epoch < w.t.PartitionByID(b.rowset.PartitionId).Epoch {
			continue
		}
		left -= b.rowset.Rows
	}
	if left == 0 {
		return nil
	}
	if alone {
		return doriserr.New(doriserr.SchemaChanged, "a partition of table %s was dropped or truncated during the load, which has rows for it: load again", w.t.Name)
	}
	w.s.log.Warn("rows of a group are left out: their partition was erased", "table_id", w.t.ID, "label", w.tx.Label, "rows", left)
	return nil
}

func (w *write) emptyRowset(part *meta.Partition, tablet *meta.Tablet) builtRowset {
	id := w.partID(tablet.ID)
	rs := &bepb.Rowset{Id: id[:], TabletId: tablet.ID, PartitionId: part.ID}
	encodeRows(rs, block.New(w.t.Types()), nil)
	return builtRowset{tablet, rs, nil}
}

// partID is the id of the next rowset of a tablet.
func (w *write) partID(tablet int64) rowset.ID {
	if tw := w.tablets[tablet]; tw != nil {
		return tw.id.Part(tw.Parts)
	}
	var id rowset.ID
	rand.Read(id[:])
	// Replicas can tell what they have of a group that the metadata forgot.
	if group, ok := txn.GroupID(w.tx.Label); ok {
		copy(id[:8], group[:])
	}
	return id
}

// tabletWrite adds a rowset to what its tablet got.
func (w *write) tabletWrite(b *builtRowset) *tabletWrite {
	tw := w.tablets[b.tablet.ID]
	if tw == nil {
		tw = &tabletWrite{id: rowset.ID(b.rowset.Id), partition: b.rowset.PartitionId}
		tw.TabletId, tw.RowsetId, tw.Checksum = b.tablet.ID, b.rowset.Id, b.rowset.Checksum
		w.tablets[b.tablet.ID] = tw
	}
	tw.tablet = b.tablet
	tw.Rows += b.rowset.Rows
	tw.Parts++
	tw.sums = binary.LittleEndian.AppendUint32(tw.sums, b.rowset.Checksum)
	return tw
}

func notWritten(tablet int64, written, replicas int, cause error) error {
	if cause == nil { // no write has failed, so none counted
		return fmt.Errorf("tablet %d takes no rows: all of its replicas are damaged, lost or being copied, see `dorisgo cluster status`", tablet)
	}
	err := fmt.Errorf("tablet %d has %d of %d replicas written, fewer than a majority: %w", tablet, written, replicas, cause)
	if doriserr.Is(cause, doriserr.Unknown) {
		return doriserr.New(doriserr.NoBackend, "%s", err)
	}
	return err
}

// A quick write to a UNIQUE KEY table has at most quickBytes and quickRows, or quickStoreRows for a row store.
const (
	quickBytes     = 256 << 10
	quickRows      = 1024
	quickStoreRows = 64
)

// quick reports whether readers can be made to wait for the publish. That of a partial update, or into
// a row store, reads the rows that it replaces, which may be of any width.
func (w *write) quick() bool {
	if w.t.Keys != meta.UniqueKeys {
		return !w.partial // the publish reads no rows
	}
	return !w.partial && w.rows <= quickRows && w.bytes <= quickBytes && (!w.t.Props.StoreRowColumn || w.rows <= quickStoreRows)
}

// written is what the commit names, tablets in the order of their ids.
func (w *write) written() *Written {
	out := &Written{TableID: w.t.ID, Rows: w.rows, Bytes: w.bytes, Partitions: w.mirrored(), partial: w.partial, streamed: w.stream, backlog: w.backlog}
	if w.mirror != nil {
		out.backlog += w.mirror.backlog
	}
	byPartition := map[int64]*fepb.PartitionWrite{}
	for _, tw := range w.tablets {
		if tw.Parts > 1 {
			tw.Checksum = rowset.Checksum(tw.sums)
		} else {
			tw.Parts = 0
		}
		p := byPartition[tw.partition]
		if p == nil {
			p = &fepb.PartitionWrite{PartitionId: tw.partition, Quick: w.quick()}
			byPartition[tw.partition] = p
			out.Partitions = append(out.Partitions, p)
		}
		p.Tablets = append(p.Tablets, &tw.TabletWrite)
	}
	slices.SortFunc(out.Partitions, func(a, b *fepb.PartitionWrite) int { return cmp.Compare(a.PartitionId, b.PartitionId) })
	for _, p := range out.Partitions {
		slices.SortFunc(p.Tablets, func(a, b *fepb.TabletWrite) int { return cmp.Compare(a.TabletId, b.TabletId) })
	}
	return out
}
