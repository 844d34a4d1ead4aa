package exec

import (
	"cmp"
	"context"
	"iter"
	"log/slog"
	"math"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/share"
	"dorisgo/query/duck"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/storage/tablescan"
	"dorisgo/value"
)

// maxCopies is how many scans may bypass the engine at a time. Each keeps its tablets pinned and
// a row group in memory for as long as its client needs. Further ones are ordinary queries.
const maxCopies = 16

// pieceBytes is about how much of a row group goes into a message. It is copied several times on
// its way, and should stay in the processor's cache.
const pieceBytes = 480 << 10

// Scan is Query for a caller in this process, whose request may have picks. Each block is valid
// during its call.
func (e *Executor) Scan(ctx context.Context, r *bepb.QueryRequest, take func(*block.Block) error) error {
	ctx = share.WithUser(ctx, r.User)
	if copied, err := e.copyRows(ctx, r, take); copied {
		return err
	}
	return e.query(ctx, r, decoding(take))
}

// decoding is the sender that gives blocks to take.
func decoding(take func(*block.Block) error) sender {
	var b *block.Block
	return func(c *bepb.QueryChunk) error {
		if c.Block == nil {
			b = block.New(value.Types(schema.FromPB(c.Columns)))
			return nil
		}
		b.Reset()
		if _, err := block.DecodeAppend(b, c.Block); err != nil {
			return err
		}
		return take(b)
	}
}

// sendCopy is copyRows for another node. The columns go with the first rows, so that it can turn
// to another replica until then. send must not keep a chunk.
func (e *Executor) sendCopy(ctx context.Context, r *bepb.QueryRequest, send sender) (copied bool, err error) {
	head := &bepb.QueryChunk{Columns: schema.ToPB(picked(r))}
	var scratch block.Block
	chunk := &bepb.QueryChunk{}
	copied, err = e.copyRows(ctx, r, func(b *block.Block) error {
		if head != nil {
			if err := send(head); err != nil {
				return err
			}
			head = nil
		}
		for piece := range pieces(b, &scratch) {
			chunk.Block = block.AppendEncoded(chunk.Block[:0], piece)
			if err := send(chunk); err != nil {
				return err
			}
		}
		return nil
	})
	if copied && err == nil && head != nil {
		err = send(head)
	}
	return copied, err
}

// pieces cuts a block into those of about pieceBytes. It may yield scratch, or b itself.
func pieces(b, scratch *block.Block) iter.Seq[*block.Block] {
	return func(yield func(*block.Block) bool) {
		step := max(1, b.Rows()/(1+b.Bytes()/pieceBytes))
		if step >= b.Rows() {
			yield(b)
			return
		}
		for from := 0; from < b.Rows(); from += step {
			scratch.Reuse(b.Types())
			scratch.AppendRange(b, from, min(from+step, b.Rows()))
			if !yield(scratch) {
				return
			}
		}
	}
}

// picked are the columns that a request picks.
func picked(r *bepb.QueryRequest) (cols []value.Column) {
	all := schema.FromPB(r.Tables[0].Columns)
	for _, i := range r.Picks {
		cols = append(cols, all[i])
	}
	return cols
}

// copier reads rows from storage into blocks, at the pace of their reader.
type copier struct {
	*fragment
	cols []value.Column
	take func(*block.Block) error
	cold bool
}

// copyRows gives the rows of a request with picks to take. It reports false, and has done
// nothing, if the request is for the engine.
func (e *Executor) copyRows(ctx context.Context, r *bepb.QueryRequest, take func(*block.Block) error) (copied bool, err error) {
	if len(r.Picks) == 0 || r.Tables[0].Plain {
		return false, nil
	}
	defer e.copies.Add(-1)
	if e.copies.Add(1) > maxCopies {
		return false, nil
	}
	return true, (&copier{fragment: &fragment{Executor: e, request: r}, cols: picked(r), take: take, cold: e.readsCold(r)}).run(ctx)
}

func (c *copier) run(ctx context.Context) (err error) {
	defer doriserr.Catch(cmp.Or(c.Logger, slog.Default()), &err)
	defer c.close(ctx)
	t := c.request.Tables[0]
	var scan *tablescan.Scan
	err = c.inTurn(ctx, func() (err error) {
		// All at once, since their versions may be merged away while the first ones are read.
		if _, err := c.pinAll(ctx, t.Tablets); err != nil {
			return err
		}
		scan, err = c.openScan(ctx, t, c.pins)
		return err
	})
	if err != nil {
		return err
	}
	if err := c.copyUnits(ctx, scan); err != nil || len(scan.Unlisted)+len(scan.Unfolded) == 0 {
		return err
	}
	scan.Units = nil
	return c.spooled(ctx, decoding(c.take), func(ctx context.Context, send sender) error {
		in := duck.TableInput{Name: t.Name, Columns: scan.Columns, Keys: schema.FromPB(t.Keys)}
		if err := c.inTurn(ctx, func() error { return c.addScan(ctx, &in, scan) }); err != nil {
			return err
		}
		q := &duck.Query{SQL: c.request.Sql, Unjoined: c.request.Unjoined, Tables: []duck.TableInput{in}, Types: value.Types(c.cols)}
		return c.inTurn(ctx, func() error { return c.compute(ctx, q, c.pins, send) })
	})
}

func (c *copier) copyUnits(ctx context.Context, scan *tablescan.Scan) error {
	tablescan.Expect(scan.Units)
	r := &batchReader{fragment: c.fragment, reader: scan.NewReader(), batches: batchesOf(scan.Units, math.MaxInt64, pieceBytes)}
	for _, i := range c.request.Picks {
		r.columns = append(r.columns, int(i))
	}
	for i := range r.batches {
		var b *block.Block
		err := c.inTurn(ctx, func() (err error) {
			b, err = r.Read(ctx, i)
			return err
		})
		if err == nil && b.Rows() > 0 {
			err = c.take(b)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// inTurn works with a slot of the queue. None is held while the client reads. A part runs
// within the slot of its coordinator.
func (c *copier) inTurn(ctx context.Context, work func() error) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if !c.request.Part {
		leave, err := c.Queue.enter(ctx, c.request.User, demand{cold: c.cold})
		if err != nil {
			return err
		}
		defer leave()
	}
	return work()
}
