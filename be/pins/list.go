package pins

import (
	"context"
	"errors"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/internal/s3serve"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/storage"
	"dorisgo/storage/export"
)

const (
	// prepareWait is how long a request waits for large work on its files.
	prepareWait = 3 * time.Second
	// listers is how many tablets of a request are listed at a time.
	listers = 4
	// reuseFor is how long a listing is reused for its version. Asking the storage again keeps
	// its derived files from expiring.
	reuseFor = time.Minute
)

// listing is the files of a tablet at a version.
type listing struct {
	version int64
	// columns is the digest of the columns; digest covers those and the files.
	columns, digest uint64
	pins            []*pin
	made            time.Time
}

// digests have meaning only for the process that made them.
var digests = maphash.MakeSeed()

// request is one call of Pin.
type request struct {
	*Registry
	*bepb.PinFilesRequest
	// plain is filled in but for the tablet.
	plain    export.Request
	columns  uint64
	quota    quota
	deadline time.Time
}

// Pin answers PinFiles. Its errors name the replica if another one may do better.
func (r *Registry) Pin(ctx context.Context, q *bepb.PinFilesRequest, send func(*bepb.PinFilesReply) error) error {
	columns, err := proto.MarshalOptions{Deterministic: true}.Marshal(&bepb.PinFilesRequest{Columns: q.Columns})
	if err != nil {
		return err
	}
	capacity, _ := r.store.space()
	l, now := r.limits(), time.Now()
	c := &request{
		Registry: r, PinFilesRequest: q, columns: maphash.Bytes(digests, columns), quota: l.quota(capacity), deadline: now.Add(prepareWait),
		plain: export.Request{
			TableID: q.TableId, Columns: schema.FromPB(q.Columns), URLPrefix: s3serve.Path{Table: q.TableId, Node: s3serve.BackendNode(r.backendID)}.String(),
		},
	}
	same, changed, err := c.reuse(now)
	if err != nil {
		return err
	}
	out := &replies{send: send, keep: min(l.Keep, l.MaxKeep), next: same, sent: now}
	if err := c.listAll(ctx, changed, out); err != nil {
		return err
	}
	return out.flush()
}

// reuse extends the pins of the tablets whose files the frontend has already, and returns the others.
func (c *request) reuse(now time.Time) (same []*bepb.PinnedTablet, changed []*bepb.ScanTablet, err error) {
	c.mu.Lock()
	defer c.unlock()
	h, err := c.admitted(nil, now)
	if err != nil {
		return nil, nil, err
	}
	outdated := func(p *pin) bool { return p.handle == nil || p.handle.Retired() }
	for _, t := range c.Tablets {
		l := h.listings[t.TabletId]
		if l == nil || l.version != t.Version || l.columns != c.columns || l.digest != c.Known[t.TabletId] ||
			now.Sub(l.made) >= reuseFor || slices.ContainsFunc(l.pins, outdated) {
			changed = append(changed, t)
			continue
		}
		c.note(h, l, now)
		same = append(same, &bepb.PinnedTablet{TabletId: t.TabletId, Digest: l.digest})
	}
	return same, changed, nil
}

// admitted is the request's holder, if that may pin files. c.mu is held.
func (c *request) admitted(files []file, now time.Time) (*holder, error) {
	if c.closed {
		return nil, doriserr.New(doriserr.Stopping, "backend %d is stopping", c.backendID)
	}
	h, more := c.holder(c.User, c.TableId), 0
	for _, f := range files {
		if p := h.pins[f.name]; p != nil {
			p.used = now // or admit might end it, and make it one more
		} else {
			more++
		}
	}
	return h, c.admit(h.account, more, c.quota, now)
}

// note makes a listing part of the request's moment. c.mu is held.
func (c *request) note(h *holder, l *listing, now time.Time) {
	h.latest = max(h.latest, c.Moment)
	for _, p := range l.pins {
		p.first, p.last, p.listed, p.used = min(p.first, c.Moment), max(p.last, c.Moment), now, now
	}
}

// listAll goes on after a tablet whose files are being prepared, so that the work on all of them
// has begun when the reader tries again. Recurring work is not begun ahead: it would be outdated by
// then, and holds memory while it waits for its turn.
func (c *request) listAll(ctx context.Context, tablets []*bepb.ScanTablet, out *replies) error {
	var preparing atomic.Pointer[export.PreparingError]
	var next atomic.Int64
	g, ctx := errgroup.WithContext(ctx)
	for range min(listers, len(tablets)) {
		g.Go(func() (err error) {
			defer doriserr.Catch(c.log, &err)
			for i := next.Add(1) - 1; i < int64(len(tablets)) && err == nil; i = next.Add(1) - 1 {
				err = c.list(ctx, tablets[i], out)
				if e, ok := errors.AsType[*export.PreparingError](err); ok && e.Recurring {
					return e
				} else if ok {
					preparing.CompareAndSwap(nil, e)
					err = out.add(nil)
				}
			}
			return err
		})
	}
	if err := g.Wait(); err != nil || preparing.Load() == nil {
		return err
	}
	return preparing.Load()
}

// list asks the storage for a tablet's files, pins them and sends them.
func (c *request) list(ctx context.Context, t *bepb.ScanTablet, out *replies) error {
	files, err := storage.WhenPublished(ctx, c.store, storage.PublishWait(t.Alternatives), func() ([]dataFile, error) {
		req := c.plain
		req.PartitionID, req.TabletID, req.Version, req.Wait = t.PartitionId, t.TabletId, t.Version, time.Until(c.deadline)
		req.Progress = func() error { return out.add(nil) }
		return c.store.files(ctx, req)
	})
	if err != nil {
		return storage.ReplicaError(c.backendID, t.TabletId, err)
	}
	digest, err := c.keep(t, files)
	if err != nil {
		return err
	}
	if len(files) == 0 || digest == c.Known[t.TabletId] {
		return out.add(&bepb.PinnedTablet{TabletId: t.TabletId, Digest: digest})
	}
	for part := range slices.Chunk(files, max(replyStats/max(len(c.Columns), 1), 1)) {
		listed := &bepb.PinnedTablet{TabletId: t.TabletId, Digest: digest, Files: make([]*bepb.PinnedFile, len(part))}
		for i := range part {
			listed.Files[i] = part[i].describe(t.TabletId)
		}
		if err := out.add(listed); err != nil {
			return err
		}
	}
	return nil
}

// keep pins the files of a tablet, or releases them.
func (c *request) keep(t *bepb.ScanTablet, data []dataFile) (digest uint64, err error) {
	var files []file
	var sum maphash.Hash
	sum.SetSeed(digests)
	maphash.WriteComparable(&sum, c.columns)
	for _, f := range data {
		if files = append(files, f.file); f.deletes.handle != nil {
			files = append(files, f.deletes)
		}
		maphash.WriteComparable(&sum, [2]string{f.name, f.deletes.name})
	}
	now := time.Now()
	l := &listing{version: t.Version, columns: c.columns, digest: sum.Sum64() | 1, made: now}

	c.mu.Lock()
	defer c.unlock()
	h, err := c.admitted(files, now)
	for _, f := range files {
		if err != nil {
			c.ended = append(c.ended, f.handle)
		} else {
			l.pins = append(l.pins, c.hold(h, f, c.Moment))
		}
	}
	if err != nil {
		return 0, err
	}
	h.listings[t.TabletId] = l
	c.note(h, l, now)
	return l.digest, nil
}

// A reply leaves once it has replyStats column statistics, or replyEvery after the last one: the
// frontend gives up on a backend that is silent.
const (
	replyStats = 4096
	replyEvery = time.Second
)

// replies gathers tablets into messages. It is safe for concurrent use.
type replies struct {
	send func(*bepb.PinFilesReply) error
	keep time.Duration

	mu    sync.Mutex
	next  []*bepb.PinnedTablet
	stats int
	sent  time.Time
}

// add takes a tablet, or nil as a mere sign of progress.
func (r *replies) add(t *bepb.PinnedTablet) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t != nil {
		r.next = append(r.next, t)
	}
	for _, f := range t.GetFiles() {
		r.stats += len(f.Columns)
	}
	if r.stats < replyStats && time.Since(r.sent) < replyEvery {
		return nil
	}
	return r.flush()
}

// flush needs r.mu as long as others may add.
func (r *replies) flush() error {
	reply := &bepb.PinFilesReply{Tablets: r.next, KeepMs: r.keep.Milliseconds()}
	r.next, r.stats, r.sent = nil, 0, time.Now()
	return r.send(reply)
}
