package keyrun

import (
	"cmp"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// Merge does one merge of a lane, of at most room bytes, and reports whether one was due. It ends early
// with an error of check, which it calls now and then. It holds up no reader and no Draft.
func (s *Set) Merge(lane Lane, room int64, check func() error) (bool, error) {
	return s.merge(func() List { return s.pick(lane, room) }, check)
}

// MergeThrough is Merge for the runs with entries through a version, if some are replaced or may be deletes through forget, which no later
// version may need. It reports whether it has to wait for other merges.
func (s *Set) MergeThrough(version, forget, room int64, check func() error) (waits bool, failed error) {
	_, err := s.merge(func() List {
		s.horizon.forget = max(s.horizon.forget, forget)
		inputs := s.list
		if i := slices.IndexFunc(inputs, func(r *Run) bool { return r.newest > version }); i >= 0 {
			inputs = inputs[:i+1]
		}
		switch {
		case len(inputs) > 0 && !inputs.Complete(): // until Adopt
			waits = true
		case !slices.ContainsFunc(inputs, func(r *Run) bool { return r.replaced > 0 || r.deletes > 0 && r.forgot < forget }):
		case inputs.size() > room:
			failed = errors.New("its disk has too little room")
		case slices.ContainsFunc(inputs, func(r *Run) bool { return r.merging }):
			waits = true
		default:
			return inputs
		}
		return nil
	}, check)
	return waits, cmp.Or(failed, err)
}

// merge merges the runs that pick returns under s.mu.
func (s *Set) merge(pick func() List, check func() error) (bool, error) {
	s.mu.Lock()
	inputs := pick().pin()
	h, resets := s.horizon, s.resets
	inputs.setMerging(true)
	s.mu.Unlock()
	if inputs == nil {
		return false, nil
	}
	defer inputs.Release()
	out, err := s.newWriter().merge(inputs, h, inputs.Complete(), check)
	if err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		inputs.setMerging(false)
		return false, err
	}
	out.number = inputs[0].number
	return true, s.replace(resets, inputs, out, func(b *pebble.Batch) (err error) {
		for _, r := range inputs {
			err = errors.Join(err, b.Delete(s.key(SectionRecords, r.number), nil))
			if r.inline() {
				err = errors.Join(err, b.Delete(s.key(SectionImages, r.number), nil))
			}
		}
		return err
	})
}

func (l List) setMerging(merging bool) {
	for _, r := range l {
		r.merging = merging
	}
}

// with returns a list in which out takes the place of some neighbours, or the first place if there are none.
func (l List) with(inputs List, out *Run) List {
	at := 0
	if len(inputs) > 0 {
		at = slices.Index(l, inputs[0])
	}
	return slices.Concat(l[:at], List{out}, l[at+len(inputs):])
}

// Source is the signature of List.Each.
type Source func(visit func(key []byte, e Entry, later int64) error) error

func (w *writer) merge(inputs List, h horizon, first bool, check func() error) (*Run, error) {
	if first {
		return w.write(inputs.Each, h, check)
	}
	// A delete must stay while an earlier run may have its key.
	out, err := w.write(inputs.Each, horizon{oldest: h.oldest}, check)
	if err != nil {
		return nil, err
	}
	replaced := out.raw
	for _, r := range inputs {
		replaced += r.replaced - r.raw
	}
	out.replaced = max(out.replaced, replaced)
	return out, nil
}

// write makes a run of the entries that are still needed.
func (w *writer) write(each Source, h horizon, check func() error) (*Run, error) {
	const checkBytes = 1 << 20
	unchecked := 0
	err := each(func(key []byte, e Entry, later int64) error {
		switch {
		case later != 0 && later <= h.oldest, e.deleted() && e.Version() <= min(h.oldest, h.forget):
		case later != 0:
			w.add(key, e, len(e))
		default:
			w.add(key, e, 0)
		}
		unchecked += len(key) + len(e)
		if unchecked < checkBytes {
			return nil
		}
		unchecked = 0
		return cmp.Or(w.err, check())
	})
	if err != nil {
		w.abandon()
		return nil, err
	}
	w.run.forgot = min(h.oldest, h.forget)
	return w.finish()
}

// Adopt makes the set Complete, if it has runs: the entries that its index had before become its first run, in one batch
// with their removal. Only one call may be under way. check is as in Merge.
func (s *Set) Adopt(each Source, remove func(*pebble.Batch) error, check func() error) error {
	s.mu.Lock()
	list, h, resets := s.list, s.horizon, s.resets
	s.mu.Unlock()
	if len(list) == 0 || list.Complete() {
		return nil
	}
	out, err := s.newWriter().write(each, h, check)
	if err != nil {
		return err
	}
	return s.replace(resets, nil, out, remove)
}

// Import gives a new set, which nobody reads yet, all entries of its index as one run. apply takes the place of Apply.
func (s *Set) Import(each Source, apply func(*pebble.Batch) error) error {
	out, err := s.newWriter().write(each, horizon{}, func() error { return nil })
	if err != nil {
		return err
	}
	s.list = List{out}
	b := s.DB.NewBatch()
	defer b.Close()
	if err := s.put(b, out); err != nil {
		return err
	}
	defer out.committed()
	return apply(b)
}

// replace puts out into the list, and then into Pebble. So a reader that takes its snapshot of Pebble
// first, and then pins the list, misses nothing that remove removes.
func (s *Set) replace(resets int, inputs List, out *Run, remove func(*pebble.Batch) error) error {
	b := s.DB.NewBatchWithSize(len(out.held) + 1<<10)
	defer b.Close()
	err := errors.Join(remove(b), s.put(b, out))
	for _, r := range inputs {
		r.hold()
	}
	s.commitMu.Lock()
	defer s.commitMu.Unlock()
	s.mu.Lock()
	if err != nil || s.resets != resets {
		s.mu.Unlock()
		out.release()
		return err
	}
	s.list, out.merging = s.list.with(inputs, out), true
	s.mu.Unlock()
	if err := s.Apply(b); err != nil {
		return err // all files stay, since the batch may be durable or not
	}
	if slices.ContainsFunc(inputs, func(r *Run) bool { return !r.inline() }) {
		s.Disk.AfterDurable(inputs.Release)
	} else {
		inputs.Release()
	}
	s.mu.Lock()
	detached := s.resets != resets
	s.mu.Unlock()
	if !detached {
		out.committed()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	out.merging = false
	s.wantMerges()
	return nil
}
