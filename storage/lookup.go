package storage

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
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

// RowsByKey returns the rows of full keys (pk.AppendKey) in the order of the keys, and for
// each row the index of its key.
func (e *Engine) RowsByKey(ctx context.Context, l Lookup, keys [][]byte) (rows *block.Block, found []int32, err error) {
	rows, found, err = e.rowsByKey(ctx, l, keys)
	return rows, found, e.noteLookupDamage(l, err)
}

// rowsByKey leaves damage to its caller, who may hold the partition's lock.
func (e *Engine) rowsByKey(ctx context.Context, l Lookup, keys [][]byte) (rows *block.Block, found []int32, err error) {
	rows, err = e.lookup(ctx, l, func(v *pk.View, a *answer) error {
		found = nil
		for i := 0; i < len(keys) && ctx.Err() == nil; i++ {
			hit, live, err := v.Find(keys[i])
			if live {
				found, err = append(found, int32(i)), a.add(hit)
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
	rows, err := e.lookup(ctx, l, func(v *pk.View, a *answer) error {
		return v.Walk(r, func() bool { return len(a.order) < limit && ctx.Err() == nil }, a.add)
	})
	return rows, e.noteLookupDamage(l, err)
}

func (e *Engine) noteLookupDamage(l Lookup, err error) error {
	if err == nil {
		return nil
	}
	if t := e.tablet(l.TabletID); t != nil {
		return e.noteDamage(t, err)
	}
	return err
}

// lookup returns the rows that search adds to an answer. It may stop early once ctx ends,
// and may be called again with a new answer.
func (e *Engine) lookup(ctx context.Context, l Lookup, search func(*pk.View, *answer) error) (*block.Block, error) {
	rows, err := e.lookupOnce(ctx, l, search)
	if err != nil && pebble.IsCorruptionError(err) {
		return e.lookupOnce(ctx, l, search) // see disk.Root.checkTable
	}
	return rows, err
}

func (e *Engine) lookupOnce(ctx context.Context, l Lookup, search func(*pk.View, *answer) error) (_ *block.Block, err error) {
	if rows, err := e.lookupStored(ctx, l, search); !errors.Is(err, errNeedsPin) {
		return rows, err
	}
	s, err := e.pin(ctx, l.PartitionID, l.TabletID, l.Version)
	if err != nil {
		return nil, err
	}
	defer func() {
		if cerr := s.Close(); err == nil {
			err = cerr
		}
	}()
	a := newAnswer(s, l.Columns, cmp.Or(l.MaxBytes, maxAnswerBytes), l.Spare)
	if len(s.rowsets) == 0 {
		return a.rows, nil
	}
	if !pk.Unique(s.rowsets[0].Columns) {
		return nil, conflict("cannot read tablet %d by key: its table has no UNIQUE KEY", l.TabletID)
	}
	v, err := s.state.index(s.indexGen).View(s.db, min(l.Version, s.last))
	if err != nil {
		return nil, err
	}
	if err := errors.Join(search(v, a), v.Close(), ctx.Err()); err != nil {
		return nil, err
	}
	if a.needsFile() {
		select {
		case e.fileLookups <- struct{}{}:
			defer func() { <-e.fileLookups }()
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return a.finish(ctx)
}

// maxFileLookups is how many lookups read files at a time. Each holds a row group in memory.
const maxFileLookups = 2

func (a *answer) needsFile() bool {
	for rs := range a.missing {
		if rs.Kind == rowset.File {
			return true
		}
	}
	return false
}

var errNeedsPin = errors.New("the row store alone cannot answer")

// lookupStored is lookup for the newest rows of a row store. An iterator is a moment of its
// own; to pin every rowset and a snapshot would cost as much as the search.
func (e *Engine) lookupStored(ctx context.Context, l Lookup, search func(*pk.View, *answer) error) (*block.Block, error) {
	v, err := e.newestView(ctx, l)
	if err != nil {
		return nil, err
	}
	a := newAnswer(nil, l.Columns, cmp.Or(l.MaxBytes, maxAnswerBytes), l.Spare)
	if err := errors.Join(search(v, a), v.Close(), ctx.Err()); err != nil {
		return nil, err
	}
	return a.rows, nil
}

func (e *Engine) newestView(ctx context.Context, l Lookup) (*pk.View, error) {
	t, err := e.lockForRead(ctx, l.PartitionID, l.TabletID, l.Version)
	if t == nil {
		return nil, cmp.Or(err, errNeedsPin)
	}
	defer t.mu.Unlock()
	if !t.graph.Unique() || l.Version < t.graph.Last() {
		return nil, errNeedsPin
	}
	return t.index(t.indexGen).View(t.root.DB, t.graph.Last())
}

// maxAnswerBytes bounds the rows of one lookup.
const maxAnswerBytes = 512 << 20

// answer collects the rows of a lookup: at once from the row store, the others in the end,
// with one read of each rowset that has some.
type answer struct {
	s       *Snapshot
	most    int
	decoder pk.RowDecoder
	rows    *block.Block
	// order says, for each place in the answer, which of rows belongs there.
	order   []int32
	missing map[*tablet.Rowset][]missingRow
}

// newAnswer collects its rows in the memory of a block, unless that is nil.
func newAnswer(s *Snapshot, cols []value.Column, most int, rows *block.Block) *answer {
	if rows == nil {
		rows = new(block.Block)
	}
	rows.Reuse(value.Types(cols))
	return &answer{s: s, decoder: pk.RowDecoder{Columns: cols}, rows: rows, most: most}
}

type missingRow struct {
	pk.Row
	key   string
	place int
}

func (a *answer) add(hit pk.Hit) error {
	a.order = append(a.order, int32(a.rows.Rows()))
	if done, err := a.decoder.Append(a.rows, hit.Stored); done || err != nil {
		return errors.Join(err, a.checkSize())
	}
	if a.s == nil {
		return errNeedsPin
	}
	rs := tablet.Holder(a.s.rowsets, hit.Row, math.MaxInt64)
	if rs == nil {
		return corrupt("the key index of tablet %d names a row of version %d, which no rowset has", a.s.TabletID, hit.Version)
	}
	if a.missing == nil {
		a.missing = map[*tablet.Rowset][]missingRow{}
	}
	a.missing[rs] = append(a.missing[rs], missingRow{hit.Row, string(hit.Key), len(a.order) - 1})
	return nil
}

func (a *answer) checkSize() error {
	if a.rows.Bytes() > a.most {
		return doriserr.New(doriserr.ExceededLimit, "the rows of these keys take more than %d bytes: name fewer at a time", a.most)
	}
	return nil
}

func (a *answer) finish(ctx context.Context) (*block.Block, error) {
	if a.missing == nil {
		return a.rows, nil
	}
	for rs, rows := range a.missing {
		read := a.readInline
		if rs.Kind == rowset.File {
			read = a.readFile
		}
		if err := read(ctx, rs, rows); err != nil {
			return nil, err
		}
	}
	if len(a.order) == a.rows.Rows() && slices.IsSorted(a.order) {
		return a.rows, nil
	}
	return a.rows.Gather(a.order), nil
}

// put fills a place with the i-th row of a block.
func (a *answer) put(place int, b *block.Block, i int) error {
	a.order[place] = int32(a.rows.Rows())
	a.rows.AppendRow(b, i)
	return a.checkSize()
}

func (a *answer) readInline(ctx context.Context, rs *tablet.Rowset, rows []missingRow) error {
	for b, err := range a.s.e.blocks(ctx, a.s.db, a.s.state, rs, a.decoder.Columns) {
		if err != nil {
			return err
		}
		for _, row := range rows {
			if int(row.Position()) >= b.Rows() {
				return errNotInRowset(rs)
			}
			if err := a.put(row.place, b, int(row.Position())); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *answer) readFile(ctx context.Context, rs *tablet.Rowset, rows []missingRow) error {
	places, addresses := map[string][]int{}, map[pk.Row]bool{}
	for _, row := range rows {
		places[row.key], addresses[row.Row] = append(places[row.key], row.place), true
	}
	f := fileOf(a.s.state, rs)
	setDead(&f, rs, slices.SortedFunc(maps.Keys(addresses), pk.Row.Compare))
	f.Keys = block.New(value.Types(slices.DeleteFunc(slices.Clone(rs.Columns), func(c value.Column) bool { return !c.Key })))
	for key := range places {
		if err := pk.DecodeKey(f.Keys, []byte(key)); err != nil {
			return err
		}
	}
	// The rows come in any order, and their keys tell them apart.
	cols := slices.DeleteFunc(slices.Clone(rs.Columns), func(c value.Column) bool {
		return !c.Key && !slices.ContainsFunc(a.decoder.Columns, func(want value.Column) bool { return want.UniqueID == c.UniqueID })
	})
	keyCols := rowset.KeyColumns(cols)
	var key []byte
	for b, err := range a.s.e.codec.Read(ctx, f, cols) {
		if err != nil {
			return err
		}
		wanted, err := b.Project(cols, a.decoder.Columns)
		if err != nil {
			return err
		}
		first := a.rows.Rows()
		a.rows.AppendBlock(wanted)
		if err := a.checkSize(); err != nil {
			return err
		}
		for i := range b.Rows() {
			key = pk.AppendKey(key[:0], b, keyCols, i)
			for n, place := range places[string(key)] {
				if n == 0 {
					a.order[place] = int32(first + i)
				} else if err := a.put(place, wanted, i); err != nil {
					return err
				}
			}
			delete(places, string(key))
		}
	}
	if len(places) > 0 {
		return errNotInRowset(rs)
	}
	return nil
}

func errNotInRowset(rs *tablet.Rowset) error {
	return corrupt("rowset %s of tablet %d lacks a row that the key index names", rs.ID, rs.TabletID)
}

// visibleAt says that a version was visible at a time.
type visibleAt struct{ version, ms int64 }

// sweepIndex gives up reads by key below the version that was visible StaleSweep ago, and
// measures what is left.
func (e *Engine) sweepIndex(t *tabletState) (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.DroppedMs != 0 || !t.graph.Unique() {
		return nil
	}
	now, visible, oldest := e.opts.Now().UnixMilli(), min(e.mergeLimit(t), t.graph.Last()), int64(0)
	t.visibleSince = append(t.visibleSince, visibleAt{visible, now})
	for len(t.visibleSince) > 0 && now-t.visibleSince[0].ms >= e.opts.StaleSweep.Milliseconds() {
		oldest, t.visibleSince = min(t.visibleSince[0].version, visible), t.visibleSince[1:]
	}
	x, b := t.index(t.indexGen), t.root.DB.NewBatch()
	defer b.Close()
	t.indexBytes, err = x.DiskBytes()
	if err := errors.Join(err, x.Trim(b, oldest)); err != nil || b.Empty() {
		return err
	}
	return t.root.Apply(b)
}
