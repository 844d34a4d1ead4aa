package write

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/partition"
)

const (
	// leaseTime is how long the writers of a table wait for a backend that died with its lease.
	leaseTime, leaseRenewal = 5 * time.Second, time.Second
	// roundTime bounds a round, and roundWait bounds its waits for earlier async rows and for VISIBLE.
	roundTime, roundWait = 45 * time.Second, 15 * time.Second
	// roundBytes is the size from which a round takes no more changes.
	roundBytes = 4 << 20
)

// ErrLateSchema fails a change that has not run, because its table was altered a moment ago.
var ErrLateSchema = errors.New("the table's columns have just changed")

// RowsByKey maps keys, as block.Block.AppendKey encodes them, to rows.
type RowsByKey map[string]KeyedRow

// KeyedRow is row N of Block, which is nil if the values were not read. Live is false for a deleted row.
type KeyedRow struct {
	Block *block.Block
	N     int
	Live  bool
}

// Round holds one table lease. The changes that have waited for the lease run one after the other, and share a commit.
type Round struct {
	// Written has the last row of each key that the round's earlier changes have written.
	Written RowsByKey
	w       *Writer
	table   *meta.Table
	// versions has the version of each partition, which nobody else raises during the lease.
	versions map[int64]int64
	// token is that of the round's only change, or zero.
	token txn.Token
}

// eachStored calls do for the keys whose partitions exist and have ever had rows. do gets a block, the rows
// of it that belong to one tablet, and their encoded keys.
func (r *Round) eachStored(keys *block.Block, do func(*block.Block, sink.TabletRows, [][]byte) error) error {
	if r.table.Partitioned() {
		var located []int32
		l := partition.NewLocator(r.table, r.table.Epoch)
		for n := range keys.Rows() {
			if l.Find(keys, n) != nil {
				located = append(located, int32(n))
			}
		}
		keys = keys.Gather(located)
	}
	if keys.Rows() == 0 {
		return nil
	}
	return keysByTablet(r.table, 0, keys, func(t sink.TabletRows, encoded [][]byte) error {
		if r.versions[t.PartitionID] <= txn.FirstVersion {
			return nil
		}
		return do(keys, t, encoded)
	})
}

// FindKeys adds to found the keys that the table has. It reads no values.
func (r *Round) FindKeys(ctx context.Context, keys *block.Block, found RowsByKey) error {
	return r.eachStored(keys, func(_ *block.Block, t sink.TabletRows, keys [][]byte) error {
		reply, err := r.w.hasKeys(ctx, t, r.versions, keys, nil)
		for i, ok := range reply.GetFound() {
			if ok {
				found[string(keys[i])] = KeyedRow{Live: true}
			}
		}
		return err
	})
}

// ErrTooLarge says that the rows which ReadRows was asked for exceed its limit.
var ErrTooLarge = errors.New("the stored rows exceed the limit")

// ReadRows returns the stored rows of the keys, up to limit bytes. It tells reserve the size of the rows as they grow.
func (r *Round) ReadRows(ctx context.Context, keys *block.Block, limit int, reserve func(context.Context, int64) error) (*block.Block, error) {
	rows := block.New(r.table.Types())
	return rows, r.eachStored(keys, func(b *block.Block, t sink.TabletRows, keys [][]byte) error {
		room := int64(limit - rows.Bytes())
		if r.table.Keys == meta.AggregateKeys {
			found, err := r.scanRows(ctx, t, b, keys, int(room))
			if err != nil {
				return err
			}
			rows.AppendBlock(found)
			if rows.Bytes() > limit {
				return ErrTooLarge
			}
			return reserve(ctx, int64(rows.Bytes()))
		}
		at := &bepb.ScanTablet{PartitionId: t.PartitionID, TabletId: t.Tablet.ID, Version: r.versions[t.PartitionID]}
		reply, err := askReplicas(ctx, r.w, t.Tablet, r.w.Lookup, &bepb.LookupRequest{MostBytes: room, Reads: []*bepb.TableLookup{{
			Columns: schema.ToPB(r.table.Stored()), MostRows: int64(len(keys)), MostBytes: room,
			Tablets: []*bepb.TabletLookup{{Tablet: at, Keys: slices.CompactFunc(keys, slices.Equal)}},
		}}})
		if err != nil {
			return err
		}
		if reply.Reads[0].TooLarge {
			return ErrTooLarge
		}
		for rest := reply.Reads[0].Blocks; len(rest) > 0; {
			if rest, err = block.DecodeAppend(rows, rest); err != nil {
				return err
			}
		}
		return reserve(ctx, int64(rows.Bytes()))
	})
}

// Admit checks the rows of one change, fills their AUTO_INCREMENT column, and has their partitions made. A change
// calls Admit before its rows join those of other changes, so that its failure fails no other change.
func (r *Round) Admit(ctx context.Context, rows *block.Block) error {
	if err := cmp.Or(r.w.admit(r.table, rows), checkRowsFit(r.table, rows)); err != nil {
		return err
	}
	fill := r.w.ids.Fill
	if r.table.EnforcesKey() {
		fill = r.w.ids.FillChecked
	}
	if _, err := fill(ctx, r.table, rows, false); err != nil {
		return err
	}
	covered, err := r.w.Sink.Cover(ctx, r.table, 0, rows)
	if err == nil {
		r.table = covered
	}
	return err
}

// Compute makes the rows of a change from the table's stored rows, and also returns the last row of each key.
// Compute runs under the lease, maybe on the goroutine of another change.
type Compute func(context.Context, *Round) (*block.Block, RowsByKey, error)

// change is one call of LeaseCommit. Its tx and err are set before done is closed.
type change struct {
	ctx     context.Context //nolint:containedctx // another call's goroutine may run the change
	table   *meta.Table
	compute Compute
	// token is the sender's, or zero. A change that has one shares no round.
	token txn.Token
	// taken is set by the round that runs the change, or by its caller who leaves, whichever is first.
	taken atomic.Bool
	tx    sink.Txn
	err   error
	done  chan struct{}
}

func (c *change) take() bool { return !c.taken.Swap(true) }

// LeaseCommit runs a change under a table lease, and returns once the rows that compute makes for t are committed,
// or have failed. If an earlier commit has the token, it returns that one.
func (w *Writer) LeaseCommit(ctx context.Context, t *meta.Table, token txn.Token, compute Compute) (sink.Txn, error) {
	if token.Key != 0 {
		// A repeat that got past this check would find its own keys taken, and its commit would be refused.
		stored, _, err := w.Sink.CheckToken(ctx, t.ID, token, roundWait)
		if err != nil {
			return sink.Txn{}, err
		}
		if stored != nil {
			return sink.Txn{ID: stored.TxnID, Label: stored.Label}, nil
		}
	}
	c := &change{ctx: ctx, table: t, compute: compute, token: token, done: make(chan struct{})}
	b, first := w.changes.Join(txn.Use{TableID: t.ID, SchemaVersion: t.SchemaVersion}, func(changes *[]*change) bool {
		*changes = append(*changes, c)
		return true
	})
	if first && b.Queued() {
		go b.Run() // so that this caller can leave too. It runs no round unless one of its callers waits for that
	} else if first {
		b.Run()
	}
	select {
	case <-c.done:
	case <-ctx.Done():
		if withdrawn := c.take(); withdrawn {
			return sink.Txn{}, ctx.Err()
		}
		<-c.done
	}
	return c.tx, c.err
}

// runChanges runs a batch in as few rounds as it can. A change that came after the lease was asked for could miss async
// rows that were acknowledged in between, so it waits for the next batch.
func (w *Writer) runChanges(changes *[]*change) {
	for i, c := range *changes {
		if waits := c.take(); waits {
			w.runRound(c, (*changes)[i+1:])
		}
	}
}

// runRound runs a change, and those of the others that may share its commit.
func (w *Writer) runRound(own *change, others []*change) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(own.ctx), roundTime) // the clients of the other changes still wait
	defer cancel()
	r, changes := &Round{Written: RowsByKey{}, w: w, table: own.table}, []*change{own}
	tx, err := w.commitRound(ctx, r, func(ctx context.Context) *block.Block {
		rows := block.New(own.table.Types())
		r.apply(ctx, own, rows)
		if own.err == nil {
			r.token = own.token
		}
		for _, c := range others {
			if own.token.Key != 0 || rows.Bytes() >= roundBytes {
				break
			}
			if shares := c.token.Key == 0 && c.take(); shares {
				changes = append(changes, c)
				r.apply(ctx, c, rows)
			}
		}
		return rows
	})
	if tx.ID == 0 && doriserr.Is(err, doriserr.SchemaChanged) {
		err = ErrLateSchema
	} else if err != nil && !doriserr.Is(err, doriserr.Unknown) && !doriserr.Is(err, doriserr.TokenUsed) {
		err = errors.New(err.Error()) // without a kind, no caller blames its own rows for the round's failure
	}
	for _, c := range changes {
		if c.err == nil {
			c.tx, c.err = tx, err
		}
		close(c.done)
	}
}

// apply computes a change, and appends all of its rows or none.
func (r *Round) apply(ctx context.Context, c *change, all *block.Block) {
	rows, written, err := c.compute(ctx, r)
	c.err = err
	if err == nil {
		all.AppendBlock(rows)
		maps.Copy(r.Written, written)
	}
}

// commitRound commits the rows that compute makes, under a lease that keeps other commits out of the table.
func (w *Writer) commitRound(ctx context.Context, r *Round, compute func(context.Context) *block.Block) (tx sink.Txn, err error) {
	defer doriserr.Catch(w.Logger, &err)
	begin := asLease(internalBegin(r.table, leaseTime))
	if tx, err = w.Sink.Begin(ctx, begin); err != nil {
		return tx, err // a transaction that was begun nevertheless expires
	}
	_, err = w.drive(ctx, tx, commitOptions{wait: roundWait}, func(error) (payload, error) {
		written, err := w.underLease(ctx, begin, tx, r, func() (*sink.Written, error) {
			rows := compute(ctx)
			if rows.Rows() == 0 {
				return &sink.Written{}, nil
			}
			return w.Sink.Write(ctx, tx, r.table, rows, false)
		})
		return payload{written: written, token: r.token}, err
	})
	return tx, err
}

// asLease makes a begin ask for a lease on its table.
func asLease(begin *fepb.BeginRequest) *fepb.BeginRequest {
	begin.Uses = []*fepb.Use{{TableId: begin.TableId, SchemaVersion: begin.SchemaVersion, Read: true}}
	begin.WaitMs = roundWait.Milliseconds()
	begin.TableEpoch = 0 // a lease writes into the partitions as they are at its commit
	return begin
}

// underLease prepares r for reads, and renews the lease while write brings the rows to the replicas.
func (w *Writer) underLease(ctx context.Context, begin *fepb.BeginRequest, tx sink.Txn, r *Round, write func() (*sink.Written, error)) (_ *sink.Written, err error) {
	held, release := context.WithCancel(ctx)
	var renewing sync.WaitGroup
	defer renewing.Wait()
	defer release()
	renewing.Go(func() {
		for retry.Sleep(held, leaseRenewal) {
			_, _ = w.Sink.Begin(held, begin) // the commit is refused if the lease was lost
		}
	})
	if r.versions, err = w.Sink.AwaitEarlier(ctx, tx, roundWait); err != nil {
		return nil, err
	}
	r.table = w.withReplicas(ctx, r.table, tx)
	// The bases come first: a partition that the table gains after a change has read it must fail the commit.
	var bases []*fepb.Base
	for _, p := range r.table.Partitions {
		if v := r.versions[p.ID]; v > txn.FirstVersion {
			bases = append(bases, &fepb.Base{PartitionId: p.ID, Version: v})
		}
	}
	written, err := write()
	if err != nil {
		return nil, err
	}
	written.Bases = bases
	return written, nil
}
