package pins

import (
	"cmp"
	"context"
	"io/fs"
	"log/slog"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/filesum"
	"dorisgo/internal/s3serve"
	"dorisgo/rpc/bepb"
	"dorisgo/storage"
	"dorisgo/storage/export"
)

// Registry has the pins of one backend. It is safe for concurrent use.
type Registry struct {
	backendID int64
	store     store
	limits    func() Limits
	log       *slog.Logger

	mu     sync.Mutex
	closed bool
	// tables has the holders of each table by user.
	tables map[int64]map[string]*holder
	users  map[string]*account
	stats  Stats
	// ended are released by unlock, since that may remove files.
	ended []handle
}

// holder is what one user has pinned of one table.
type holder struct {
	*account
	pins map[string]*pin
	// listings are the latest of each tablet, until they are too old to be used again.
	listings map[int64]*listing
	// latest is the newest moment.
	latest uint64
}

// pin keeps one file for one holder.
type pin struct {
	// handle is nil once the pin has ended.
	handle handle
	of     *holder
	name   string
	bytes  int64
	// first and last are the moments at which the file was listed.
	first, last  uint64
	listed, used time.Time
	retired      bool
}

// New returns an empty registry. Its owner calls Run, and Close before it closes e.
func New(backendID int64, e *storage.Engine, x *export.Exporter, limits func() Limits, log *slog.Logger) *Registry {
	return newRegistry(backendID, engine{e, x}, limits, log)
}

func newRegistry(backendID int64, s store, limits func() Limits, log *slog.Logger) *Registry {
	return &Registry{backendID: backendID, store: s, limits: limits, log: log, tables: map[int64]map[string]*holder{}, users: map[string]*account{}}
}

// unlock releases r.mu, and then the files whose pins have ended.
func (r *Registry) unlock() {
	ended := r.ended
	r.ended = nil
	r.mu.Unlock()
	for _, h := range ended {
		h.Release()
	}
}

// holder finds or makes one. A sweep removes it again unless it has pins, so it is valid only
// while r.mu stays held.
func (r *Registry) holder(user string, tableID int64) *holder {
	if h := r.tables[tableID][user]; h != nil {
		return h
	}
	if r.users[user] == nil {
		r.users[user] = &account{user: user, holders: map[int64]*holder{}}
	}
	if r.tables[tableID] == nil {
		r.tables[tableID] = map[string]*holder{}
	}
	h := &holder{account: r.users[user], pins: map[string]*pin{}, listings: map[int64]*listing{}}
	r.tables[tableID][user], h.holders[tableID] = h, h
	return h
}

// hold takes over a handle, and returns the pin of its file. r.mu is held.
func (r *Registry) hold(h *holder, f file, moment uint64) *pin {
	p := h.pins[f.name]
	if p == nil {
		p = &pin{of: h, name: f.name, bytes: f.bytes, first: moment}
		h.pins[f.name] = p
		h.files++
	} else {
		// The new handle is of the replica that is in service now.
		r.ended = append(r.ended, p.handle)
	}
	p.handle = f.handle
	return p
}

// end ends a pin. r.mu is held.
func (r *Registry) end(p *pin) {
	p.setRetired(false)
	r.ended, p.handle = append(r.ended, p.handle), nil
	delete(p.of.pins, p.name)
	p.of.files--
}

func (p *pin) until(l Limits) time.Time {
	if limit := p.listed.Add(l.MaxKeep); limit.Before(p.used.Add(l.Keep)) {
		return limit
	}
	return p.used.Add(l.Keep)
}

// use extends the pins of a moment, and returns when the first of them ends. ok is false if
// there is none.
func (h *holder) use(moment uint64, now time.Time, l Limits) (until time.Time, ok bool) {
	for _, p := range h.pins {
		if p.first <= moment && moment <= p.last && now.Before(p.until(l)) {
			if p.used = now; !ok || p.until(l).Before(until) {
				until, ok = p.until(l), true
			}
		}
	}
	return until, ok
}

// Renew answers RenewFiles.
func (r *Registry) Renew(q *bepb.RenewFilesRequest) *bepb.RenewFilesReply {
	l, now := r.limits(), time.Now()
	r.mu.Lock()
	defer r.unlock()
	reply, h := &bepb.RenewFilesReply{}, r.tables[q.TableId][q.User]
	if h == nil {
		return reply
	}
	moment := cmp.Or(q.Moment, h.latest)
	if until, ok := h.use(moment, now, l); ok {
		reply.KeepMs = new(until.Sub(now).Milliseconds())
	}
	return reply
}

// readsCountEvery lets most reads skip the pass over their table's pins.
const readsCountEvery = 5 * time.Second

// Open implements s3serve.Store.
func (r *Registry) Open(_ context.Context, path s3serve.Path) (s3serve.Object, error) {
	if path.Node != s3serve.BackendNode(r.backendID) {
		return nil, fs.ErrNotExist
	}
	for {
		h, size := r.find(path)
		if h == nil {
			return nil, doriserr.New(doriserr.VersionGone,
				"file %s is not pinned on backend %d: its pin has ended, or the backend has restarted. Load the table again", path.Name, r.backendID)
		}
		f, err := h.Open()
		if err == nil {
			return object{f, size}, nil
		}
		// A listing or a sweep may have released the handle just now.
		if again, _ := r.find(path); again == h {
			return nil, err
		}
	}
}

// find counts a read of a file, and returns a handle of it or nil.
func (r *Registry) find(path s3serve.Path) (found handle, size int64) {
	l, now := r.limits(), time.Now()
	r.mu.Lock()
	defer r.unlock()
	var newest *pin
	for _, h := range r.tables[path.Table] {
		p := h.pins[path.Name]
		if p == nil || !now.Before(p.until(l)) {
			continue
		}
		if now.Sub(p.used) >= min(readsCountEvery, l.Keep/4) {
			h.use(p.last, now, l)
		}
		if newest == nil || p.listed.After(newest.listed) || p.listed.Equal(newest.listed) && h.user < newest.of.user {
			newest = p
		}
	}
	if newest == nil {
		return nil, 0
	}
	return newest.handle, newest.bytes
}

type object struct {
	filesum.File
	size int64
}

// Size implements s3serve.Object.
func (o object) Size() int64 { return o.size }

// Close ends all pins and refuses new ones. Objects that are open stay readable.
func (r *Registry) Close() {
	r.mu.Lock()
	defer r.unlock()
	r.closed = true
	for _, a := range r.users {
		for p := range a.all {
			r.end(p)
		}
	}
}
