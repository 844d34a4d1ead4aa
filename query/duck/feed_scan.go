package duck

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/block"
	"dorisgo/block/extsort"
	"dorisgo/value"
)

// fedRelation is a relation that the engine reads from Go's memory. Its units are the Blocks, and then
// those of the Feed.
type fedRelation struct {
	TableInput
	conn *conn
	ctx  context.Context
	// chunkBytes bounds a chunk, unless it is one row or comes from a CodedReader.
	chunkBytes int
}

// errLastUnit ends a feed that does not know the number of its units.
var errLastUnit = errors.New("duck: there are no more units")

// feed makes the Blocks and the Feed of in a relation of the connection. That takes no statement.
func (c *conn) feed(ctx context.Context, in TableInput, chunkBytes int) error {
	for _, b := range in.Blocks {
		if err := checkBlock(in.Name, b, in.Columns); err != nil {
			return err
		}
	}
	if in.Feed == nil {
		in.Feed = &Feed{}
	}
	c.fed[in.Name] = &fedRelation{TableInput: in, conn: c, ctx: ctx, chunkBytes: chunkBytes}
	return nil
}

func (r *fedRelation) units() int { return len(r.Blocks) + r.Feed.Units }

// feedScan is one pass over a fedRelation.
type feedScan struct {
	*fedRelation
	// picks are the indexes of the columns that it reads, and picked those columns.
	picks  []int
	picked []value.Column
	// taken counts the units that threads have taken, and threads those that read the Feed and have not yielded.
	taken, threads atomic.Int64
}

// feedThread is one thread's part in a feedScan.
type feedThread struct {
	// mu orders the calls, which come one after the other from any thread of the engine.
	mu     sync.Mutex
	reader UnitReader
	// rows are given from row at on; vectors are their columns that the scan reads.
	rows    *block.Block
	vectors []*block.Column
	at      int
	// codes are those of a CodedReader.
	codes  [][]int32
	shared dictionaries
	// pins hold the texts of the unit.
	pins     runtime.Pinner
	throttle throttle
}

// fill leaves the chunk empty at the end.
func (t *feedThread) fill(s *feedScan, chunk mapping.DataChunk) (err error) {
	defer func() {
		if p := recover(); p != nil { // it must not pass DuckDB's frames
			err = fmt.Errorf("BUG: reading relation %q panicked: %v", s.Name, p)
		}
	}()
	t.mu.Lock()
	defer t.mu.Unlock()
	most := vectorSize
	if s.Feed.Background {
		most = t.throttle.next(&s.conn.turns.demand)
	}
	for t.rows == nil || t.at == t.rows.Rows() {
		if yielded := t.reader != nil && t.throttle.yields(&s.threads); yielded {
			return nil
		}
		switch err := t.takeUnit(s); {
		case errors.Is(err, errLastUnit):
			return nil
		case err != nil:
			return err
		}
	}
	n := min(t.rows.Rows()-t.at, most)
	if t.codes == nil && t.rows.Bytes() > s.chunkBytes {
		width := extsort.RowWidths(t.rows)
		n = extsort.Fitting(n, s.chunkBytes, func(i int) int { return width(t.at + i) })
	}
	for i, v := range t.vectors {
		vec := mapping.DataChunkGetVector(chunk, mapping.IdxT(i))
		if t.codes == nil || len(t.codes[i]) == 0 {
			fillVector(vec, &t.pins, v, t.at, t.at+n)
		} else if err := t.shared.fill(vec, &t.pins, v, t.codes[i][t.at:t.at+n]); err != nil {
			return err
		}
	}
	mapping.DataChunkSetSize(chunk, mapping.IdxT(n))
	t.at += n
	return nil
}

func (t *feedThread) takeUnit(s *feedScan) (err error) {
	t.pins.Unpin()
	t.shared.free()
	t.rows, t.vectors, t.codes, t.at = nil, t.vectors[:0], nil, 0
	unit := int(s.taken.Add(1)) - 1
	switch {
	case unit >= s.units():
		return errLastUnit
	case s.ctx.Err() != nil: // the engine notices an interruption only between chunks
		return context.Cause(s.ctx)
	case unit < len(s.Blocks):
		t.rows = s.Blocks[unit]
		for _, i := range s.picks {
			t.vectors = append(t.vectors, t.rows.Col(i))
		}
		return nil
	case t.reader == nil:
		s.threads.Add(1)
		t.reader = s.Feed.Open(s.picks)
	}
	if coded, ok := t.reader.(CodedReader); ok {
		t.rows, t.codes, err = coded.ReadCoded(s.ctx, unit-len(s.Blocks))
	} else {
		t.rows, err = t.reader.Read(s.ctx, unit-len(s.Blocks))
	}
	if err != nil || t.rows == nil || t.rows.Rows() == 0 {
		return err
	}
	for i := range t.rows.NumCols() {
		t.vectors = append(t.vectors, t.rows.Col(i))
	}
	return checkBlock(s.Name, t.rows, s.picked)
}

func (t *feedThread) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.throttle.stop()
	t.pins.Unpin()
	t.shared.free()
	if t.reader != nil {
		t.reader.Close()
	}
}
