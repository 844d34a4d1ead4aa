package replica

import (
	"context"
	"time"

	"dorisgo/storage/compaction"
	"dorisgo/storage/tablet"
)

const (
	// A replica is flushed, and later merged, once it has got no rows for so long.
	quietFlush, quietMerge = time.Minute, 10 * time.Minute
	// worthFileRowsets are worth a file however small they are: each costs memory, and a read in every query.
	worthFileRowsets = 16
)

// noteWrite begins the quiet time again. t.mu is held.
func (t *Replica) noteWrite() { t.writtenAt, t.settled = t.env.Now(), false }

// Unsettled reports whether Settle may have work to do. It looks at no rowset.
func (t *Replica) Unsettled() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	flush, merge := t.quietWork()
	return flush || merge
}

// quietWork says what is due because no rows have come. t.mu is held.
func (t *Replica) quietWork() (flush, merge bool) {
	if t.settled || t.rec.Dropped() || t.cloning || len(t.merges) > 0 {
		return false, false
	}
	quiet := t.env.Now().Sub(t.writtenAt)
	if quiet < quietFlush || t.mergeLimit() < t.graph.Last() {
		return false, false
	}
	merge = quiet >= quietMerge
	hasFiles := t.graph.Len() > t.inline
	return t.inlineBytes > tablet.TinyBytes || merge && (hasFiles || t.inline >= worthFileRowsets), merge
}

// Settle does one flush or merge of a quiet replica, and reports whether one was due. Such work can
// wait, so it is put off while space is short, and after an error.
func (t *Replica) Settle(ctx context.Context) (did bool, err error) {
	spare, limited := t.Root.Spare()
	_, series := t.timeSeries()
	t.mu.Lock()
	flush, merge := t.quietWork()
	bytes, upTo := t.inlineBytes, t.mergeLimit()
	t.mu.Unlock()
	switch {
	case t.Root.Err() != nil || t.Root.Full() || limited && spare/4 < bytes:
	case flush && t.nextFlush(upTo) != nil:
		did, err = true, t.Flush(ctx)
	case merge:
		did, err = t.compactPicked(ctx, func() ([]*tablet.Rowset, mergeFunc) {
			if _, still := t.quietWork(); !still {
				return nil, nil
			}
			inputs := t.restRun(upTo, series)
			if t.settled = inputs == nil; limited && spare/4 < fileBytes(inputs) {
				return nil, nil
			}
			return inputs, t.compactRun
		})
	}
	if err != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.noteWrite()
	}
	return did, err
}

// restRun picks files that are too few for an ordinary compaction. A time series has asked that its
// rows be rewritten only once, so only its tiny files are merged. t.mu is held.
func (t *Replica) restRun(upTo int64, series bool) []*tablet.Rowset {
	p := t.smallMerges(upTo)
	if series {
		p.Sizes.Through = tablet.CheapBytes
	}
	return t.graph.RestRun(p)
}

// smallMerges is the policy of the merges through a version that take seconds. t.mu is held.
func (t *Replica) smallMerges(upTo int64) tablet.CompactPolicy {
	p := t.env.Policy.BySize(&t.graph)
	p.UpTo, p.Sizes = upTo, compaction.Small
	return p
}
