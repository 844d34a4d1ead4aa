package testcluster

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/fe"
	"dorisgo/fe/tabletsched"
)

func TestANoticeSaysWhyADecommissionWaits(t *testing.T) {
	t.Parallel()
	var watermark atomic.Int32
	watermark.Store(100)
	o := directOptions(1, 2)
	o.DefaultLimits.ReplicationNum = 1
	o.TuneFrontend = func(cfg *fe.Config) {
		cfg.Scheduler = func() tabletsched.Limits {
			l := schedulerLimits()
			l.HighWatermark = int(watermark.Load())
			return l
		}
	}
	c := startWith(t, o)
	s := connect(t, c, 0)
	created(s, "d", "k INT", "DISTRIBUTED BY HASH(k) BUCKETS 2")
	watermark.Store(0)
	if !poll(t, time.Minute, func() bool { return c.FEs[0].Node.Admin.Cluster.Full(c.BEs[1].Node.ID) }) {
		t.Fatal("the backend does not count as full")
	}
	s.want(showNotices)
	s.exec(fmt.Sprintf(`ALTER SYSTEM DECOMMISSION BACKEND "%d"`, c.BEs[0].Node.ID))
	if got := s.text(showNotices); strings.Count(got, "takes no replicas") != 1 {
		t.Errorf("the notices are %q", got)
	}
	watermark.Store(100)
	if !poll(t, time.Minute, func() bool { return s.text(showNotices) == "" }) {
		t.Error("the notice stays")
	}
}
