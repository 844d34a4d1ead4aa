package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/fe/access"
	"dorisgo/fe/upkeep/upkeeptest"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// The first backend may still send heartbeats when the second one asks.
func TestOneBackendStopsAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := upkeeptest.New(t, meta.FeatureLevel)
		l.Create(meta.DuplicateKeys, meta.Properties{}, 0, 0)
		f := &Facts{Catalog: &access.Catalog{Node: viewer{view: l.View}}}
		may := func(i int) bool {
			return len(f.MayStop(&fepb.MayStopRequest{BackendId: l.State.Backends()[i].ID}, func(*meta.Backend) bool { return true })) == 0
		}
		if first, second := may(0), may(1); !first || second || len(f.DelayedStops()) != 1 {
			t.Errorf("the first may stop: %v, the second: %v; %v wait", first, second, f.DelayedStops())
		}
		time.Sleep(stoppedAfter)
		if !may(1) {
			t.Error("the second backend waits although the first is back")
		}
	})
}

type viewer struct {
	access.Node
	view func(func(*meta.State))
}

func (v viewer) View(f func(*meta.State)) { v.view(f) }
