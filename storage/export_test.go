package storage

import (
	"context"
	"errors"
	"slices"

	"dorisgo/storage/disk"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/mend"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
)

// SpoilInline changes the data of a tablet's inline rowsets that begin at a
// version, as a disk may.
func SpoilInline(e *Engine, tabletID, version int64) error {
	t := e.tablets.get(tabletID)
	for _, rs := range t.Live() {
		if rs.Start != version {
			continue
		}
		k := record.DataKey(tabletID, rs.TxnID, rs.ID)
		data, err := t.Root.Get(k)
		if err != nil {
			return err
		}
		data[len(data)/2] ^= 1
		if err := t.Root.SetSync(k, data); err != nil {
			return err
		}
	}
	return nil
}

// AbandonRoots abandons the roots that are out of service, as Run does.
func AbandonRoots(ctx context.Context, e *Engine) error {
	for _, r := range e.roots {
		if r.Err() != nil && !r.Abandoned.Load() {
			if err := e.abandonRoot(ctx, r); err != nil {
				return err
			}
		}
	}
	_, err := e.stopAwaiting(ctx, 0)
	return err
}

// PollSpace maintains the ballast files, as Run does.
func PollSpace(e *Engine) {
	for _, r := range e.roots {
		r.KeepBallast()
	}
}

// TabletsOn counts the tablets of each root.
func TabletsOn(e *Engine) []int64 {
	var out []int64
	for _, r := range e.roots {
		out = append(out, r.Tablets.Load())
	}
	return out
}

// Marks are the rows of a tablet that died in some versions.
func Marks(e *Engine, tabletID, first, last int64) (rows []pk.Row, err error) {
	t := e.tablets.get(tabletID)
	err = t.Index().Dead(t.Root.DB, first, last, func(row pk.Row, _ int64) { rows = append(rows, row) })
	return rows, err
}

// HasIndex reports whether the first root has anything of a key index.
func HasIndex(e *Engine) bool {
	it, _ := e.roots[0].DB.NewIter(nil)
	defer it.Close()
	return it.SeekGE(record.Key(record.KeyIndex)) && it.Key()[0] == record.KeyIndex
}

// HasDeletes reports whether predicates hide rows of a snapshot.
func HasDeletes(s *Snapshot) bool { return s.Deletes != nil }

// FlushPebble moves the log of the first root into a table, and may merge all tables.
func FlushPebble(e *Engine, compact bool) error {
	db := e.roots[0].DB
	// These overlap every table.
	if err := errors.Join(db.Delete([]byte("a"), nil), db.Delete([]byte("z"), nil), db.Flush()); err != nil || !compact {
		return err
	}
	return db.Compact(context.Background(), mend.Everything.From, mend.Everything.To, false)
}

func indexRange(e *Engine, tabletID int64, from, to string) mend.Gap {
	prefix := e.tablets.get(tabletID).Index().Prefix
	return mend.Gap{From: slices.Concat(prefix, []byte(from)), To: slices.Concat(prefix, []byte(to))}
}

// LoseIndexKeys has the next start find a gap in a key index.
func LoseIndexKeys(e *Engine, tabletID int64, from, to string) error {
	return e.roots[0].NoteDamage(disk.Damage{Kept: "damaged-1", Gaps: mend.Gaps{indexRange(e, tabletID, from, to)}})
}

// DeleteIndexKeys takes a part out of a key index, unnoticed.
func DeleteIndexKeys(e *Engine, tabletID int64, from, to string) error {
	g := indexRange(e, tabletID, from, to)
	return e.roots[0].DB.DeleteRange(g.From, g.To, nil)
}

// FirstTable is a file of the first root's Pebble that is in use.
func FirstTable(e *Engine) (string, error) {
	r := e.roots[0]
	tables, err := mend.Tables(r.FS, r.MetaDir(), r.DB)
	if err != nil {
		return "", err
	}
	return tables[0].Path, nil
}

// DurableVersion is PartitionVersions.Durable of one partition.
func (e *Engine) DurableVersion(partitionID int64) int64 {
	p := e.knownPartition(partitionID)
	if p == nil {
		return 1
	}
	return p.durableVersion()
}

// HasInlineRows reports whether the first root's Pebble has rows of any tablet.
func HasInlineRows(e *Engine) bool {
	it, _ := e.roots[0].DB.NewIter(nil)
	defer it.Close()
	return it.SeekGE(record.Key(record.KeyData)) && it.Key()[0] == record.KeyData
}

// Heal is one round of what Run does for a damaged tablet.
func Heal(ctx context.Context, e *Engine, tabletID int64) error {
	return e.heal(ctx, e.tablets.get(tabletID))
}

// ForgetSums makes the files of a tablet without inline rowsets those of an earlier release.
func ForgetSums(e *Engine, tabletID int64) error {
	return e.roots[0].DB.DeleteRange(record.Key(record.KeyData, tabletID), record.Key(record.KeyData, tabletID+1), nil)
}

// PartitionLocked reports whether somebody holds the lock that a partition's writes need.
func PartitionLocked(e *Engine, partitionID int64) bool {
	p := e.partition(partitionID)
	free := p.mu.TryLock()
	if free {
		p.mu.Unlock()
	}
	return !free
}

// Detached returns a function that reports whether the engine has let go of a tablet's present replica.
func Detached(e *Engine, tabletID int64) func() bool { return e.tablets.get(tabletID).Detached.Load }

// AuditIndex is the last step of a scrub.
var AuditIndex = (*Engine).auditIndex

// OnFileAdded calls f whenever a replica asks for a compaction, as it does at once for each file that it gets.
func OnFileAdded(e *Engine, f func(hole int64)) {
	e.env.WantCompaction = func(tabletID int64) { f(e.tablets.get(tabletID).Hole()) }
}

// TableBytes is the size of the tables of the first root's Pebble.
func TableBytes(e *Engine) int64 { return e.roots[0].DB.Metrics().Total().TablesSize }

// MergeKeys is one round of what Run does for the runs of a key index.
func MergeKeys(ctx context.Context, e *Engine, tabletID int64) error {
	defer e.env.Keys.Cache.RemoveGarbage()
	for lane := range keyrun.Lanes {
		if _, err := e.mergeKeys(ctx, tabletID, lane); err != nil {
			return err
		}
	}
	return nil
}

// KeyRuns are those of a tablet's key index.
func KeyRuns(e *Engine, tabletID int64) *keyrun.Set { return e.tablets.get(tabletID).Index().Runs }

// CheckKeys is what Run does once a run is found damaged.
var CheckKeys = (*Engine).checkKeys

// LostIndexes are the tablets that are out of service because their key index lacks a part.
func (e *Engine) LostIndexes() (ids []int64) {
	for _, t := range e.tablets.sorted() {
		if indexLost(t) {
			ids = append(ids, t.TabletID)
		}
	}
	return ids
}

// CompactPebble flushes and merges the tables of the last root, unless that has failed.
func CompactPebble(ctx context.Context, e *Engine) error {
	r := e.roots[len(e.roots)-1]
	if err := r.Err(); err != nil {
		return err
	}
	return errors.Join(r.DB.Flush(), r.DB.Compact(ctx, mend.Everything.From, mend.Everything.To, false))
}

// PublishOnFirstRoot is a publish that is cut off between two roots.
func PublishOnFirstRoot(e *Engine, order Publish) error {
	p := &publisher{Publish: order, e: e, part: e.partition(order.PartitionID)}
	defer p.part.lockWithIndex()()
	steps, _, err := p.plan()
	if err != nil {
		return err
	}
	tx := e.lockTxn(order.TxnID)
	defer tx.unlock()
	return errors.Join(p.findRowsets(steps[0], tx, nil), p.applyOn(steps[0], tx, nil))
}

// ForgetTablets removes the records of all tablets, as their expiry after a drop does.
func ForgetTablets(e *Engine) error {
	return e.roots[0].WriteSync(func(b *record.Batch) { b.RemovePrefix([]byte{record.KeyTablet}) })
}

// CountKeys counts the first root's records of one kind.
func CountKeys(ctx context.Context, e *Engine, letter byte) (n int, err error) {
	err = e.roots[0].Scan(ctx, letter, func(_, _ []byte) error {
		n++
		return nil
	})
	return n, err
}
