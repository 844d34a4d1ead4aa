package storage

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// completion turns the pending rowsets of a partial update into whole ones, which are
// published in their place. Nothing names them before that, so a publish that is cut
// off starts over.
type completion struct {
	e *Engine
	t *tabletState
	// parts are the whole rowsets so far. staged has the data of the inline ones, of which
	// there is room for so many more bytes, and files the paths of the others.
	parts  []*tablet.Rowset
	staged *pebble.Batch
	room   int64
	files  []string
	// allowed is how many more bytes of whole rows the publish may make before it ends with
	// errPoolTooSmall; nil for any number.
	allowed *int
}

// close removes what was not published.
func (c *completion) close() {
	for _, path := range c.files {
		c.t.root.Unlink(path)
	}
	_ = c.staged.Close() // it fails only if it is closed
}

// commit moves the whole rowsets' data to the batch of the publish. From then on the files
// stay: a batch that fails may be durable.
func (c *completion) commit(b *pebble.Batch) error {
	c.files = nil
	return b.Apply(c.staged, nil)
}

// addPart is Engine.addPart for a rowset of a partial update.
func (c *completion) addPart(ctx context.Context, p *pk.Publish, rs *tablet.Rowset, version int64) (err error) {
	c.t.mu.Lock()
	pinned := &Snapshot{e: c.e, TabletID: c.t.id}
	pinned.hold(c.t, slices.Collect(c.t.graph.Live()))
	c.t.mu.Unlock()
	defer func() { err = errors.Join(err, pinned.Close()) }()
	out, err := c.newPart(rs, version, pinned.rowsets)
	if err != nil {
		return err
	}
	rows, err := c.read(ctx, rs)
	if err == nil {
		rows, err = projectPartial(rows, rs.Columns, out.Columns)
	}
	if err != nil {
		return err
	}
	m := &completer{p: p, before: *pinned, cols: out.Columns, rows: rows, step: firstStep(pinned.rowsets), allowed: c.allowed}
	m.before.db, m.before.rowsets = c.staged, slices.Concat(pinned.rowsets, c.parts)
	if err := c.write(ctx, m, out); err != nil {
		return err
	}
	c.parts = append(c.parts, out)
	p.EndPart()
	return nil
}

// read returns all of a pending rowset, which came in one message.
func (c *completion) read(ctx context.Context, rs *tablet.Rowset) (*block.Block, error) {
	rows := block.New(value.Types(rs.Columns))
	for b, err := range c.e.blocks(ctx, c.t.root.DB, c.t, rs, rs.Columns) {
		if err != nil {
			return nil, err
		}
		if rows.Rows() == 0 {
			rows = b
		} else {
			rows.AppendBlock(b)
		}
	}
	return rows, nil
}

// projectPartial gives rows of a partial update the table's columns want. They omit the new ones.
func projectPartial(rows *block.Block, have, want []value.Column) (*block.Block, error) {
	want = append(slices.Clip(want), rowset.GivenColumn)
	out, err := rows.Project(have, want)
	if err != nil || out == rows {
		return out, err
	}
	from, letters := make([]int, len(want)), make([]byte, len(want))
	for i := range want {
		from[i] = slices.IndexFunc(have, func(c value.Column) bool { return c.UniqueID == want[i].UniqueID })
	}
	given := block.New([]value.Type{rowset.GivenColumn.Type}).Col(0)
	for row := range rows.Rows() {
		for i, at := range from {
			if letters[i] = rowset.Omitted; at >= 0 {
				letters[i] = rows.Col(len(have) - 1).Raw(row)[at]
			}
		}
		given.AppendBytes(letters)
	}
	*out.Col(len(want) - 1) = *given
	return out, nil
}

// newPart is the whole form of a rowset, still without rows. It has the newest columns in
// the tablet: an ALTER and other loads may have overtaken this one.
func (c *completion) newPart(rs *tablet.Rowset, version int64, live []*tablet.Rowset) (out *tablet.Rowset, err error) {
	schema, cols := rs.SchemaVersion, rs.Columns[:len(rs.Columns)-1]
	for _, other := range live {
		if other.SchemaVersion > schema {
			schema, cols = other.SchemaVersion, other.Columns
		}
	}
	encoded := rowset.AppendColumns(nil, cols)
	out = &tablet.Rowset{Record: rowset.Record{
		Meta:      rowset.Meta{TabletID: rs.TabletID, PartitionID: rs.PartitionID, TxnID: rs.TxnID, SchemaVersion: schema},
		ColumnsID: rowset.HashColumns(encoded), Kind: rowset.Inline, OwnerEpoch: rs.OwnerEpoch,
		Start: version, End: version, Seq: uint32(len(c.parts)),
	}}
	if err := c.e.newID(&out.ID); err != nil {
		return nil, err
	}
	var known bool
	if out.Columns, known = c.t.root.columns(out.ColumnsID); known {
		return out, nil
	}
	out.Columns, err = rowset.DecodeColumns(encoded)
	return out, errors.Join(err, c.staged.Set(record.ColumnsKey(out.ColumnsID), encoded, nil))
}

// write stores the rows that m makes as the data of out.
func (c *completion) write(ctx context.Context, m *completer, out *tablet.Rowset) error {
	rows, err := m.next(ctx, out)
	if err != nil {
		return err
	}
	if m.done() && out.Bytes < min(c.e.opts.InlineLimitBytes, c.room) {
		data := block.AppendEncoded(nil, rows)
		out.Bytes, out.Checksum = int64(len(data)), rowset.Checksum(data)
		c.room -= out.Bytes
		return c.staged.Set(record.DataKey(out.TabletID, out.TxnID, out.ID), data, nil)
	}
	spec := &rowfile.Spec{Columns: out.Columns}
	spec.Blocks = func(yield func(*block.Block, error) bool) {
		for yield(rows, err) && err == nil && !m.done() {
			rows, err = m.next(ctx, out)
		}
	}
	sums, failed := c.e.writeFile(ctx, c.t, &out.Record, spec)
	if failed != nil {
		return cmp.Or(err, failed)
	}
	c.files = append(c.files, c.t.root.file(c.t.id, out.ID))
	return c.staged.Set(record.DataKey(out.TabletID, out.TxnID, out.ID), sums, nil)
}

// completer completes one rowset in steps, since a few narrow rows may meet very wide ones.
// The rows that come out do not depend on the steps.
type completer struct {
	p *pk.Publish
	// before is the tablet with the version's earlier parts.
	before Snapshot
	cols   []value.Column
	rows   *block.Block
	// from is the first row of the next step, which tries to take step rows.
	from, step int
	allowed    *int
}

const (
	// stepBytes is what a step aims at, in whole rows. It is given up at twice as much.
	stepBytes = 4 << 20
	// stepRows bounds the keys that a step looks up.
	stepRows = 1 << 16
	// maxSteps is how many steps of more than smallStep bytes run at a time. The publishes
	// that run take turns step by step.
	maxSteps  = 2
	smallStep = 256 << 10
)

// firstStep expects the rows of the rowset that has the widest.
func firstStep(rowsets []*tablet.Rowset) int {
	step := int64(stepRows)
	for _, rs := range rowsets {
		if rs.Rows > 0 && rs.Bytes > 0 {
			step = min(step, stepBytes*rs.Rows/rs.Bytes)
		}
	}
	return int(max(step, 1))
}

func (m *completer) done() bool { return m.from == m.rows.Rows() }

// next returns the next whole rows. It adds them to the publish and counts them in out.
func (m *completer) next(ctx context.Context, out *tablet.Rowset) (*block.Block, error) {
	from, left := m.from, m.rows.Rows()-m.from
	if left*(stepBytes/smallStep) > m.step {
		m.before.e.steps <- struct{}{}
		defer func() { <-m.before.e.steps }()
	}
	m.step = min(m.step, max(left, 1))
	whole, err := m.complete(ctx)
	for m.step > 1 && doriserr.Is(err, doriserr.ExceededLimit) {
		m.step = max(m.step/4, 1)
		whole, err = m.complete(ctx)
	}
	if err != nil {
		return nil, err
	}
	m.step = max(1, min(2*m.step, stepRows, (m.from-from)*(m.limit()/2)/(whole.Bytes()+1)))
	position := int(out.Rows)
	out.Rows += int64(whole.Rows())
	out.Bytes += int64(whole.Bytes())
	if err := m.before.state.root.CheckSpace(out.Bytes, true); err != nil {
		return nil, err
	}
	return whole, m.p.Add(m.cols, whole, position)
}

// limit bounds the old rows of a step that has several keys.
func (m *completer) limit() int { return int(min(2*stepBytes, m.before.e.opts.FlushMaxBytes)) }

// complete takes a step, which ends with the last row of a key.
func (m *completer) complete(ctx context.Context) (*block.Block, error) {
	keys, to := rowset.KeyColumns(m.cols), min(m.from+m.step, m.rows.Rows())
	for to < m.rows.Rows() && m.rows.CompareRows(keys, to-1, to) == 0 {
		to++
	}
	limit := m.limit()
	if m.step == 1 {
		limit = math.MaxInt
	}
	tight := m.allowed != nil && *m.allowed <= limit
	if tight {
		limit = *m.allowed
	}
	rows := m.rows.Slice(m.from, to)
	kept := pk.Kept(m.cols, rows)
	old := newAnswer(&m.before, kept, limit, nil)
	whole, err := m.p.Complete(m.cols, kept, rows, old.add, func() (*block.Block, error) { return old.finish(ctx) })
	if tight && doriserr.Is(err, doriserr.ExceededLimit) {
		return nil, errPoolTooSmall
	}
	if err != nil {
		return nil, err
	}
	if m.from = to; m.allowed != nil {
		*m.allowed -= whole.Bytes()
	}
	return whole, nil
}

// HasKeys reports which keys have a row at the last version that is published here. It
// reads only the index. Errors are those of Snapshot.
func (e *Engine) HasKeys(ctx context.Context, partitionID, tabletID int64, keys [][]byte) ([]bool, error) {
	found := make([]bool, len(keys))
	l := Lookup{PartitionID: partitionID, TabletID: tabletID, Version: e.PublishedVersion(partitionID)}
	_, err := e.lookup(ctx, l, func(v *pk.View, _ *answer) (err error) {
		for i := 0; i < len(keys) && err == nil; i++ {
			_, found[i], err = v.Find(keys[i])
		}
		return err
	})
	return found, err
}
