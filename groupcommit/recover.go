package groupcommit

import (
	"context"
	"time"

	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta"
)

// Recover scans the WAL directories, once, before loads are taken. It returns
// after the scan; then, in the background, each table's WALs are taken over
// oldest first, the table's loads are let in, and the WALs are replayed.
func (m *Manager) Recover(ctx context.Context) error {
	files, err := m.wals.Scan(ctx)
	if err != nil {
		return err
	}
	m.starting.Lock()
	defer m.starting.Unlock()
	if m.stopping() {
		return errStopping
	}
	found := map[*table][]*parked{}
	type source struct {
		t      *table
		origin int64
	}
	copies := map[source][]wal.FileInfo{}
	for _, f := range files {
		if f.Foreign {
			m.log.Warn("unknown file in a WAL directory", "path", f.Path)
			continue
		}
		t := m.tableOf(f)
		if from := (source{t, f.BackendID}); m.isCopy(f) {
			copies[from] = append(copies[from], f)
			continue
		}
		if found[t] == nil {
			t.admit = make(chan struct{})
		}
		t.mu.Lock()
		p := newFound(t, f)
		p.unsure = true
		found[t] = append(found[t], p)
		t.mu.Unlock()
	}
	for t, files := range found {
		m.wg.Go(func() { t.takeOver(files) })
	}
	for from, files := range copies {
		from.t.watch(files, true)
	}
	close(m.scanned)
	return nil
}

// Recovering is how many tables have rows in WALs of an earlier incarnation that nobody has
// tried to commit yet, and whether that is known: not before the directories are scanned.
// A table whose rows cannot be committed does not count.
func (m *Manager) Recovering() (tables int, known bool) {
	if !closed(m.scanned) {
		return 0, false
	}
	m.eachTable(func(t *table) {
		if t.recovering() {
			tables++
		}
	})
	return tables, true
}

func (t *table) recovering() bool {
	if t.admit != nil && !closed(t.admit) {
		return true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	untried := false
	for _, p := range t.parked {
		if p.attempts > 0 {
			return false
		}
		untried = untried || p.found && p.state != asking
	}
	return untried
}

// Adopt replays what an operator salvaged of damaged WALs, once Recover has scanned the
// directories.
func (m *Manager) Adopt(ctx context.Context) error {
	if !closed(m.scanned) {
		return nil
	}
	m.starting.Lock()
	defer m.starting.Unlock()
	if m.stopping() {
		return nil
	}
	files, err := m.wals.Restore(ctx)
	for _, f := range files {
		m.log.Info("a salvaged wal file is replayed", "table_id", f.TableID, "label", f.Label, "path", f.Path)
		t := m.tableOf(f)
		if m.isCopy(f) {
			t.watch([]wal.FileInfo{f}, false)
			continue
		}
		t.mu.Lock()
		t.addParked(newFound(t, f))
		t.mu.Unlock()
	}
	return err
}

// newFound is the group of a WAL that an earlier incarnation left. t.mu is held.
func newFound(t *table, f wal.FileInfo) *parked {
	tb := &meta.Table{DBID: f.DBID, ID: f.TableID, Name: t.name}
	g := t.newGroup(tb, true, f.Label)
	close(g.ticket.begun)
	return &parked{
		group: g, path: f.Path, size: f.Bytes, since: time.Now(), found: true, state: unclaimed,
		header: wal.Header{Label: f.Label, DBID: f.DBID, TableID: f.TableID},
	}
}

// takeOver claims the table's WALs and then lets its loads in. A claim without an
// answer is repeated at once; a file that cannot be read is parked and does not
// hold up the table.
func (t *table) takeOver(found []*parked) {
	defer close(t.admit)
	m := t.m
	var left []*parked
	for _, p := range found {
		err := p.claim()
		for b := newBackoff(); p.unanswered(err); err = p.claim() {
			t.mu.Lock()
			t.lastErr = err
			t.mu.Unlock()
			if !b.Wait(m.running) {
				return
			}
		}
		if p.state != owned {
			t.attempted(p, err)
		}
		if p.state != ended {
			left = append(left, p)
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range left {
		t.addParked(p)
	}
	for _, p := range t.parked {
		if p.header.Ordered {
			t.last = p.ticket
		}
	}
}

// unanswered says that the FSM gave no answer to a claim.
func (p *parked) unanswered(err error) bool {
	return err != nil && p.read && p.state != recycled && !doriserr.Decided(err)
}
