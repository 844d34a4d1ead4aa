package replica

// indexSize has what a replica knows of the size of its key index. The index may be larger than the rows, so it has
// to count as soon as they do: a quota that a DELETE has just ended would otherwise be reached again.
type indexSize struct {
	// pebble and entries are pk.Index.PebbleBytes at the last sweep or Shrink, and runs the size of the runs then.
	pebble, entries, runs int64
	// logged is the growth of the entries that is still in a memtable, and flushed that which has left
	// it since the last sweep. flushes is disk.Root.Flushes when logged began.
	logged, flushed, flushes int64
}

// noteFlushes takes the count of the root's flushes.
func (s *indexSize) noteFlushes(flushes int64) {
	if flushes != s.flushes {
		s.flushed += s.logged
		s.logged = 0
		s.flushes = flushes
	}
}

// NoteKeys takes pk.Publish.Grown of a version that was applied.
func (t *Replica) NoteKeys(grown int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.indexSize.noteFlushes(t.Root.Flushes.Load())
	t.indexSize.logged += grown
}

// measureIndex asks Pebble for the size of the key index, which is too slow for each report. t.mu is held.
func (t *Replica) measureIndex() (err error) {
	t.indexSize.noteFlushes(t.Root.Flushes.Load())
	s := t.indexSize
	s.flushed, s.runs = 0, t.runs.Bytes().All
	s.pebble, s.entries, err = t.index(t.indexGen).PebbleBytes()
	if err == nil && s != t.indexSize {
		t.indexSize = s
		t.noteChange()
	}
	return err
}

// indexBytes returns the size of the key index, and the part of it that live rows need. t.mu is held.
func (t *Replica) indexBytes() (all, live int64) {
	s, runs := &t.indexSize, t.runs.Bytes()
	var entries, unmeasured int64
	if !t.runs.Complete() {
		unmeasured = s.logged + s.flushed
		entries = max(s.entries+unmeasured, 0)
	}
	// Inline runs are in s.pebble too, once they have left the memtable.
	return max(s.pebble+max(unmeasured, 0)+runs.Files, entries+runs.All), entries + runs.Live
}
