package catalog

import (
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/rpc/fepb"
)

func TestLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New()
		for _, step := range []struct {
			name string
			// leader is the index in the answer to a heartbeat, and reached that of an event. 0 is none.
			leader, reached uint64
			seconds         time.Duration
			want            bool
		}{
			{"before the first heartbeat", 0, 5, 0, false},
			{"within the lease", 5, 0, 4, true},
			{"after the lease", 0, 0, 1, false},
			{"back, but behind", 7, 6, 0, false},
			{"caught up", 0, 7, 1, true},
			{"a change is on its way", 8, 0, 1, true},
			{"and another", 9, 0, 2, true},
			{"neither arrives", 9, 0, 1, false},
		} {
			if step.leader != 0 {
				c.Renew(step.leader, time.Now().Add(5*time.Second))
			}
			if err := c.Apply(&fepb.CatalogEvent{Snapshot: step.reached != 0, Index: step.reached}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(step.seconds * time.Second)
			if c.Leased() != step.want {
				t.Errorf("%s: leased is %v", step.name, !step.want)
			}
		}
	})
}
