package groupcommit

// TryAdd is Add up to its wait, for an async load that need not wait for its place:
// Wait then gives the ack. The loads that are added before the first Wait share a
// frame of the WAL. Without ok nothing of the load is anywhere, and Add takes it or
// says why not.
func (m *Manager) TryAdd(l *Load) (_ Joined, ok bool) {
	if l.Rows == 0 || !l.Async || l.bytes() > int64(l.Table.Props.GroupCommitDataBytes) || l.check() != nil {
		return Joined{}, false
	}
	t := m.table(l.Table.DBID, l.Table.ID, l.Table.Name)
	t.mu.Lock()
	_, atOnce := t.mayCommitAtOnce(l)
	t.mu.Unlock()
	if atOnce || !t.admitted.Load() || l.bytes() >= m.wals.Available()/10*8 || !t.tryAdmitLoad(l) {
		return Joined{}, false
	}
	in, wait, err := t.tryJoin(l, true)
	if wait != nil {
		t.mu.Lock()
		wait.waiters--
		t.mu.Unlock()
	}
	t.settle(l, &in)
	if err != nil || wait != nil || in.repeat && !in.g.async {
		return Joined{}, false
	}
	m.added(l, &in)
	return in, true
}

// Together reports whether both loads are in the same group: what they wait for
// comes at about the same time.
func (j *Joined) Together(o *Joined) bool { return j.g == o.g && j.delay == o.delay }
