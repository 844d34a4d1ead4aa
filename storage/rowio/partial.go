package rowio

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

// Completion turns the pending rowsets of a partial update into whole ones, or merges their
// points. The results are published in their place. Nothing names them before that, so a
// publish that is cut off starts over.
type Completion struct {
	Store *Store
	// Staged is an indexed batch, which takes the data of the whole rowsets.
	Staged *pebble.Batch
	// NewID names a rowset.
	NewID func(*rowset.ID) error
	// A rowset stays inline if it is smaller than InlineBytes and than Room, which it then reduces.
	InlineBytes, Room int64
	// MaxStepBytes bounds the old rows of a step that has several keys.
	MaxStepBytes int
	// Steps has a slot for each step above SmallStep that may run. The publishes take turns step by step.
	Steps chan struct{}
	// Allowed is how many more bytes of whole rows it may make before it ends with ErrTooWide; nil for any number.
	Allowed *int

	// Parts are the whole rowsets so far.
	Parts []*tablet.Rowset
	// Hit are the older rowsets that have rows which the predicates of MergePoints hide.
	Hit   []*tablet.Rowset
	files []rowset.ID
}

// ErrTooWide says that a partial update has met rows that are much wider than the average.
var ErrTooWide = errors.New("the publish needs more memory than it was allowed")

// Close removes what was not published.
func (c *Completion) Close() {
	for _, id := range c.files {
		c.Store.Remove(id)
	}
	_ = c.Staged.Close() // it fails only if it is closed
}

// Commit moves the whole rowsets' data to the batch of the publish. From then on the files
// stay: a batch that fails may be durable.
func (c *Completion) Commit(b *pebble.Batch) error {
	c.files = nil
	return b.Apply(c.Staged, nil)
}

// Add is Reader.AddToIndex for a rowset of a partial update. before has the tablet's live rowsets.
func (c *Completion) Add(ctx context.Context, p *pk.Publish, before Reader, rs *tablet.Rowset, version int64) error {
	out, err := c.newPart(rs, version, before.Rowsets)
	if err != nil {
		return err
	}
	rows, err := before.ReadAll(ctx, rs)
	if err == nil {
		rows, err = projectPartial(rows, rs.Columns, out.Columns)
	}
	if err != nil {
		return err
	}
	m := &completer{Completion: c, p: p, before: before, cols: out.Columns, rows: rows, step: FirstStep(before.Rowsets)}
	m.before.DB, m.before.Rowsets = c.Staged, slices.Concat(before.Rowsets, c.Parts)
	if err := c.write(ctx, m, out); err != nil {
		return err
	}
	c.Parts = append(c.Parts, out)
	p.EndPart()
	return nil
}

// ReadAll returns all of a pending rowset, which came in one message.
func (r *Reader) ReadAll(ctx context.Context, rs *tablet.Rowset) (*block.Block, error) {
	rows := block.New(value.Types(rs.Columns))
	for b, err := range r.Read(ctx, rs, rs.Columns) {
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
		from[i] = block.PlaceOf(have, want[i].UniqueID)
	}
	given := block.NewColumn(rowset.GivenColumn.Type)
	for row := range rows.Rows() {
		for i, at := range from {
			letters[i] = rowset.Omitted
			if at >= 0 {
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
func (c *Completion) newPart(rs *tablet.Rowset, version int64, live []*tablet.Rowset) (out *tablet.Rowset, err error) {
	schema, cols := rs.SchemaVersion, rs.Columns
	if rs.Partial() {
		cols = cols[:len(cols)-1]
	}
	for _, other := range live {
		if other.SchemaVersion > schema {
			schema, cols = other.SchemaVersion, other.Columns
		}
	}
	encoded := rowset.AppendColumns(nil, cols)
	out = &tablet.Rowset{Record: rowset.Record{
		Meta:      rowset.Meta{TabletID: rs.TabletID, PartitionID: rs.PartitionID, TxnID: rs.TxnID, SchemaVersion: schema},
		ColumnsID: rowset.HashColumns(encoded), Kind: rowset.Inline, OwnerEpoch: rs.OwnerEpoch,
		Start: version, End: version, Seq: uint32(len(c.Parts)),
	}}
	if err := c.NewID(&out.ID); err != nil {
		return nil, err
	}
	var known bool
	out.Columns, known = c.Store.Root.Columns(out.ColumnsID)
	if known {
		return out, nil
	}
	out.Columns, err = rowset.DecodeColumns(encoded)
	return out, errors.Join(err, c.Staged.Set(record.ColumnsKey(out.ColumnsID), encoded, nil))
}

// write stores the rows that m makes as the data of out.
func (c *Completion) write(ctx context.Context, m *completer, out *tablet.Rowset) error {
	rows, err := m.next(ctx, out)
	if err != nil {
		return err
	}
	if m.done() && c.fitsInline(out) {
		return c.stageInline(out, rows)
	}
	failed := c.stageFile(ctx, out, func(yield func(*block.Block, error) bool) {
		for yield(rows, err) && err == nil && !m.done() {
			rows, err = m.next(ctx, out)
		}
	})
	return cmp.Or(err, failed)
}

func (c *Completion) fitsInline(out *tablet.Rowset) bool {
	return out.Bytes < min(c.InlineBytes, c.Room)
}

func (c *Completion) stageInline(out *tablet.Rowset, rows *block.Block) error {
	data := block.AppendEncoded(nil, rows)
	out.Bytes, out.Checksum = int64(len(data)), rowset.Checksum(data)
	c.Room -= out.Bytes
	return c.Staged.Set(record.DataKey(out.TabletID, out.TxnID, out.ID), data, nil)
}

func (c *Completion) stageFile(ctx context.Context, out *tablet.Rowset, blocks rowfile.Blocks) error {
	sums, err := c.Store.WriteFile(ctx, &out.Record, &rowfile.Spec{Columns: out.Columns, Blocks: blocks})
	if err != nil {
		return err
	}
	c.files = append(c.files, out.ID)
	return c.Staged.Set(record.DataKey(out.TabletID, out.TxnID, out.ID), sums, nil)
}

// completer completes one rowset in steps, since a few narrow rows may meet very wide ones.
// The rows that come out do not depend on the steps.
type completer struct {
	*Completion
	p *pk.Publish
	// before is the tablet with the version's earlier parts.
	before Reader
	cols   []value.Column
	rows   *block.Block
	// from is the first row of the next step, which tries to take step rows.
	from, step int
}

const (
	// StepBytes is what a step aims at, in whole rows. It is given up at twice as much.
	StepBytes = 4 << 20
	// stepRows bounds the keys that a step looks up.
	stepRows = 1 << 16
	// SmallStep is the size, in bytes, up to which a step needs no slot.
	SmallStep = 256 << 10
)

// FirstStep is the number of rows of a first step. It expects them to be like those of the widest rowset.
func FirstStep(rowsets []*tablet.Rowset) int {
	step := int64(stepRows)
	for _, rs := range rowsets {
		if rs.Rows > 0 && rs.Bytes > 0 {
			step = min(step, StepBytes*rs.Rows/rs.Bytes)
		}
	}
	return int(max(step, 1))
}

func (m *completer) done() bool { return m.from == m.rows.Rows() }

// next returns the next whole rows. It adds them to the publish and counts them in out.
func (m *completer) next(ctx context.Context, out *tablet.Rowset) (*block.Block, error) {
	from, left := m.from, m.rows.Rows()-m.from
	if left*(StepBytes/SmallStep) > m.step {
		m.Steps <- struct{}{}
		defer func() { <-m.Steps }()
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
	m.step = max(1, min(2*m.step, stepRows, (m.from-from)*(m.MaxStepBytes/2)/(whole.Bytes()+1)))
	position := int(out.Rows)
	out.Rows += int64(whole.Rows())
	out.Bytes += int64(whole.Bytes())
	if err := m.Store.Root.CheckSpace(out.Bytes, true); err != nil {
		return nil, err
	}
	return whole, m.p.Add(m.cols, whole, position)
}

// complete takes a step, which ends with the last row of a key.
func (m *completer) complete(ctx context.Context) (*block.Block, error) {
	keys, to := rowset.KeyColumns(m.cols), min(m.from+m.step, m.rows.Rows())
	for to < m.rows.Rows() && m.rows.CompareRows(keys, to-1, to) == 0 {
		to++
	}
	limit := m.MaxStepBytes
	if m.step == 1 {
		limit = math.MaxInt
	}
	tight := m.Allowed != nil && *m.Allowed <= limit
	if tight {
		limit = *m.Allowed
	}
	rows := m.rows.Slice(m.from, to)
	kept := pk.Kept(m.cols, rows)
	old := NewAnswer(&m.before, kept, limit, nil)
	whole, err := m.p.Complete(m.cols, kept, rows, old.Add, func() (*block.Block, error) { return old.Finish(ctx) })
	if tight && doriserr.Is(err, doriserr.ExceededLimit) {
		return nil, ErrTooWide
	}
	if err != nil {
		return nil, err
	}
	m.from = to
	if m.Allowed != nil {
		*m.Allowed -= whole.Bytes()
	}
	return whole, nil
}
