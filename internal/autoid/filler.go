package autoid

import (
	"context"
	"math"
	"sync"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/value"
)

// takeTimeout is how long rows wait for a leader, or for a row that may have one of their ids.
const takeTimeout = 30 * time.Second

// Filler numbers the rows that a node decodes. It is safe for concurrent use.
type Filler struct {
	// Take calls Counters.Take on the leader.
	Take func(context.Context, *fepb.TakeIDsRequest) (*fepb.TakeIDsReply, error)
	// passed maps a table's id to an id that its counter has reached. Rows that bring no
	// higher one need no call.
	passed sync.Map
}

// IDs are Count consecutive ids.
type IDs struct{ First, Count int64 }

// Fill gives an id to each row that has NULL in the table's AUTO_INCREMENT column, or 0 if
// zero is set. No id of the rows is given out afterwards.
func (f *Filler) Fill(ctx context.Context, t *meta.Table, rows *block.Block, zero bool) (IDs, error) {
	return f.fill(ctx, t, rows, zero, false)
}

// FillChecked is Fill for rows that are stored only if their keys are new. It first waits for the rows
// that have got any of their ids automatically.
func (f *Filler) FillChecked(ctx context.Context, t *meta.Table, rows *block.Block, zero bool) (IDs, error) {
	return f.fill(ctx, t, rows, zero, true)
}

func (f *Filler) fill(ctx context.Context, t *meta.Table, rows *block.Block, zero, checked bool) (IDs, error) {
	at := t.AutoColumn()
	if at < 0 {
		return IDs{}, nil
	}
	col := rows.Col(at)
	open := func(row int) bool { return col.IsNull(row) || zero && col.Int64(row) == 0 }
	r := &fepb.TakeIDsRequest{TableId: t.ID, Above: -1, Lowest: math.MaxInt64, Checked: checked && t.Columns[at].Key}
	for row := range rows.Rows() {
		if open(row) {
			r.Count++
		} else {
			r.Above, r.Lowest = max(r.Above, col.Int64(row)), min(r.Lowest, col.Int64(row))
		}
	}
	if passed, ok := f.passed.Load(t.ID); ok && !r.Checked && r.Count == 0 && r.Above <= passed.(int64) {
		return IDs{}, nil
	}
	last, err := f.take(ctx, r)
	if err != nil || r.Count == 0 {
		return IDs{}, err
	}
	if last > t.MaxAutoID() {
		return IDs{}, doriserr.New(doriserr.SchemaChanged, "column %s was widened during the load, and its ids no longer fit the old type: load again", t.Columns[at].Name)
	}
	ids := IDs{First: last - r.Count + 1, Count: r.Count}
	filled, next := block.New([]value.Type{col.Type()}).Col(0), ids.First
	for row := range rows.Rows() {
		if open(row) {
			filled.AppendInt64(next)
			next++
		} else {
			filled.AppendFrom(col, row)
		}
	}
	*col = *filled
	return ids, nil
}

// Await is FillChecked for rows that bring all their ids, from lowest to highest.
func (f *Filler) Await(ctx context.Context, t *meta.Table, lowest, highest int64) error {
	_, err := f.take(ctx, &fepb.TakeIDsRequest{TableId: t.ID, Above: highest, Lowest: lowest, Checked: true})
	return err
}

// Contested reports whether Await would have to wait.
func (f *Filler) Contested(ctx context.Context, t *meta.Table, lowest, highest int64) (bool, error) {
	if lowest > highest {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	reply, err := f.ask(ctx, &fepb.TakeIDsRequest{TableId: t.ID, Above: highest, Lowest: lowest, Checked: true})
	return reply.GetContested(), err
}

// Last is the highest id of a table that may be in use. It gives out none. Without an answer
// from the leader it is the end of the range that t has reserved.
func (f *Filler) Last(ctx context.Context, t *meta.Table) int64 {
	last, err := f.take(ctx, &fepb.TakeIDsRequest{TableId: t.ID, Above: -1})
	if err != nil {
		return max(t.AutoReserved, t.AutoStart-1)
	}
	return last
}

func (f *Filler) take(ctx context.Context, r *fepb.TakeIDsRequest) (last int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	reply, err := f.ask(ctx, r)
	for err == nil && reply.Contested {
		if slept := retry.Sleep(ctx, 50*time.Millisecond); !slept {
			return 0, doriserr.New(doriserr.Timeout, "timeout: AUTO_INCREMENT may have given ids from %d to %d to a load that has not ended: leave the ids out, or try again later", r.Lowest, r.Above)
		}
		reply, err = f.ask(ctx, r)
	}
	if err != nil {
		return 0, err
	}
	f.passed.Store(r.TableId, reply.Last)
	return reply.Last, nil
}

func (f *Filler) ask(ctx context.Context, r *fepb.TakeIDsRequest) (*fepb.TakeIDsReply, error) {
	reply, err := f.Take(ctx, r)
	if doriserr.Is(err, doriserr.Unknown) { // the fate of the ids, not that of the rows
		return nil, doriserr.New(doriserr.Timeout, "timeout: no frontend gave out AUTO_INCREMENT ids, and the rows were not stored: %s", err.Error())
	}
	return reply, err
}
