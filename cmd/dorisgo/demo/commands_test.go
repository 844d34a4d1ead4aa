package demo

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestASlowCheckSaysWhatItWaitsFor(t *testing.T) {
	for _, tt := range []struct {
		takes     time.Duration
		invisible int64
		want      string
	}{
		{period, 7, ""},
		{checkTime, 7, "Waiting up to 30s for 7 of the acknowledged rows to become visible...\n"},
		{checkTime, 0, "Waiting up to 30s for the cluster to answer...\n"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			var invisible atomic.Int64
			notice := (&demo{screen: &screen{out: &out}}).explainWait(&invisible)
			invisible.Store(tt.invisible)
			time.Sleep(tt.takes)
			notice.Stop()
			time.Sleep(checkTime)
			synctest.Wait()
			if out.String() != tt.want {
				t.Errorf("after %s: %q, want %q", tt.takes, &out, tt.want)
			}
		})
	}
}
