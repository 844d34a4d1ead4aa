package storage

import (
	"context"
	"errors"

	"dorisgo/storage/pk"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
)

// maxSteps is how many large steps of partial updates run at a time.
const maxSteps = 2

// changeBytes is what a publish holds for each key that it changes.
const changeBytes = 256

// publishPool has the slots that publishes of a size take before they read any rows. Nothing can
// refuse a publish its memory, so only their number bounds it. With a pool for each size, a
// short one waits for no long one.
type publishPool struct {
	// bytes is the largest estimate that it takes; 0 for any.
	bytes int64
	// slots is nil if there is no limit.
	slots chan struct{}
}

func publishPools(slots int) []publishPool {
	return []publishPool{{rowio.SmallStep, nil}, {rowio.StepBytes, make(chan struct{}, slots)}, {0, make(chan struct{}, slots)}}
}

func (r publishPool) acquire(ctx context.Context) error {
	if r.slots == nil {
		return nil
	}
	select {
	case r.slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r publishPool) release() {
	if r.slots != nil {
		<-r.slots
	}
}

// decideInPool is decideEarly in the first pool that is large enough, whose slot the caller releases.
// A publish that outgrows its pool gives up what it holds, and starts over in the next.
func (p *publisher) decideInPool(ctx context.Context, work [][]*pendingRowset) (upserts, publishPool, error) {
	var bytes int64
	for _, rowsets := range work {
		for _, rs := range rowsets {
			bytes += heldBytes(rs)
		}
	}
	for i := 0; ; i++ {
		pool := p.e.pools[i]
		var allowed *int
		if pool.bytes > 0 {
			if bytes > pool.bytes {
				continue
			}
			allowed = new(int(2 * pool.bytes))
		}
		if err := pool.acquire(ctx); err != nil {
			return nil, pool, err
		}
		u, err := p.decideEarly(work, allowed)
		if err != nil {
			pool.release()
		}
		if !errors.Is(err, rowio.ErrTooWide) {
			return u, pool, err
		}
	}
}

// heldBytes estimates what passes through memory when a rowset that replacesRows is published.
func heldBytes(rs *pendingRowset) int64 {
	if rs.Kind == rowset.File && !rs.Partial() && !pk.HasRowStore(rs.Columns) || rowio.HasPoints(rs.Columns) {
		return 0 // only keys, a block at a time; repeated points take a step
	}
	perRow := int64(changeBytes)
	if rs.Partial() {
		perRow += int64(rowio.StepBytes / rowio.FirstStep(rs.tablet.Live()))
	}
	return rs.Bytes + rs.Rows*perRow
}
