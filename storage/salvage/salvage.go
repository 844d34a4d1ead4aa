// Package salvage is the last resort for a tablet without a sound replica: it names the rows that are
// lost, and on the operator's word gives them up, so that the others can be read again.
package salvage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/fsutil"
	"dorisgo/storage/record"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// Engine is what a salvage needs of the storage besides its replica.
type Engine interface {
	// Waiting copies the committed rowsets that wait for the replica's hole, with their versions. It also
	// returns the versions whose rowsets are not on this backend, in order.
	Waiting() ([]*tablet.Rowset, []Gap, error)
	// EmptyWaiting takes the rows out of such a rowset, after a call of setAside.
	EmptyWaiting(rs *tablet.Rowset, setAside func() error) error
	// Lock keeps others from changing the replica's record and key index.
	Lock() (unlock func())
	// Resume puts the replica back into service, now that it has no damaged rowsets. It skips the gaps.
	Resume(ctx context.Context, gaps []Gap) error
}

// Gap is a range of versions that a replica lacks altogether.
type Gap struct{ Start, End int64 }

// Options say what Run may change.
type Options struct {
	// Accept gives up the damaged rows, unless they are more than MaxRows.
	Accept  bool
	MaxRows int64
	// MaxMissing is the most versions that the gaps may have.
	MaxMissing int64
	// ID is that of the salvage which has superseded all replicas of the tablet. It is 0 if none had to be.
	ID int64
}

// Result is what Run has found.
type Result struct {
	Lost []LostRowset
	// Superseded says that the replica stays out of service even if nothing is lost.
	Superseded bool
	// RebuiltIndex says that its lost key index was rebuilt.
	RebuiltIndex bool
}

// Run reads all data of a replica, and says which rows are lost with those that are damaged. With o.Accept
// it gives them up: empty rowsets take their place, their files go to a directory of the trash that does
// not expire, and the replica is in service again. In a UNIQUE tablet their keys then count as deleted,
// so that no older row comes back. Missing versions are given up too, as if they had brought no rows.
//
// doriserr.Corrupt says that the replica lacks more than that. A call that was cut off can be repeated.
func Run(ctx context.Context, e Engine, t *replica.Replica, o Options) (res Result, err error) {
	s := &salvage{e: e, t: t, view: t.ViewLive(), dir: t.Root.TrashPath(t.Root.KeptName())}
	defer func() { err = errors.Join(err, s.view.Close()) }()
	if err := s.findDamage(ctx, o.MaxMissing); err != nil {
		return Result{}, err
	}
	res.Lost, err = s.describe(ctx, o.Accept)
	if err == nil && o.Accept {
		if err := s.reinstate(res.Lost, o); err != nil {
			return Result{}, errors.Join(err, s.removeKeys(res.Lost))
		}
		err = s.giveUp(ctx)
	}
	res.Superseded = t.Record().Superseded()
	if err == nil && (o.Accept || len(res.Lost) == 0 && !res.Superseded) {
		err, res.RebuiltIndex = e.Resume(ctx, s.gaps), s.indexLost
	}
	if err != nil {
		return Result{}, fmt.Errorf("cannot salvage tablet %d: %w", t.TabletID, err)
	}
	return res, nil
}

// LacksMoreError says that a replica has lost something other than the data of its rowsets.
func LacksMoreError(tabletID int64, what string) error {
	return doriserr.New(doriserr.Corrupt, "the replica of tablet %d has lost %s, which no salvage makes up for: restore the table from a backup, or give it up with TRUNCATE TABLE", tabletID, what)
}

// salvage is one call of Run.
type salvage struct {
	e    Engine
	t    *replica.Replica
	view *replica.View
	// dir takes the files that are set aside.
	dir string
	// live are the damaged rowsets of the view, and waiting those of Engine.Waiting.
	live, waiting []*tablet.Rowset
	gaps          []Gap
	indexLost     bool
}

func (s *salvage) findDamage(ctx context.Context, maxMissing int64) error {
	if s.t.Record().Added && len(s.view.Rowsets) > 0 {
		return LacksMoreError(s.t.TabletID, "its agreement with the other replicas")
	}
	loss, err := s.t.IndexLoss()
	if err != nil || loss != nil && loss.Marks {
		return cmp.Or(err, LacksMoreError(s.t.TabletID, "its list of replaced rows"))
	}
	s.indexLost = loss != nil
	s.live, err = s.damagedOf(ctx, s.view.Rowsets)
	if err != nil {
		return err
	}
	waiting, gaps, err := s.e.Waiting()
	if err != nil {
		return err
	}
	for _, g := range gaps {
		maxMissing -= g.End - g.Start + 1
		if maxMissing < 0 {
			return doriserr.New(doriserr.Corrupt, "the replica of tablet %d also lacks version %d, which this salvage has not listed: run it again, after any upgrade of the frontends", s.t.TabletID, g.End)
		}
	}
	s.gaps = gaps
	s.waiting, err = s.damagedOf(ctx, waiting)
	return err
}

// damagedOf reads the data of rowsets.
func (s *salvage) damagedOf(ctx context.Context, rowsets []*tablet.Rowset) (damaged []*tablet.Rowset, _ error) {
	for _, rs := range rowsets {
		err := s.t.NoteDamage(s.t.Reader().Check(ctx, rs))
		if err == nil {
			continue
		}
		if !rowio.IsDamage(err) || s.t.Root.Err() != nil {
			return nil, err
		}
		damaged = append(damaged, rs)
	}
	return damaged, nil
}

// reinstate removes the mark of this salvage. It fails if the choice of the replica no longer holds,
// because it has more damage now, or because another salvage has marked it since.
func (s *salvage) reinstate(lost []LostRowset, o Options) error {
	var rows int64
	for _, l := range lost {
		rows += l.Rows
	}
	defer s.e.Lock()()
	if rec := s.t.Record(); rows > o.MaxRows || rec.SupersededBy != o.ID || rec.Dropped() {
		return replica.ChangedError(s.t.TabletID)
	}
	return s.t.ChangeSync(func(rec *record.Tablet) { rec.SupersededBy, rec.SupersededAt = 0, 0 })
}

// giveUp empties the damaged rowsets. The replica is still out of service afterwards.
func (s *salvage) giveUp(ctx context.Context) error {
	for _, g := range s.gaps {
		s.t.Root.Log.Error("rows are LOST: missing versions are given up", "tablet_id", s.t.TabletID, "first_version", g.Start, "last_version", g.End)
	}
	for i, rs := range slices.Concat(s.waiting, s.live) {
		var err error
		setAside := func() error { return s.setAside(rs) }
		switch {
		case i < len(s.waiting):
			err = s.e.EmptyWaiting(rs, setAside)
		case rs.Delete != nil: // its record has all that it means
			err = s.t.Root.WriteSync(func(b *record.Batch) { b.PutData(&rs.Record, block.AppendEncoded(nil, noRows(rs.Columns))) })
		default:
			err = s.t.ReplaceByEmpty(ctx, rs, s.e.Lock, setAside)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// keptPath is where a rowset's file goes.
func (s *salvage) keptPath(rs *tablet.Rowset) string {
	return s.t.Root.FS.PathJoin(s.dir, fmt.Sprintf("%d-%s%s", s.t.TabletID, rs.ID, rowio.FileSuffix))
}

// setAside moves a rowset's file, if it has one. After a crash the file is missing, so the rowset is still damaged.
func (s *salvage) setAside(rs *tablet.Rowset) error {
	r := s.t.Root
	r.Log.Error("rows are LOST: a damaged rowset is given up", "tablet_id", s.t.TabletID, "rowset", rs.ID.String(),
		"first_version", rs.Start, "last_version", rs.End, "kept_in", s.dir)
	if !s.hasFile(rs) {
		return nil
	}
	if err := r.FS.MkdirAll(s.dir, 0o755); err != nil {
		return err
	}
	return errors.Join(fsutil.SyncDir(r.FS, r.FS.PathDir(s.dir)), fsutil.Rename(r.FS, s.t.Store.Path(rs.ID), s.keptPath(rs)))
}

func (s *salvage) hasFile(rs *tablet.Rowset) bool {
	_, err := s.t.Root.FS.Stat(s.t.Store.Path(rs.ID))
	return rs.Kind == rowset.File && !errors.Is(err, fs.ErrNotExist)
}

func noRows(cols []value.Column) *block.Block { return block.New(value.Types(cols)) }
