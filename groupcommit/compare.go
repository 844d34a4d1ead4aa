package groupcommit

import (
	"context"
	"fmt"
	"slices"

	"dorisgo/groupcommit/wal"
	"dorisgo/groupcommit/witness"
	"dorisgo/meta"
)

// A file that a start finds may have lost frames without a trace: its volume was reset, or its disk
// lied about an fsync (docs/internals/protocol/groups.md#the-longer-copy-wins).

// catchUp adds to a file that was inspected the frames that only the other holder has, and reports
// whether there were any. After a failure it is tried again before the next take-over.
func (p *parked) catchUp() (changed bool) {
	m, other := p.t.m, p.origin
	if other == 0 {
		other = p.header.Witness()
	}
	added, err := m.extendFrom(other, p.path, p.label)
	if added > 0 {
		p.size += added
		p.logger().Warn("a WAL file lacked frames, which its other copy had", "path", p.path, "bytes", added, "backend_id", other)
	}
	if err != nil && !p.warned {
		p.warned = true
		p.logger().Warn("cannot compare a WAL file with its other copy", "path", p.path, "backend_id", other, "err", err)
	}
	p.unsure = err != nil
	return added > 0
}

// extendFrom is wal.Manager.Extend with the frames of another backend.
func (m *Manager) extendFrom(backendID int64, path, label string) (added int64, err error) {
	var all []*meta.Backend
	if m.opts.Cluster != nil {
		all = m.opts.Cluster.Backends()
	}
	i := slices.IndexFunc(all, func(b *meta.Backend) bool { return b.ID == backendID && b.Alive })
	if i < 0 {
		return 0, fmt.Errorf("backend %d is not alive", backendID)
	}
	ctx, cancel := context.WithTimeout(m.running, witness.Timeout)
	defer cancel()
	conn, err := m.opts.Cluster.Dial(ctx, all[i])
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	defer context.AfterFunc(m.running, conn.Close)()
	return m.wals.Extend(path, func(after wal.Position) ([]byte, error) { return witness.FramesAfter(conn, label, after) })
}
