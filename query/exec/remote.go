package exec

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"time"

	"golang.org/x/sync/errgroup"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/share"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
	"dorisgo/rpc/schema"
	"dorisgo/value"
)

// takeWait is how long another BE may need to accept a part. It detects a BE that hangs,
// and does not limit how long the part runs.
const takeWait = 3 * time.Second

// partChunk is something that a part has sent: rows, after the columns.
type partChunk struct {
	columns []*bepb.ColumnDesc
	block   []byte
}

// parts streams the results of queries that run concurrently on several backends, a few
// blocks ahead of the consumer.
func (f *fragment) parts(ctx context.Context, list []*bepb.QueryPart) iter.Seq2[partChunk, error] {
	return func(yield func(partChunk, error) bool) {
		g, ctx := errgroup.WithContext(ctx)
		ctx, cancel := context.WithCancel(ctx)
		chunks := make(chan partChunk, 2*len(list))
		for _, p := range list {
			g.Go(func() error {
				var columns []*bepb.ColumnDesc
				err := f.part(ctx, p, func(c *bepb.QueryChunk) error {
					if columns == nil {
						columns = c.Columns
					}
					select {
					case chunks <- partChunk{columns, c.Block}:
						return nil
					case <-ctx.Done():
						return ctx.Err()
					}
				})
				return failedThere(p, err)
			})
		}
		done := make(chan error, 1)
		go func() {
			err := g.Wait()
			close(chunks)
			done <- err
		}()
		wanted := true
		for c := range chunks {
			if wanted && !yield(c, nil) {
				wanted = false
				cancel()
			}
		}
		cancel()
		if err := <-done; err != nil && wanted {
			yield(partChunk{}, err)
		}
	}
}

// part runs a query on its backend.
func (f *fragment) part(ctx context.Context, p *bepb.QueryPart, take sender) error {
	p.Query.TellShortYear = f.request.TellShortYear // not by the planner: a backend of an older release would pass it on
	p.Query.User = share.User(ctx)
	take = f.doubt.keeping(f.profile.receiving(p.Query, p.BackendId != f.Self, take))
	if p.BackendId == f.Self {
		return f.run(ctx, p.Query, asPart, take)
	}
	rows, err := peer.Taken(ctx, takeWait, func(ctx context.Context) (bepb.Backend_QueryClient, error) {
		return f.Peers.Query(ctx, p.BackendId, p.Query)
	})
	if err != nil {
		return err
	}
	for {
		c, err := rows.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return doriserr.FromStatus(err)
		}
		if err := take(c); err != nil {
			return err
		}
	}
}

// partRows are the rows of parts. Each part begins with a block without rows, which has
// its types.
func (f *fragment) partRows(ctx context.Context, list []*bepb.QueryPart) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		for c, err := range f.parts(ctx, list) {
			var b *block.Block
			if err == nil {
				b = block.New(value.Types(schema.FromPB(c.columns)))
				if c.block != nil {
					_, err = block.DecodeAppend(b, c.block)
				}
			}
			if !yield(b, err) || err != nil {
				return
			}
		}
	}
}

// forward sends the rows of parts. The query cannot be planned again after its first row, so
// rows wait in the spool, while it has room, until every part has begun. Making the parts
// wait instead could deadlock: each holds a slot that another query's last part may need.
func (f *fragment) forward(ctx context.Context, list []*bepb.QueryPart, send sender) error {
	held, begun, holding := f.Spool.result(ctx), 0, true
	defer held.close()
	for c, err := range f.parts(ctx, list) {
		switch {
		case err != nil:
		case c.block == nil:
			if begun++; begun == 1 {
				err = send(&bepb.QueryChunk{Columns: c.columns})
			}
			holding = holding && begun < len(list)
		case holding:
			holding, err = held.keep(c.block)
		}
		if err == nil && !holding {
			err = release(held, c.block, send)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// release sends the blocks that are held, and then next unless it is nil.
func release(held *result, next []byte, send sender) error {
	for {
		p, err := held.take()
		if p == nil {
			p, next = next, nil
		}
		if err != nil || p == nil {
			return err
		}
		if err := send(&bepb.QueryChunk{Block: p}); err != nil {
			return err
		}
	}
}

// maxSharedBytes bounds the results that travel with the requests of one statement, in bytes.
const maxSharedBytes = 256 << 20

// share computes the shared queries, and puts their rows into the requests that need them.
func (f *fragment) share(ctx context.Context) error {
	results, size := map[string]*bepb.QueryTable{}, 0
	for _, s := range f.request.Shared {
		fillShared(s.Query, results)
		s.Query.TellShortYear = f.request.TellShortYear
		t := &bepb.QueryTable{}
		err := f.run(ctx, s.Query, asShared, f.doubt.keeping(f.profile.receiving(s.Query, false, func(c *bepb.QueryChunk) error {
			if size += len(c.Block); size > maxSharedBytes {
				return doriserr.New(doriserr.ExceededLimit, "the subqueries return more than %d MB, which every backend would need: select fewer rows or columns in them", maxSharedBytes>>20)
			}
			if c.Block == nil {
				t.Columns = c.Columns
			} else {
				t.Blocks = append(t.Blocks, c.Block)
			}
			return nil
		})))
		if err != nil {
			return err
		}
		results[s.Name] = t
	}
	fillShared(f.request, results)
	return nil
}

func fillShared(r *bepb.QueryRequest, results map[string]*bepb.QueryTable) {
	for _, t := range r.Tables {
		if rows := results[t.Name]; rows != nil {
			t.Columns, t.Blocks = rows.Columns, rows.Blocks
		}
		for _, p := range t.Parts {
			fillShared(p.Query, results)
		}
	}
}

// ahead takes all rows out of a stream before they are needed.
func (f *fragment) ahead(ctx context.Context, rows iter.Seq2[*block.Block, error]) (iter.Seq2[*block.Block, error], error) {
	kept := f.Spool.result(ctx)
	f.results = append(f.results, kept)
	var types []value.Type
	for b, err := range rows {
		if err != nil {
			return nil, err
		}
		types = b.Types()
		if b.Rows() == 0 {
			continue
		}
		switch ok, err := kept.keep(block.AppendEncoded(nil, b)); {
		case err != nil:
			return nil, err
		case !ok:
			return nil, doriserr.New(doriserr.ExceededLimit, "there is no room for the rows of a joined table: filter it, or try again later")
		}
	}
	kept.end(nil)
	taken := false
	return func(yield func(*block.Block, error) bool) {
		if taken {
			yield(nil, errors.New("the engine was replaced while it took the rows of a joined table"))
			return
		}
		for taken = true; ; {
			p, err := kept.next()
			if errors.Is(err, io.EOF) {
				return
			}
			b := block.New(types)
			if err == nil {
				_, err = block.DecodeAppend(b, p)
			}
			if !yield(b, err) || err != nil {
				return
			}
		}
	}, nil
}

// failedThere is an error of a part. A backend that could not be reached is the place of
// the error, unless it named a tablet itself.
func failedThere(p *bepb.QueryPart, err error) error {
	if _, named := doriserr.PlaceOf(err); named || err == nil {
		return err
	}
	switch doriserr.KindOf(err) {
	case doriserr.Unknown, doriserr.NoBackend, doriserr.Stopping:
		return doriserr.At(fmt.Errorf("backend %d: %w", p.BackendId, err), doriserr.Place{BackendID: p.BackendId})
	}
	return err
}
