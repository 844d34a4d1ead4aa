package exec

import (
	"context"

	"dorisgo/block"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/meta"
	"dorisgo/query/point"
	"dorisgo/rpc/bepb"
)

// changeStore implements change.Store: it reads rows by key, and writes them under a lease.
type changeStore struct{ srv *Server }

func (c changeStore) Rows(ctx context.Context, t *meta.Table, keys *block.Block) (*block.Block, error) {
	n := keys.Rows()
	if n <= point.MaxRows {
		read := &point.Read{Table: t, Columns: t.Stored(), Selection: point.Selection{Keys: keys}}
		if err := c.srv.Dispatch.Lookup(ctx, nil, read); err != nil || !read.TooLarge {
			return read.Rows, err
		}
	}
	if n <= 1 {
		return nil, change.ErrTooLarge
	}
	rows := block.New(t.Types())
	for _, half := range []*block.Block{keys.Slice(0, n/2), keys.Slice(n/2, n)} {
		part, err := c.Rows(ctx, t, half)
		if err != nil {
			return nil, err
		}
		if rows.Bytes()+part.Bytes() > change.MaxBytes {
			return nil, change.ErrTooLarge
		}
		rows.AppendBlock(part)
	}
	return rows, nil
}

func (c changeStore) UnderLease(ctx context.Context, r change.Lease, compute func(context.Context, func(*meta.Table, *block.Block)) error) (*bepb.LoadReply, error) {
	request := dispatch.LeaseRequest{Read: r.Read, Blind: r.Blind, Label: r.Label, Visible: r.Visible, Earlier: r.Earlier, TokenTable: r.Claim.Table}
	return c.srv.Dispatch.WithLease(ctx, request, func(ctx context.Context, t *dispatch.Lease) error {
		for _, d := range r.Deletes {
			t.Delete(d.Table, d.Predicate, r.Adds[d.Table.ID])
			t.Removes(d.Table, d.Predicate, d.Removed)
		}
		if err := compute(ctx, t.Write); err != nil {
			return err
		}
		return t.Claim(r.Claim.Tokens, r.Claim.BeginBy)
	})
}
