package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"dorisgo/doriserr"
	"dorisgo/storage/disk"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// indexBytes estimates what publishing a rowset adds to the index.
func indexBytes(rs *rowset.Record) int64 {
	if !pk.Unique(rs.Columns) {
		return 0
	}
	var keyBytes, stored int64
	for _, c := range rs.Columns {
		if c.Key || c.Sequence {
			keyBytes += int64(c.Type.Width()) + int64(c.Type.Length)
		}
		if c.RowStore {
			stored = max(stored, rs.Bytes) + 4*rs.Rows
		}
	}
	// Twice: for the history, and while the index is compacted.
	return 2 * (25*rs.Rows + min(keyBytes*rs.Rows, rs.Bytes) + stored)
}

// upserts are what one version does to the older rows of UNIQUE tablets, and of tablets of points.
type upserts map[*replica.Replica]*upsert

type upsert struct {
	// Publish is nil in a tablet of points.
	*pk.Publish
	// whole is nil unless the version is a partial update, or has points.
	whole *rowio.Completion
	// published, unless it is nil, is called once the version is live.
	published func()
	// work is the publishWork of its rowsets.
	work int64
}

// newCompletion shares Options.InlineBatchBytes with those of other tablets.
func (u upserts) newCompletion(e *Engine, t *replica.Replica) *rowio.Completion {
	c := &rowio.Completion{
		Store: t.Store, Staged: t.Root.DB.NewIndexedBatch(), NewID: e.env.NewID, Steps: e.steps,
		InlineBytes: e.opts.InlineLimitBytes, Room: e.opts.InlineBatchBytes, MaxStepBytes: int(min(2*rowio.StepBytes, e.opts.FlushMaxBytes)),
	}
	for _, other := range u {
		if other.whole != nil {
			c.Room = min(c.Room, other.whole.Room)
		}
	}
	return c
}

// rowBytes is the size of the rows that wait in memory for the row stores.
func (u upserts) rowBytes() (n int) {
	for _, p := range u {
		if p.Publish != nil {
			n += p.RowBytes()
		}
	}
	return n
}

// batchBytes estimates what they add to the batch of a root.
func (u upserts) batchBytes(r *disk.Root) (n int) {
	for t, p := range u {
		if t.Root == r && p.Publish != nil {
			n += p.BatchBytes()
		}
	}
	return n
}

func (u upserts) close() {
	for _, p := range u {
		p.close()
	}
}

func (p *upsert) close() {
	if p.Publish != nil {
		p.Close()
	}
	if p.whole != nil {
		p.whole.Close()
	}
}

// replacesRows reports whether the publish of a rowset has to look at the older rows.
func replacesRows(rs *pendingRowset) bool {
	return pk.Unique(rs.Columns) || rowio.HasPoints(rs.Columns)
}

// replacingRowsets are those of a publish, by tablet. part.indexMu is held.
func (p *publisher) replacingRowsets() (work [][]*pendingRowset) {
	if p.Version != p.part.published.Load()+1 {
		return nil
	}
	tx := p.e.lockTxn(p.TxnID)
	for _, named := range p.Tablets {
		rs := tx.rowsets[named.RowsetID]
		if rs == nil || !replacesRows(rs) || rs.PartitionID != p.part.id || !rs.tablet.Record().Takes(p.Version) {
			continue
		}
		if rowsets, _ := tx.named(rs.tablet, p.Tablets); len(rowsets) > 0 && rowsets[0] == rs {
			work = append(work, rowsets)
		}
	}
	tx.unlock()
	return work
}

// decideEarly does a publish's lookups before it takes the partition's lock, which
// writes and reports need meanwhile. part.indexMu is held.
func (p *publisher) decideEarly(work [][]*pendingRowset, allowed *int) (upserts, error) {
	if len(work) == 0 {
		return upserts{}, nil
	}
	u, entry := upserts{}, p.entry(p.Tablets)
	var beside errgroup.Group
	beside.SetLimit(tabletsAtOnce)
	var apart []upserts
	var err error
	for i := 0; i < len(work) && err == nil; i++ {
		rowsets := work[i]
		if slices.ContainsFunc(rowsets, func(rs *pendingRowset) bool { return heldBytes(rs) > 0 }) {
			_, err = u.decide(p.e, rowsets, p.Version, &entry, allowed) // they share the publish's memory
			continue
		}
		own := upserts{}
		apart = append(apart, own)
		beside.Go(func() (err error) {
			defer doriserr.Catch(p.e.opts.Logger, &err)
			_, err = own.decide(p.e, rowsets, p.Version, &entry, nil)
			return err
		})
	}
	err = cmp.Or(err, beside.Wait())
	for _, own := range apart {
		maps.Copy(u, own)
	}
	if err != nil {
		u.close()
		return nil, err
	}
	return u, nil
}

// tabletsAtOnce is how many tablets of a version look up the keys of their files at a time. That is a
// fifth of the work for a row, so one after the other they would hold a table to five cores.
const tabletsAtOnce = 4

// decide adds to u what the rowsets of one tablet do to its older rows, unless u has that.
// It reports false if one of them or the index is damaged, so that the tablet lacks the version. The
// partition's indexMu is held. allowed is rowio.Completion.Allowed.
func (u upserts) decide(e *Engine, rowsets []*pendingRowset, version int64, entry *record.Entry, allowed *int) (bool, error) {
	if len(rowsets) == 0 || !replacesRows(rowsets[0]) || u[rowsets[0].tablet] != nil {
		return true, nil
	}
	t, decided := rowsets[0].tablet, &upsert{}
	var err error
	if pk.Unique(rowsets[0].Columns) {
		err = u.indexKeys(e, decided, rowsets, version, entry, allowed)
	} else {
		err = u.mergePoints(e, decided, rowsets, version, entry)
	}
	if err != nil {
		decided.close()
	}
	if d, ok := errors.AsType[*rowio.DamageError](err); ok {
		t.MarkDamaged(d.Rowset) // if it is an older one, heal takes it from here
		e.opts.Logger.Error("cannot publish a damaged rowset", "tablet_id", t.TabletID, "version", version, "err", err)
		return false, nil
	}
	if errors.Is(err, keyrun.ErrDamaged) && t.KeyDamage() != nil {
		return false, nil //nolint:nilerr // checkKeys reports it
	}
	if err != nil {
		return false, fmt.Errorf("cannot publish version %d of tablet %d: %w", version, t.TabletID, err)
	}
	u[t] = decided
	return true, nil
}

// mergePoints is decide for a tablet of points.
func (u upserts) mergePoints(e *Engine, decided *upsert, rowsets []*pendingRowset, version int64, entry *record.Entry) error {
	t := rowsets[0].tablet
	var before *replica.View
	open := func() rowio.Reader {
		if before == nil {
			before = t.ViewLive()
		}
		return before.Reader
	}
	decided.whole = u.newCompletion(e, t)
	oldest := entry.CountsAs != 0 // the copy of a schema change, or a lost group that was found again
	err := decided.whole.MergePoints(context.Background(), t.Series(), open, nodesOf(rowsets), version, oldest)
	if before == nil {
		return err
	}
	if hasDelete := slices.ContainsFunc(rowsets, func(rs *pendingRowset) bool { return rs.Delete != nil }); !hasDelete && decided.whole.Hit != nil {
		decided.published = func() { t.NoteClean(&before.Reader, decided.whole.Hit, version) }
	}
	return errors.Join(err, before.Close())
}

// indexKeys is decide for a UNIQUE tablet.
func (u upserts) indexKeys(e *Engine, decided *upsert, rowsets []*pendingRowset, version int64, entry *record.Entry, allowed *int) error {
	t, rows := rowsets[0].tablet, int64(0)
	for _, rs := range rowsets {
		rows += rs.Rows
		decided.work += publishWork(&rs.Meta)
	}
	p, err := t.PublishKeys(pk.Version{Number: version, CountsAs: entry.CountsAs, Forget: entry.Forget}, rows)
	if err == nil { // the tablets of a version share one batch
		p.LimitInline(int(e.opts.InlineBatchBytes) * len(rowsets) / len(entry.Rowsets))
	}
	var whole *rowio.Completion
	if rowsets[0].Partial() {
		whole = u.newCompletion(e, t)
		whole.Allowed = allowed
	}
	for i := 0; i < len(rowsets) && err == nil; i++ {
		// Not the order's context: a version that outlasts it would never be published.
		if ctx, rs := context.Background(), (&tablet.Rowset{Record: rowsets[i].Record}); whole != nil {
			before := t.ViewLive()
			err = errors.Join(whole.Add(ctx, p, *e.fetching(before), rs, version), before.Close())
		} else {
			err = t.Reader().AddToIndex(ctx, p, rs)
		}
	}
	if err == nil {
		err = p.Seal()
	}
	if err == nil && u.rowBytes()+p.RowBytes() > rowio.StepBytes {
		err = p.WriteAhead() // or a version would hold rows for each of its tablets
	}
	decided.Publish, decided.whole = p, whole
	return err
}
