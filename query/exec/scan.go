package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/doriserr"
	"dorisgo/internal/filesum"
	"dorisgo/query/duck"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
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
	piece, chunk := block.New(value.Types(picked(r))), &bepb.QueryChunk{}
	copied, err = e.copyRows(ctx, r, func(b *block.Block) error {
		if head != nil {
			if err := send(head); err != nil {
				return err
			}
			head = nil
		}
		step := max(1, b.Rows()/(1+b.Bytes()/pieceBytes))
		for from := 0; from < b.Rows(); from += step {
			piece.Reset()
			piece.AppendRange(b, from, min(from+step, b.Rows()))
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
	// group has the row group that is being sent.
	group block.Block
	// foreign are the files of earlier releases, which only the engine reads.
	foreign []storage.File
}

// copyRows gives the rows of a request with picks to take. It reports false, and has done
// nothing, if the request is for the engine.
func (e *Executor) copyRows(ctx context.Context, r *bepb.QueryRequest, take func(*block.Block) error) (copied bool, err error) {
	if len(r.Picks) == 0 {
		return false, nil
	}
	defer e.copies.Add(-1)
	if e.copies.Add(1) > maxCopies {
		return false, nil
	}
	return true, (&copier{fragment: &fragment{Executor: e, request: r}, cols: picked(r), take: take}).run(ctx)
}

func (c *copier) run(ctx context.Context) (err error) {
	defer doriserr.Catch(cmp.Or(c.Logger, slog.Default()), &err)
	defer c.close()
	// All at once, since their versions may be merged away while the first ones are read.
	if err := c.inTurn(ctx, func() error { return c.pinAll(ctx, c.request.Tables[0]) }); err != nil {
		return err
	}
	for _, s := range c.pins {
		for b, err := range c.inlineRows(ctx, s, c.cols) {
			if err == nil {
				err = c.take(b)
			}
			if err != nil {
				return err
			}
		}
		for _, f := range s.Files() {
			if err := c.file(ctx, s, f); err != nil {
				return err
			}
		}
	}
	if c.foreign == nil {
		return nil
	}
	return c.spooled(ctx, decoding(c.take), func(ctx context.Context, send sender) error {
		t := c.request.Tables[0]
		in := duck.TableInput{Name: t.Name, Columns: schema.FromPB(t.Columns)}
		c.addFiles(ctx, &in, c.foreign, nil)
		q := &duck.Query{SQL: c.request.Sql, Filtered: c.request.Filtered, Unjoined: c.request.Unjoined, Tables: []duck.TableInput{in}, Types: value.Types(c.cols)}
		return c.inTurn(ctx, func() error { return c.compute(ctx, q, c.pins, send) })
	})
}

// inTurn works with a slot of the queue. None is held while the client reads. A part runs
// within the slot of its coordinator.
func (c *copier) inTurn(ctx context.Context, work func() error) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if !c.request.Part {
		leave, err := c.Queue.enter(ctx, c.request.User, false)
		if err != nil {
			return err
		}
		defer leave()
	}
	return work()
}

// file sends the live rows of a file.
func (c *copier) file(ctx context.Context, s *storage.Snapshot, f storage.File) error {
	var file filesum.File
	err := c.inTurn(ctx, func() (err error) {
		if file, err = filesum.Open(ctx, f.Path, f.Source); err != nil {
			return c.unreadable(s, f, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	defer file.Close()
	r, err := parquet.Open(file, f.Bytes, f.Columns)
	if errors.Is(err, parquet.ErrForeign) {
		c.foreign = append(c.foreign, f)
		return nil
	}
	if err != nil {
		return c.unreadable(s, f, err)
	}
	live := newLiveRows(r, f, c.cols)
	for range r.Groups() {
		var b *block.Block
		err := c.inTurn(ctx, func() (err error) {
			if b, err = live.next(&c.group); err != nil {
				return c.unreadable(s, f, err)
			}
			return nil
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

// unreadable is the error of a file, whose replica goes out of service if it is damaged.
func (c *copier) unreadable(s *storage.Snapshot, f storage.File, err error) error {
	if s.Damage(err) != nil {
		err = doriserr.New(doriserr.Corrupt, "%v", err)
	}
	return c.failed(s.TabletID, fmt.Errorf("file %s: %w", f.Path, err))
}

// liveRows reads the row groups of a file in turn, without the rows that were deleted or replaced.
type liveRows struct {
	r *parquet.Reader
	f storage.File
	// read are the file's columns from which cols are made.
	cols, read []value.Column
	// group is the next row group, and position the number of its first row.
	group, position int
	dead            map[[2]int64]bool
	addresses       *block.Block
	kept            []int32
}

func newLiveRows(r *parquet.Reader, f storage.File, cols []value.Column) *liveRows {
	l := &liveRows{r: r, f: f, cols: cols, read: r.Stored(slices.Concat(cols, block.Tested(f.Without)))}
	lacks := func(c value.Column) bool {
		return !slices.ContainsFunc(l.read, func(s value.Column) bool { return s.UniqueID == c.UniqueID && s.Type == c.Type })
	}
	if len(f.Without) == 0 && !slices.ContainsFunc(cols, lacks) {
		l.read = cols // in their order, so that nothing is copied
	}
	if f.Dead != nil {
		l.dead, l.addresses = make(map[[2]int64]bool, f.Dead.Rows()), block.New(value.Types(rowfile.AddressColumns))
		for i := range f.Dead.Rows() {
			l.dead[addressOf(f.Dead, i)] = true
		}
	}
	return l
}

func addressOf(b *block.Block, row int) [2]int64 {
	return [2]int64{b.Col(0).Int64(row), b.Col(1).Int64(row)}
}

// next returns the next row group, which may be in the memory of b.
func (l *liveRows) next(b *block.Block) (_ *block.Block, err error) {
	b.Reuse(value.Types(l.read))
	if err := l.r.ReadGroup(b, l.group, l.read); err != nil {
		return nil, err
	}
	rows := b.Rows()
	if l.dead != nil {
		if err := l.r.ReadGroup(l.addresses, l.group, rowfile.AddressColumns); err != nil {
			return nil, err
		}
	}
	if l.dead != nil || len(l.f.Deleted) > 0 {
		if l.keep(rows); len(l.kept) < rows {
			b = b.Gather(l.kept)
		}
	}
	l.group, l.position = l.group+1, l.position+rows
	if len(l.f.Without) > 0 {
		if b, err = b.Without(l.read, l.f.Without); err != nil {
			return nil, err
		}
	}
	return b.Project(l.read, l.cols)
}

// keep lists the rows of the present row group that are not dead.
func (l *liveRows) keep(rows int) {
	l.kept = l.kept[:0]
	for i := range rows {
		switch {
		case len(l.f.Deleted) > 0 && int(l.f.Deleted[0]) == l.position+i:
			l.f.Deleted = l.f.Deleted[1:]
		case l.dead == nil || !l.dead[addressOf(l.addresses, i)]:
			l.kept = append(l.kept, int32(i))
		}
	}
}
