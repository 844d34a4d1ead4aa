package dispatch

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/query/plan"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/schema"
)

const (
	// pinTime bounds a call of PinFiles.
	pinTime = 2 * time.Minute
	// A backend that lists no tablet for this long is abandoned, sooner if others have all of its
	// tablets. Both exceed what it waits for a publish and for files that are being written.
	pinSilence      = 30 * time.Second
	pinSilenceShort = 8 * time.Second
	// renewWait is how long a backend may take to renew.
	renewWait = 3 * time.Second
	// keepNoFiles is the lifetime of a table without files, for which no backend names one.
	keepNoFiles = 10 * time.Minute
)

// TableFiles is a table at one visible moment, as Parquet files on backends. Calls share
// what it points to, so none of it may be changed.
type TableFiles struct {
	Table *meta.Table
	// Moment is the index of the log at which Table and Versions were read. It rises with
	// changes of other tables too. RenewFiles takes it.
	Moment uint64
	// Versions are the visible versions of Table.Partitions, in their order.
	Versions []int64
	// Until is how long the files stay readable unless they are read or renewed.
	Until time.Time
	// Files are in the order of partitions and tablets. The same versions may
	// have other files in the next call, after a compaction or a failover.
	Files []File
}

// File is a pinned file, and the backend that serves it.
type File struct {
	BackendID int64
	*bepb.PinnedFile
}

// PinFiles lists the files of a table, from one replica of each tablet, and pins them for user.
// It catches up first, so they have all rows that were visible anywhere when it was called.
//
// Errors of kind Blocked say that files are being prepared, ExceededLimit that the user has too
// many pins or a disk no room, and Unsupported that a backend is too old.
func (d *Dispatcher) PinFiles(ctx context.Context, user string, tableID int64) (*TableFiles, error) {
	ctx, cancel := context.WithTimeout(ctx, pinTime)
	defer cancel()
	if err := d.Catalog.CatchUp(ctx, false); err != nil {
		return nil, err
	}
	var f pinFailover
	for {
		suspects := router.Suspects{}
		maps.Copy(suspects, d.Router.Suspects())
		for _, id := range f.doubted {
			suspects.Raise(id, fepb.Suspicion_DOUBTFUL)
		}
		p, err := d.planPins(user, tableID, &plan.Query{Avoid: f.avoid, Suspects: suspects})
		if err != nil {
			return nil, f.noPlan(err)
		}
		began, failed := time.Now(), false
		var calls sync.WaitGroup
		for _, c := range p.calls {
			calls.Go(func() { c.err = d.pin(ctx, c) })
		}
		calls.Wait()
		f.plans++
		for _, c := range p.calls {
			if c.err == nil {
				continue
			}
			if ctx.Err() != nil {
				return nil, doriserr.Wrap(doriserr.KindOf(ctx.Err()), ctx.Err(), "backend %d (%s) has not listed the files of table %s", c.be.ID, c.be.Host, p.Table.Name)
			}
			if failed = true; !d.pinElsewhere(&f, p.Table, c) || f.plans >= maxPlans {
				return nil, f.last
			}
			d.Logger.Warn("a backend cannot pin files, trying again", "backend_id", c.be.ID, "table", p.Table.Name, "err", f.last)
		}
		if !failed {
			d.listings.remember(tableID, p.finish(began))
			return &p.TableFiles, nil
		}
	}
}

// pinPlan is one attempt of PinFiles.
type pinPlan struct {
	TableFiles
	tablets []plan.Visible
	calls   []*pinCall
}

// pinCall is a backend's part of a pinPlan.
type pinCall struct {
	be      *meta.Backend
	request *bepb.PinFilesRequest
	// known is what earlier calls returned for the whole table.
	known listing

	got  listing
	keep time.Duration
	err  error
}

// planPins takes the columns and all versions from one state, and deals out the tablets.
func (d *Dispatcher) planPins(user string, tableID int64, q *plan.Query) (_ *pinPlan, err error) {
	p := &pinPlan{}
	var backends []*meta.Backend
	d.Catalog.View(func(st *meta.State) {
		if p.Table = st.Table(tableID); p.Table == nil {
			err = doriserr.New(doriserr.UnknownTable, "table %d does not exist", tableID)
			return
		}
		for _, part := range p.Table.Partitions {
			v, _ := st.PartitionVersion(part.ID)
			p.Versions = append(p.Versions, v.Visible)
		}
		p.Moment, backends = st.Index(), st.Backends()
		p.tablets, err = q.Tablets(st, p.Table)
	})
	if err != nil {
		return nil, err
	}
	if p.Table.View != nil {
		return nil, doriserr.New(doriserr.WrongObject, "%s is a view, which has no files", p.Table.Name)
	}
	columns, known, calls := schema.ToPB(p.Table.Stored()), d.listings.of(tableID), map[int64]*pinCall{}
	for i, id := range chooseReplicas(p.tablets) {
		c, t := calls[id], p.tablets[i]
		if c == nil {
			c = &pinCall{
				be: backends[slices.IndexFunc(backends, func(b *meta.Backend) bool { return b.ID == id })], known: known, got: listing{},
				request: &bepb.PinFilesRequest{User: user, TableId: tableID, Moment: p.Moment, Columns: columns, Known: map[int64]uint64{}},
			}
			calls[id], p.calls = c, append(p.calls, c)
		}
		c.request.Tablets = append(c.request.Tablets, &bepb.ScanTablet{
			PartitionId: t.Partition.ID, TabletId: t.Tablet.ID, Version: t.Version, BackendId: id, Alternatives: len(t.Holders) > 1,
		})
		if k := known[t.Tablet.ID]; k.backendID == id {
			c.request.Known[t.Tablet.ID] = k.digest
		}
	}
	return p, nil
}

// chooseReplicas spreads each partition evenly. Backends and readers cache by replica, so the choice
// depends on the partition's placement alone, and a failure moves only the tablets that it affects.
func chooseReplicas(tablets []plan.Visible) []int64 {
	chosen, load := make([]int64, len(tablets)), map[int64]int{}
	for i, t := range tablets {
		if i > 0 && t.Partition != tablets[i-1].Partition {
			clear(load)
		}
		// Ids often rise in steps of the number of replicas, so they are scrambled.
		turn := int(uint64(t.Tablet.ID) * 0x9e3779b97f4a7c15 >> 40)
		var best int64
		for n := range t.Tablet.Replicas {
			if r := t.Tablet.Replicas[(turn+n)%len(t.Tablet.Replicas)]; !r.Cloning && (best == 0 || load[r.BackendID] < load[best]) {
				best = r.BackendID
			}
		}
		if load[best]++; !slices.Contains(t.Holders, best) {
			best = t.Holders[turn/len(t.Tablet.Replicas)%len(t.Holders)]
		}
		chosen[i] = best
	}
	return chosen
}

// pin makes a call.
func (d *Dispatcher) pin(ctx context.Context, c *pinCall) error {
	wait := pinSilenceShort
	if slices.ContainsFunc(c.request.Tablets, func(t *bepb.ScanTablet) bool { return !t.Alternatives }) {
		wait = pinSilence
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(wait, cancel)
	defer silence.Stop()
	stream, err := d.Backends.PinFiles(ctx, c.be, c.request)
	for err == nil {
		var reply *bepb.PinFilesReply
		if reply, err = stream.Recv(); err == nil {
			silence.Reset(wait)
			c.take(reply)
		}
	}
	switch {
	case errors.Is(err, io.EOF) && len(c.got) == len(c.request.Tablets):
		return nil
	case ctx.Err() != nil:
		return doriserr.New(doriserr.NoBackend, "no answer within %s", wait)
	case errors.Is(err, io.EOF):
		return doriserr.New(doriserr.Internal, "backend %d listed %d of %d tablets", c.be.ID, len(c.got), len(c.request.Tablets))
	}
	return doriserr.FromStatus(err)
}

func (c *pinCall) take(reply *bepb.PinFilesReply) {
	c.keep = time.Duration(reply.KeepMs) * time.Millisecond
	for _, t := range reply.Tablets {
		if t.Digest == c.request.Known[t.TabletId] {
			c.got[t.TabletId] = c.known[t.TabletId]
		} else {
			c.got[t.TabletId] = listed{c.be.ID, t.Digest, append(c.got[t.TabletId].files, t.Files...)}
		}
	}
}

// finish fills in what the calls returned, and returns that by tablet.
func (p *pinPlan) finish(began time.Time) listing {
	all, count := make(listing, len(p.tablets)), 0
	p.Until = began.Add(keepNoFiles)
	for i, c := range p.calls {
		maps.Copy(all, c.got)
		if until := began.Add(c.keep); i == 0 || until.Before(p.Until) {
			p.Until = until
		}
	}
	for _, l := range all {
		count += len(l.files)
	}
	p.Files = make([]File, 0, count)
	for _, t := range p.tablets {
		l := all[t.Tablet.ID]
		for _, f := range l.files {
			p.Files = append(p.Files, File{l.backendID, f})
		}
	}
	return all
}

// pinFailover is the failover of one call of PinFiles.
type pinFailover struct {
	failover
	// A backend names only the first tablet that fails. Those that failed once are doubted the
	// second time, or a table with many tablets would run out of plans.
	failedOnce, doubted []int64
}

// pinElsewhere records the failure of a call in f.last, and reports whether other replicas may do better.
func (d *Dispatcher) pinElsewhere(f *pinFailover, t *meta.Table, c *pinCall) bool {
	place, placed := doriserr.PlaceOf(c.err)
	id := c.be.ID
	switch f.last = c.err; {
	case placed && (doriserr.Is(c.err, doriserr.NotPublished) || slices.Contains(f.failedOnce, id)):
		f.doubted = append(f.doubted, id)
	case placed:
		f.failedOnce = append(f.failedOnce, id)
	case unreachable(c.err):
		place = doriserr.Place{BackendID: id}
		f.last = doriserr.New(doriserr.NoBackend, "the files of table %s cannot be listed: backend %d (%s) failed: %s", t.Name, id, c.be.Host, c.err)
		d.Router.Doubt(id)
	default:
		return false
	}
	f.learn(place, c.err)
	return true
}

// RenewFiles extends the pins that user got at a TableFiles.Moment, on whichever frontend, and
// returns how long they last now. A moment of 0 stands for the user's latest. If no backend has
// any, as for a table without files, the error is VersionGone.
//
// A backend that does not answer fails nothing: the reader may be done with its files.
func (d *Dispatcher) RenewFiles(ctx context.Context, user string, tableID int64, moment uint64) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, renewWait)
	defer cancel()
	request, began := &bepb.RenewFilesRequest{User: user, TableId: tableID, Moment: moment}, time.Now()
	var mu sync.Mutex
	var keeps []int64
	failure := doriserr.New(doriserr.VersionGone, "the files of table %d are no longer pinned: load the table again", tableID)
	var calls sync.WaitGroup
	// The replicas may have moved since, so all backends are asked.
	for _, be := range d.Catalog.LiveBackends() {
		calls.Go(func() {
			reply, err := d.Backends.RenewFiles(ctx, be, request)
			mu.Lock()
			defer mu.Unlock()
			if err == nil && reply.KeepMs != nil {
				keeps = append(keeps, *reply.KeepMs)
			} else if err != nil {
				failure = doriserr.New(doriserr.NoBackend, "backend %d (%s) cannot renew the files of table %d: %s", be.ID, be.Host, tableID, err)
			}
		})
	}
	if calls.Wait(); len(keeps) == 0 {
		return time.Time{}, failure
	}
	return began.Add(time.Duration(slices.Min(keeps)) * time.Millisecond), nil
}
