package scan

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/block/arrow"
	"dorisgo/doriserr"
	"dorisgo/internal/share"
	"dorisgo/rpc/bepb"
)

// client reads nothing until it is closed.
type client chan struct{}

func (c client) Send(*arrow.Message) error {
	<-c
	return nil
}

// send sends a part without rows, whose query has an hour.
func (c client) send(ctx context.Context, slots *share.Queue, user string) error {
	ticket := &Ticket{ScanTicket: &bepb.ScanTicket{Query: &bepb.QueryRequest{User: user}, DeadlineMs: time.Now().Add(time.Hour).UnixMilli()}}
	return ticket.Send(ctx, slots, c, func(context.Context, *arrow.Writer) error { return nil })
}

func TestStalledClientHasItsQuerysTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stalled, start := make(client), time.Now()
		defer close(stalled)
		if err := stalled.send(t.Context(), share.NewLimit(MaxSends), "ann"); !doriserr.Is(err, doriserr.Timeout) || time.Since(start) != time.Hour {
			t.Errorf("after %s: %v", time.Since(start), err)
		}
	})
}

func TestStalledClientsGiveWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const annsShare = MaxSends * 3 / 4
		slots, stalled, reading, ended := share.NewLimit(MaxSends), make(client), make(client), make(chan error, MaxSends)
		defer close(stalled)
		close(reading)
		for range annsShare {
			go func() { ended <- stalled.send(t.Context(), slots, "ann") }()
		}
		time.Sleep(maxStall * 5 / 2)
		if err := reading.send(t.Context(), slots, "bob"); err != nil || len(ended) > 0 {
			t.Fatalf("another user got %v, and %d parts have ended", err, len(ended))
		}
		if err := reading.send(t.Context(), slots, "ann"); !doriserr.Is(err, doriserr.ExceededLimit) {
			t.Fatalf("beyond the share: %v", err)
		}
		refused := time.Now()
		for range annsShare {
			if err := <-ended; !doriserr.Is(err, doriserr.ExceededLimit) || !strings.Contains(err.Error(), "run the query again") || time.Since(refused) > maxStall {
				t.Fatalf("after %s: %v", time.Since(refused), err)
			}
		}
		if err := reading.send(t.Context(), slots, "ann"); err != nil {
			t.Errorf("afterwards: %v", err)
		}
	})
}

func TestRefusalsOfALargerShareEndNoPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slots, paused, ended := share.NewLimit(MaxSends), make(client), make(chan error, 1)
		go func() { ended <- paused.send(t.Context(), slots, "bob") }()
		synctest.Wait()
		for more := true; more; {
			_, more = slots.TryEnter("ann")
		}
		time.Sleep(2 * maxStall)
		close(paused)
		if err := <-ended; err != nil {
			t.Errorf("the only part of one user, after another asked for more than a share: %v", err)
		}
	})
}
