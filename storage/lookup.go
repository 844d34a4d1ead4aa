package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/pk"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowio"
	"dorisgo/value"
)

// Lookup says where to read rows of a UNIQUE tablet by key. A version can be read for
// Options.StaleSweep after a later one became visible. Errors are those of Snapshot.
type Lookup struct {
	PartitionID, TabletID, Version int64
	// Columns are those of the answer, found as block.Project finds them.
	Columns []value.Column
	// MaxBytes bounds the answer, which is ExceededLimit beyond it; 0 for 512 MiB.
	MaxBytes int
	// Spare, if it is set, is a block whose memory the answer may take.
	Spare *block.Block
}

// RowsByKey returns the rows of full keys (block.Block.AppendKey) in the order of the keys, and for
// each row the index of its key.
func (e *Engine) RowsByKey(ctx context.Context, l Lookup, keys [][]byte) (rows *block.Block, found []int32, err error) {
	rows, err = e.lookup(ctx, l, func(v *pk.View, a *rowio.Answer) error {
		found = nil
		for i := 0; i < len(keys) && ctx.Err() == nil; i++ {
			hit, live, err := v.Find(keys[i])
			if live {
				found, err = append(found, int32(i)), a.Add(hit)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	return rows, found, err
}

// RowsInRange returns the first rows of a range of keys, in its order.
func (e *Engine) RowsInRange(ctx context.Context, l Lookup, r pk.Range, limit int) (*block.Block, error) {
	return e.lookup(ctx, l, func(v *pk.View, a *rowio.Answer) error {
		return v.Walk(r, func() bool { return a.Len() < limit && ctx.Err() == nil }, a.Add)
	})
}

// lookup returns the rows that search adds to an answer. It may stop early once ctx ends,
// and may be called again with a new answer.
func (e *Engine) lookup(ctx context.Context, l Lookup, search func(*pk.View, *rowio.Answer) error) (*block.Block, error) {
	rows, err := e.lookupOnce(ctx, l, search)
	if err != nil && pebble.IsCorruptionError(err) {
		return e.lookupOnce(ctx, l, search) // see disk.Root.checkTable
	}
	if errors.Is(err, keyrun.ErrDamaged) { // the tablet is about to go out of service, and another replica can answer
		err = fmt.Errorf("%w: %w", &replica.BehindError{TabletID: l.TabletID, Version: l.Version, Hole: 2}, err)
	}
	return rows, err
}

func (e *Engine) lookupOnce(ctx context.Context, l Lookup, search func(*pk.View, *rowio.Answer) error) (_ *block.Block, err error) {
	if rows, err := e.lookupStored(ctx, l, search); !errors.Is(err, rowio.ErrNeedsRowsets) {
		return rows, err
	}
	s, err := e.View(ctx, l.PartitionID, l.TabletID, l.Version)
	if err != nil {
		return nil, err
	}
	defer func() { err = cmp.Or(err, s.Close()) }()
	a := rowio.NewAnswer(e.fetching(s), l.Columns, cmp.Or(l.MaxBytes, maxAnswerBytes), l.Spare)
	if len(s.Rowsets) == 0 {
		return a.Finish(ctx)
	}
	defer func() { err = s.NoteDamage(err) }() // after the slot below is free: it may wait for a publish
	if !s.Unique() {
		return nil, conflict("cannot read tablet %d by key: its table has no UNIQUE KEY", l.TabletID)
	}
	v, err := s.IndexView()
	if err != nil {
		return nil, err
	}
	if err := errors.Join(search(v, a), v.Close(), ctx.Err()); err != nil {
		return nil, err
	}
	if a.NeedsFile() {
		select {
		case e.fileLookups <- struct{}{}:
			defer func() { <-e.fileLookups }()
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return a.Finish(ctx)
}

// fetching returns a view's reader, with Options.Fetch.
func (e *Engine) fetching(v *replica.View) *rowio.Reader {
	if e.opts.Fetch != nil {
		v.Fetch = func(ctx context.Context, f rowio.Fetch) (bool, error) {
			return e.opts.Fetch(ctx, &Snapshot{Live: &rowio.Live{Reader: &v.Reader}, TabletID: v.Store.TabletID, view: v}, f)
		}
	}
	return &v.Reader
}

// maxFileLookups is how many lookups read files at a time. Each holds a row group in memory.
const maxFileLookups = 2

// lookupStored is lookup for the newest rows of a row store. An iterator is a moment of its
// own; to pin every rowset and a snapshot would cost as much as the search.
func (e *Engine) lookupStored(ctx context.Context, l Lookup, search func(*pk.View, *rowio.Answer) error) (*block.Block, error) {
	t, err := e.forRead(ctx, l.PartitionID, l.TabletID, l.Version)
	if t == nil {
		return nil, cmp.Or(err, rowio.ErrNeedsRowsets)
	}
	v, err := t.NewestIndex(l.Version)
	if err != nil {
		return nil, err
	}
	a := rowio.NewAnswer(nil, l.Columns, cmp.Or(l.MaxBytes, maxAnswerBytes), l.Spare)
	if err := errors.Join(search(v, a), v.Close(), ctx.Err()); err != nil {
		return nil, err
	}
	return a.Finish(ctx)
}

// maxAnswerBytes bounds the rows of one lookup.
const maxAnswerBytes = 512 << 20

// HasKeys reports which keys have a row at the last version that is published here. It
// reads only the index. Errors are those of Snapshot.
func (e *Engine) HasKeys(ctx context.Context, partitionID, tabletID int64, keys [][]byte) ([]bool, error) {
	found := make([]bool, len(keys))
	l := Lookup{PartitionID: partitionID, TabletID: tabletID, Version: e.PublishedVersion(partitionID)}
	_, err := e.lookup(ctx, l, func(v *pk.View, _ *rowio.Answer) (err error) {
		for i := 0; i < len(keys) && err == nil; i++ {
			_, found[i], err = v.Find(keys[i])
		}
		return err
	})
	return found, err
}
