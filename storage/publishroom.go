package storage

import (
	"context"
	"errors"
	"slices"

	"dorisgo/storage/pk"
	"dorisgo/storage/rowset"
)

// changeBytes is what a publish holds for each key that it changes.
const changeBytes = 256

// publishRoom is where publishes of a size take a place before they read any rows. Nothing can
// refuse a publish its memory, so only their number bounds it. With a room for each size, a
// short one waits for no long one.
type publishRoom struct {
	// bytes is the largest estimate that it takes; 0 for any.
	bytes int64
	// places is nil if there is no limit.
	places chan struct{}
}

func publishRooms(places int) []publishRoom {
	return []publishRoom{{smallStep, nil}, {stepBytes, make(chan struct{}, places)}, {0, make(chan struct{}, places)}}
}

func (r publishRoom) enter(ctx context.Context) error {
	if r.places == nil {
		return nil
	}
	select {
	case r.places <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r publishRoom) leave() {
	if r.places != nil {
		<-r.places
	}
}

// errOutgrown says that a partial update has met rows that are much wider than the average.
var errOutgrown = errors.New("the publish is too large for its room")

// decideInRoom is decideEarly in the first room that is large enough, which the caller leaves.
// A publish that outgrows its room gives up what it holds, and starts over in the next.
func (e *Engine) decideInRoom(ctx context.Context, work [][]*pendingRowset, p *Publish) (upserts, publishRoom, error) {
	var bytes int64
	for _, rowsets := range work {
		for _, rs := range rowsets {
			bytes += heldBytes(rs)
		}
	}
	for i := 0; ; i++ {
		room := e.rooms[i]
		var allowed *int
		if room.bytes > 0 {
			if bytes > room.bytes {
				continue
			}
			allowed = new(int(2 * room.bytes))
		}
		if err := room.enter(ctx); err != nil {
			return nil, room, err
		}
		u, err := e.decideEarly(work, p, allowed)
		if err != nil {
			room.leave()
		}
		if !errors.Is(err, errOutgrown) {
			return u, room, err
		}
	}
}

// heldBytes estimates what passes through memory when a rowset of a UNIQUE tablet is published.
func heldBytes(rs *pendingRowset) int64 {
	if rs.Kind == rowset.File && !rs.Partial() && !pk.HasRowStore(rs.Columns) {
		return 0 // only keys, a block at a time, and the codec bounds its readers
	}
	perRow := int64(changeBytes)
	if t := rs.tablet; rs.Partial() {
		t.mu.Lock()
		perRow += int64(stepBytes / firstStep(slices.Collect(t.graph.Live())))
		t.mu.Unlock()
	}
	return rs.Bytes + rs.Rows*perRow
}
