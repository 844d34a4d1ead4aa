package meta

import (
	"bytes"
	"testing"
)

var siteSamples = []Command{&SetSite{BackendID: 1, BootEpoch: 2, Site: Site{"a", "m"}}}

// walkSites gives nodes sites, which outlast registrations and snapshots.
func walkSites(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	register := func(bootEpoch uint64) {
		w.send(&RegisterFrontend{Frontend: Frontend{ID: "f", BootEpoch: bootEpoch, FeatureLevel: FeatureLevel}})
	}
	first, second := Site{"a", "m1"}, Site{Zone: "b"}
	register(1)
	w.send(&SetSite{Frontend: "f", Site: first})
	w.send(&SetSite{Frontend: "unknown", Site: second})
	w.send(&SetSite{BackendID: w.other, BootEpoch: 1, Site: second})
	w.send(&SetSite{BackendID: w.other, BootEpoch: 1, Site: first})
	register(2)
	w.register("b")
	w.send(&SetSite{BackendID: w.other, BootEpoch: 1, Site: second}) // of the process before

	var image bytes.Buffer
	if err := w.s.Snapshot().Write(&image); err != nil {
		t.Fatal(err)
	}
	back, err := Restore(&image)
	if err != nil {
		t.Fatal(err)
	}
	if f, b := back.Frontend("f").Site, back.Backend(w.other).Site; f != first || b != first {
		t.Errorf("the frontend is at %v and the backend at %v, want %v", f, b, first)
	}
	return w.log
}

func TestSites(t *testing.T) {
	walkSites(t)
	if backendToPB(&Backend{}).Site != nil || frontendToPB(&Frontend{}).Site != nil {
		t.Error("a node without a site has a field that older builds do not know")
	}
}
