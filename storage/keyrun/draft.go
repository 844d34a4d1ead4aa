package keyrun

import (
	"bytes"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// Draft collects the entries of one version, which nobody else sees before Committed. They become one run
// as long as their keys ascend. A set has one draft at a time.
type Draft struct {
	set *Set
	// before are the runs of the set, and own the finished ones of the draft.
	before, own List
	writer      *writer
	reader      *Reader
	// fileBytes is the size from which a run is a file.
	fileBytes int
	// named says that a batch has the records of own. It may be durable even if it has failed.
	named bool
}

// fullDiskBytes is how large a run of a draft may stay in Pebble if the disk takes no file. Its rows are
// committed, and queries wait for them.
const fullDiskBytes = 8 << 20

// Draft begins a version. The caller closes it.
func (s *Set) Draft() *Draft { return &Draft{set: s, before: s.Pin(), fileBytes: s.InlineBytes} }

// LimitInline lowers the size from which a run is a file. Smaller runs wait in memory for their batch.
func (d *Draft) LimitInline(bytes int) {
	const worthAFile = 32 << 10
	d.fileBytes = min(d.fileBytes, max(bytes, worthAFile))
}

func (d *Draft) newWriter() *writer {
	w := d.set.newWriter()
	w.flushBytes, w.maxInline = d.fileBytes, fullDiskBytes
	return w
}

// Complete is List.Complete.
func (d *Draft) Complete() bool { return d.before.Complete() }

// Get returns the newest entry of a key, nil if there is none. It is valid until the next call.
func (d *Draft) Get(key []byte) (Entry, error) {
	if err := d.sealUnlessBelow(key); err != nil {
		return nil, err
	}
	if d.reader == nil {
		d.reader = slices.Concat(d.before, d.own).Read(Publish)
	}
	return d.reader.Get(key, math.MaxInt64)
}

// Add gives a key a new entry. replaced is the length of the one that Get returned.
func (d *Draft) Add(key []byte, e Entry, replaced int) error {
	if err := d.sealUnlessBelow(key); err != nil {
		return err
	}
	if d.writer == nil {
		d.writer = d.newWriter()
	}
	d.writer.add(key, e, replaced)
	return d.writer.err
}

func (d *Draft) sealUnlessBelow(key []byte) error {
	if d.writer == nil || bytes.Compare(d.writer.last, key) < 0 {
		return nil
	}
	return d.Seal()
}

// Seal does all the writing that the entries so far need.
func (d *Draft) Seal() error {
	d.closeReader()
	if d.writer == nil {
		return nil
	}
	r, err := d.writer.finish()
	d.writer = nil
	if err != nil {
		return err
	}
	d.own = append(d.own, r)
	// A load of very many parts must not search a run for each. A few are left to the background.
	for len(d.own) > 2*fanIn {
		inputs := d.own.due(0, math.MaxInt64)
		if inputs == nil {
			break
		}
		out, err := d.newWriter().merge(inputs, horizon{}, false, func() error { return nil })
		if err != nil {
			return err
		}
		d.own = d.own.with(inputs, out)
		inputs.Release()
	}
	return nil
}

func (d *Draft) closeReader() {
	if d.reader != nil {
		d.reader.Close()
		d.reader = nil
	}
}

// InlineBytes is what the sealed runs add to a batch.
func (d *Draft) InlineBytes() (n int) {
	for _, r := range d.own {
		n += len(r.held)
	}
	return n
}

// Commit adds the draft to a batch.
func (d *Draft) Commit(b *pebble.Batch) error {
	if err := d.Seal(); err != nil {
		return err
	}
	s := d.set
	s.mu.Lock()
	defer s.mu.Unlock()
	d.named = true
	for _, r := range d.own {
		s.last++
		r.number = s.last
		if err := s.put(b, r); err != nil {
			return err
		}
	}
	return nil
}

// Committed says that the batch was applied, and that deletes through a version keep no row out any more.
func (d *Draft) Committed(forget int64) {
	for _, r := range d.own {
		r.committed()
	}
	s := d.set
	s.mu.Lock()
	defer s.mu.Unlock()
	s.list, s.horizon.forget = slices.Concat(s.list, d.own), forget
	s.wantMerges()
}

// Close removes what was not committed.
func (d *Draft) Close() {
	d.closeReader()
	if d.writer != nil {
		d.writer.abandon()
	}
	if !d.named {
		d.own.Release()
	}
	d.before.Release()
}
