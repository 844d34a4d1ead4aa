package be

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/groupcommit/wal"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// TestFailuresReachTheLeader: each is reported until it is cured.
func TestFailuresReachTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		f, n := oneNode(t, "c")
		defer f.close()
		defer kill(n)
		want := func(when string, kinds ...fepb.Failure_Kind) {
			t.Helper()
			time.Sleep(2*n.cfg.Heartbeat + time.Second)
			// This heartbeat has no findings, which takes none back.
			if err := n.freshCatalog(ctx); err != nil {
				t.Fatal(err)
			}
			var got []fepb.Failure_Kind
			for _, x := range f.heard.Beats()[n.ID].Findings.GetFailures() {
				got = append(got, x.Kind)
			}
			if !slices.Equal(got, kinds) {
				t.Errorf("%s: %v, want %v", when, got, kinds)
			}
		}
		want("at first")

		quarantined := map[wal.Reason]string{}
		for _, reason := range []wal.Reason{wal.Unknown, wal.Damaged, wal.Torn, wal.Empty} {
			w, err := n.WALs.Create(ctx, &wal.Header{Label: "group_commit_" + string(reason), DBID: 1, TableID: 2}, nil)
			if err != nil {
				t.Fatal(err)
			}
			w.Seal()
			<-w.Finished()
			if quarantined[reason], err = n.WALs.Quarantine(w.Path(), reason); err != nil {
				t.Fatal(err)
			}
		}
		want("quarantined", fepb.Failure_WAL_ASIDE, fepb.Failure_WAL_ASIDE)
		if err := errors.Join(n.cfg.FS.Remove(quarantined[wal.Unknown]), n.cfg.FS.Remove(quarantined[wal.Damaged])); err != nil {
			t.Fatal(err)
		}
		want("removed")

		order := func(version int64) {
			t.Helper()
			r := &bepb.PublishRequest{MetaEpoch: 1, Term: f.term, Versions: []*bepb.PublishVersion{{PartitionId: 77, Version: version, TxnId: version}}}
			if err := f.pools[0].Calls(peer.Node{UUID: n.identity.UUID, Addr: "be:9061"}, peer.PublishService).Call(ctx, r, &bepb.PublishReply{}); err != nil {
				t.Fatal(err)
			}
		}
		order(9)
		want("an order that is not repeated, as when a repair has overtaken it")
		order(9)
		want("a version after a gap", fepb.Failure_PUBLISH)
		order(2)
		want("published")
		order(9)
		time.Sleep(publishGrace)
		order(9)
		time.Sleep(2 * time.Minute)
		want("not ordered any more")
	})
}
