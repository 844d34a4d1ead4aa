package rowio

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// AddToIndex adds the keys of a rowset to the publish of its version.
func (r *Reader) AddToIndex(ctx context.Context, p *pk.Publish, rs *tablet.Rowset) error {
	cols, position := pk.Needed(rs.Columns), 0
	err := each(r.Read(ctx, rs, cols), func(b *block.Block) error {
		position += b.Rows()
		return p.Add(cols, b, position-b.Rows())
	})
	if err == nil {
		p.EndPart()
	}
	return err
}

// ReplayIndex repeats what each version did to the index. entries are those of their publishes, by version.
func (r *Reader) ReplayIndex(ctx context.Context, entries map[int64]*record.Entry) error {
	// Reset takes the marks, so what is left must be enough.
	if err := r.Check(ctx, r.Rowsets...); err != nil {
		return err
	}
	if err := r.Index.Reset(); err != nil {
		return err
	}
	return r.Replay(ctx, r.Index, r.Rowsets, entries)
}

// Replay publishes the versions of some unmerged rowsets in an index that nothing else writes to.
func (r *Reader) Replay(ctx context.Context, x pk.Index, rowsets []*tablet.Rowset, entries map[int64]*record.Entry) error {
	for left := rowsets; len(left) > 0; {
		version := left[0].End
		p, err := x.Publish(pk.Version{Number: version, CountsAs: entries[version].CountsAs, Forget: entries[version].Forget})
		if err != nil {
			return err
		}
		for ; err == nil && len(left) > 0 && left[0].End == version; left = left[1:] {
			err = r.AddToIndex(ctx, p, left[0])
		}
		b := &record.Batch{Batch: x.DB.NewBatch()}
		if err == nil {
			err = p.Finish(b)
		}
		if err == nil {
			b.Check(x.Apply(b.Batch))
			err = b.RunThen()
		}
		p.Close()
		if err == nil && x.Runs.Len() > 0 { // or each key would be looked up in one run for each version
			_, err = x.MergeRuns(0, math.MaxInt64, ctx.Err)
		}
		if err := errors.Join(err, b.Close()); err != nil {
			return err
		}
	}
	return nil
}

// Replayable reports whether some rowsets are as they were loaded, and the entries of their publishes are known.
func Replayable(rowsets []*tablet.Rowset, entries map[int64]*record.Entry) bool {
	return !slices.ContainsFunc(rowsets, func(rs *tablet.Rowset) bool { return rs.Purged != 0 || entries[rs.End] == nil })
}

// RestoreKeys gives each row that has no delete mark its entry.
func (r *Reader) RestoreKeys(ctx context.Context, entries map[int64]*record.Entry) error {
	live, err := r.Live()
	if err != nil {
		return err
	}
	if err := r.Index.CutAt(r.Last); err != nil {
		return err
	}
	countsAs := func(version int64) int64 {
		if entry := entries[version]; entry != nil {
			return cmp.Or(entry.CountsAs, version)
		}
		return version
	}
	for _, rs := range r.Rowsets {
		cols := pk.Needed(rs.Columns)
		if err := each(live.liveBlocks(ctx, rs, cols), func(b *block.Block) error { return r.Index.Restore(cols, b, countsAs) }); err != nil {
			return err
		}
	}
	return r.Index.ListDeletes()
}

// AuditIndex reads the key index and the row store of a UNIQUE tablet, and compares them with its
// live rows. If they differ, the error is pk.ErrDiffers. A tablet with cold rows is left out, since they would have to be downloaded.
func (s *Live) AuditIndex(ctx context.Context) error {
	if !s.Unique() || tablet.AnyCold(s.Rowsets) {
		return nil
	}
	audit := pk.NewAudit()
	for _, rs := range s.Rowsets {
		keys := rowset.Keys(rs.Columns)
		err := each(s.liveBlocks(ctx, rs, keys), func(b *block.Block) error {
			audit.Add(keys, b)
			return nil
		})
		if err != nil {
			return s.noted(err)
		}
	}
	v, err := s.IndexView()
	if err != nil {
		return err
	}
	err = audit.Finish(v, func() bool { return ctx.Err() == nil })
	closed := v.Close()
	if err == nil || doriserr.Is(err, doriserr.VersionGone) {
		return errors.Join(closed, ctx.Err()) // scans reach further back than the index
	}
	return err
}
