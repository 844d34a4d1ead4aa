package groupcommit

import (
	"errors"
	"slices"

	"dorisgo/groupcommit/wal"
	"dorisgo/groupcommit/witness"
)

// A witness treats a closed copy as a start treats a WAL that it finds. The copy waits in a
// table object of its own, so that it holds up no load of this backend, and counts towards none
// of their limits.

// ServeCopies keeps copies for the origin at the other end of conn, until that ends.
func (m *Manager) ServeCopies(conn witness.Conn) {
	select {
	case <-m.scanned: // the scan must not find a copy that is open
		m.copies.Serve(conn)
	case <-m.running.Done():
		conn.Close()
	}
}

// CloseCopies has an origin commit the groups that this backend witnesses, which takes them over if that fails.
func (m *Manager) CloseCopies(origin int64) {
	m.copies.Review(func(h witness.Holder) bool { return h.ID == origin })
}

// copyClosed removes a copy whose origin is done with it, and asks the leader about any other.
func (m *Manager) copyClosed(c witness.Closed) {
	t := m.tableOf(c.FileInfo) // its directory is removed with the table
	if c.Done && m.wals.Remove(c.Path) == nil {
		if c.TxnID != 0 {
			m.releaseTxn(finished{txnID: c.TxnID})
		}
		return
	}
	m.starting.Lock()
	defer m.starting.Unlock()
	if !m.stopping() {
		t.watch([]wal.FileInfo{c.FileInfo}, false)
	}
}

// isCopy reports whether a file that was found is kept for another backend. The id in its name
// may also be one that this backend had before a metadata recovery.
func (m *Manager) isCopy(f wal.FileInfo) bool {
	if f.BackendID == m.opts.BackendID {
		return false
	}
	r, h, err := m.wals.OpenReader(f.Path)
	if err != nil {
		return true
	}
	defer r.Close()
	return h.Witness() != 0 && h.BackendUUID != m.opts.BackendUUID
}

// watch sees closed copies of one origin, oldest first, through to their groups' decisions.
// unsure is as in parked. m.starting is held.
func (t *table) watch(files []wal.FileInfo, unsure bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	line := newTable(t.m, t.dbID, t.id, t.name)
	line.admit = make(chan struct{})
	var found []*parked
	for _, f := range files {
		t.m.wals.CountAsCopy(f.Path)
		p := newFound(line, f)
		p.origin, p.unsure = f.BackendID, unsure
		found = append(found, p)
	}
	t.watched = append(t.watched, line)
	t.m.wg.Go(func() { line.takeOver(found) })
}

// copyLines are the lines in which closed copies of the table wait.
func (t *table) copyLines() []*table {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.watched = slices.DeleteFunc(t.watched, func(line *table) bool {
		line.mu.Lock()
		defer line.mu.Unlock()
		return closed(line.admit) && len(line.parked) == 0
	})
	return slices.Clone(t.watched)
}

// errBehind puts a group off until firstCopy, or an earlier group of its line, is dealt with.
var errBehind = errors.New("an earlier group of the table is committed first")

// firstCopy is, for a copy of an ordered table, the one of the same origin that has to commit next.
// Only those count that this backend has taken over and not failed to commit. It may be nil.
func (p *parked) firstCopy() (first *parked) {
	t, ok := p.t.m.tables.Load(p.t.id)
	if !ok || p.origin == 0 || !p.header.Ordered {
		return nil
	}
	for _, line := range t.(*table).copyLines() {
		line.mu.Lock()
		for _, o := range line.parked {
			id := o.txnID.Load()
			if o.origin == p.origin && id != 0 && o.state != asking && o.attempts == 0 && (first == nil || id < first.txnID.Load()) {
				first = o
			}
		}
		line.mu.Unlock()
	}
	return first
}

// failingCopies counts the table's copies that this backend took over and could not commit,
// and says why.
func (t *table) failingCopies() (n int, why error) {
	for _, line := range t.copyLines() {
		line.mu.Lock()
		for _, p := range line.parked {
			if p.attempts > 0 && p.state != recycled {
				n, why = n+1, line.lastErr
			}
		}
		line.mu.Unlock()
	}
	return n, why
}
