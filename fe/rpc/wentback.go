package rpc

import (
	"context"
	"fmt"

	"dorisgo/doriserr"
	"dorisgo/internal/logmark"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// Log is the log behind a Node, as raftfsm.Node has it. Backends remember how far it has come, and the
// leader compares that with its own (docs/internals/protocol/cluster.md#noticing-older-metadata).
type Log interface {
	Mark() logmark.Mark
	Lacks(m logmark.Mark) bool
	Confirm()
	WentBack(reason string, flags ...string)
}

// mark returns what a backend is to remember of the log.
func (s *Server) mark() *fepb.LogMark {
	if s.cfg.Log == nil {
		return nil
	}
	return s.cfg.Log.Mark().Proto()
}

// compareWithBackend stops this frontend if a backend has seen metadata that the log lacks.
// published has the last version of each partition that the backend reports.
func (s *Server) compareWithBackend(ctx context.Context, host string, mark *fepb.LogMark, published map[int64]int64) error {
	if s.cfg.Log == nil {
		return nil
	}
	if s.unknownToLog(mark, published) != "" {
		// A deposed leader lacks what its successor has decided, without having lost anything.
		if err := s.current(ctx); err != nil {
			return err
		}
		if unknown := s.unknownToLog(mark, published); unknown != "" {
			s.cfg.Log.WentBack(fmt.Sprintf("the backend on %s has seen %s", host, unknown))
			return s.fail(doriserr.New(doriserr.Blocked, "the frontend stops, because this backend has seen %s: its log says what to do", unknown))
		}
	}
	s.cfg.Log.Confirm()
	return nil
}

// compareWithStarting is compareWithBackend for a registration. A backend that has never belonged to this cluster
// proves nothing: its partitions are another cluster's, and only that backend is refused.
func (s *Server) compareWithStarting(ctx context.Context, r *fepb.RegisterRequest) error {
	member := r.ClusterId != ""
	s.node.View(func(st *meta.State) { member = member || st.BackendByUUID(r.Uuid) != nil })
	if !member && s.unknownToLog(nil, r.Published) != "" {
		return s.refuse(ctx, doriserr.New(doriserr.Conflict,
			"this backend names no cluster, and has partitions that this cluster never had: check the key frontends, or empty its storage roots and WAL directories to let it join as a new one"))
	}
	return s.compareWithBackend(ctx, r.Host, r.LogMark, r.Published)
}

// unknownToLog describes something that a backend has seen and the log lacks, or returns "".
// The versions count too, since a backend may have lost its mark, or never had one.
func (s *Server) unknownToLog(mark *fepb.LogMark, published map[int64]int64) (unknown string) {
	if mark != nil && s.cfg.Log.Lacks(logmark.FromProto(mark)) {
		return fmt.Sprintf("entry %d of the log, which the frontend lacks", mark.Index)
	}
	s.node.View(func(st *meta.State) {
		for partition, version := range published {
			if st.NeverCommitted(partition, version) {
				unknown = fmt.Sprintf("version %d of partition %d, which the frontend lacks", version, partition)
				return
			}
		}
	})
	return unknown
}

// forgotten reports whether an unknown backend joined in a part of the history that a recovery has given up.
// Such a backend may join again if all its partitions are from that part too: they become orphans.
func forgotten(st *meta.State, r *fepb.RegisterRequest) bool {
	for partition := range r.Published {
		if !st.ForgottenID(partition) {
			return false
		}
	}
	return r.MetaEpoch != 0 && r.MetaEpoch < st.MetaEpoch()
}
