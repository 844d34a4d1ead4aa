package router

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/rpc/fepb"
)

func TestOneListOfSuspects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r Router
		pinged := Suspects{10001: fepb.Suspicion_SLOW, 10002: fepb.Suspicion_SLOW}
		r.Avoid(pinged)
		r.Hint(&fepb.Hints{Full: []int64{10004}, Suspects: Suspects{10002: fepb.Suspicion_BROKEN}})
		r.Doubt(10002)
		r.Doubt(10003)
		for _, want := range []string{"map[10001:SLOW 10002:BROKEN 10003:DOUBTFUL]", "map[10001:SLOW 10002:BROKEN]"} {
			if got := fmt.Sprint(r.Suspects()); got != want {
				t.Errorf("the suspects are %v, want %v", got, want)
			}
			for table := range int64(20) {
				if id := group(t, &r, Table{ID: table}, bes(4)); id != 10003 {
					t.Errorf("a load went to %d", id)
				}
			}
			time.Sleep(doubtFor)
			r.Avoid(pinged)
		}
	})
}
