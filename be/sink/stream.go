package sink

import (
	"cmp"
	"context"
	"errors"
	"io"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// streamBytes is how much of the blocks of all streamed loads may be on its way
// to the replicas at a time, in bytes. Sorting and encoding need about twice as
// much again.
const streamBytes = 64 << 20

// LimitStreams lowers streamBytes, before the first write.
func (s *Sink) LimitStreams(bytes int64) {
	s.streamBytes = min(bytes, streamBytes)
	s.streams = semaphore.NewWeighted(s.streamBytes)
}

// WriteStream is Write for blocks as they come; next returns io.EOF at the end.
// Each block becomes rowsets of its own, so that a load of any size takes the
// memory of a few blocks: one is written while the following one is read.
// Before it asks for a block, the one before was accounted for here.
func (s *Sink) WriteStream(ctx context.Context, tx Txn, t *meta.Table, next func(context.Context) (*block.Block, error)) (*Written, error) {
	return newWrite(s, tx, t, false, true).addStream(ctx, next)
}

func (w *write) addStream(ctx context.Context, next groupcommit.Stream) (*Written, error) {
	s := w.s
	// A write that fails ends the reading of the body, with the write's error.
	// A body that fails lets the write under way end: its context is ctx, not
	// the group's.
	g, reading := errgroup.WithContext(ctx)
	for {
		b, err := s.next(reading, next)
		if err != nil {
			if failed := g.Wait(); failed != nil || !errors.Is(err, io.EOF) {
				return nil, cmp.Or(failed, err)
			}
			return w.written(), nil
		}
		size := min(int64(b.Bytes()), s.streamBytes)
		if err := s.streams.Acquire(ctx, size); err != nil {
			return nil, errors.Join(g.Wait(), err)
		}
		if err := g.Wait(); err != nil {
			s.streams.Release(size)
			return nil, err
		}
		g, reading = errgroup.WithContext(ctx)
		g.Go(func() error {
			defer s.streams.Release(size)
			return w.add(ctx, b)
		})
	}
}

// next reads a block, for which a body is decoded.
func (s *Sink) next(ctx context.Context, next func(context.Context) (*block.Block, error)) (b *block.Block, err error) {
	defer doriserr.Catch(s.log, &err)
	return next(ctx)
}

// CatalogIndex is the leader's index of the newest change of the catalog.
func (s *Sink) CatalogIndex(ctx context.Context) (uint64, error) {
	r, err := peer.Ask(ctx, s.leader, fepb.FrontendClient.CatalogIndex, &fepb.CatalogIndexRequest{})
	if doriserr.Is(err, doriserr.Unknown) { // a question changes nothing, so no load may seem in doubt because of it
		return 0, doriserr.New(doriserr.Timeout, "no leader answered")
	}
	return r.GetIndex(), err
}

// ReportLogin is priv.Guard.Report. After a failed login it waits until the copy of the catalog has its effect.
func (s *Sink) ReportLogin(ctx context.Context, user string, failed bool) error {
	r, err := peer.Ask(ctx, s.leader, fepb.FrontendClient.ReportLogin, &fepb.ReportLoginRequest{User: user, Failed: failed})
	if err != nil || !failed {
		return err
	}
	return s.Catalog.Wait(ctx, r.CatalogIndex)
}

// WriteStream implements groupcommit.Sink.
func (g Groups) WriteStream(ctx context.Context, t groupcommit.Txn, table *meta.Table, next groupcommit.Stream) (groupcommit.Written, error) {
	return g.Sink.WriteStream(ctx, t, g.Catalog.Placed(ctx, table, t.TableIndex), next)
}
