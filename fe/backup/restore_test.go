package backup

import (
	"testing"

	"dorisgo/fe/upkeep/upkeeptest"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

func TestARestoreAvoidsABrokenBackend(t *testing.T) {
	for replicas, needed := range map[int32]bool{2: false, 3: true} {
		l := upkeeptest.New(t, meta.FeatureLevel)
		saved := upkeeptest.New(t, meta.FeatureLevel).Create(meta.DuplicateKeys, meta.Properties{}, -2, 0)
		saved.Props.ReplicationNum = replicas
		p := &restoration{manifest: &bepb.Manifest{}, tables: []*meta.Table{saved}, backends: map[int64]*meta.Backend{}}
		broken := l.BackendIDs[0]
		if err := p.place(l.State, "restored", router.Suspects{broken: fepb.Suspicion_BROKEN}); err != nil {
			t.Fatal(err)
		}
		if used := p.backends[broken] != nil; used != needed {
			t.Errorf("with %d replicas, the broken backend is used: %v", replicas, used)
		}
	}
}
