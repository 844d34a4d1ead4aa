package fe

import (
	"dorisgo/fe/capacity"
	"dorisgo/internal/machine"
	"dorisgo/meta"
)

// newGuard returns the guard of metadata_memory_limit. The guard uses the rest of the node only after wire.
func (n *Node) newGuard() *capacity.Guard {
	g := &capacity.Guard{View: func(f func(*meta.State)) { n.Raft.View(f) }, Limit: n.cfg.MetadataLimit}
	if g.Limit == nil {
		g.Limit = func(int64) int64 { return 0 }
	}
	own := machine.Memory()
	g.Memory = func() (frontend, backend int64) {
		for _, b := range n.rpc.Beats() {
			if b.MemoryLimit > 0 && (backend == 0 || b.MemoryLimit < backend) {
				backend = b.MemoryLimit
			}
		}
		return own, backend
	}
	return g
}
