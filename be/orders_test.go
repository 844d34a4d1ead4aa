package be

import (
	"net"
	"strconv"
	"testing"
	"testing/synctest"

	berpc "dorisgo/be/rpc"
	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

// TestOrdersOfADeposedLeader: their refusal keeps its kind on the way back.
func TestOrdersOfADeposedLeader(t *testing.T) {
	pipes := &peer.Pipes{}
	l := pipes.Listen("be:9060")
	self := peer.NewSelf("")
	self.Become(identity{UUID: "be", ClusterID: "c", MetaEpoch: 1}.who)
	srv := peer.NewServer(self)
	new(berpc.Server).HandleCalls(srv)
	go srv.Serve(l)
	defer srv.Stop()
	pool := peer.NewPool(self, pipes)
	defer pool.Close()
	for _, c := range []struct {
		metaEpoch, term uint64
		stale           bool
	}{{1, 2, false}, {1, 2, false}, {1, 1, true}, {2, 1, false}, {1, 9, true}} {
		var reply bepb.PublishReply
		err := pool.Calls(peer.Node{UUID: "be", Addr: "be:9060"}, peer.PublishService).Call(t.Context(), &bepb.PublishRequest{MetaEpoch: c.metaEpoch, Term: c.term}, &reply)
		if c.stale != doriserr.Is(err, doriserr.StaleEpoch) || !c.stale && err != nil {
			t.Errorf("meta epoch %d, term %d: %v", c.metaEpoch, c.term, err)
		}
	}
}

// TestARestartedBackendKnowsWhoLeads: it refuses the orders of whoever led before
// the leader that registered it, although it has heard of neither in this incarnation.
func TestARestartedBackendKnowsWhoLeads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, n := oneNode(t, "c")
		defer f.close()
		defer kill(n)
		be := peer.Node{UUID: n.identity.UUID, Addr: net.JoinHostPort("be", strconv.Itoa(firstPort))}
		for _, term := range []uint64{f.term - 1, f.term} { // the older one first, since an order teaches its term
			stale := term < f.term
			err := f.pools[0].Calls(be, peer.PublishService).Call(t.Context(), &bepb.PublishRequest{MetaEpoch: 1, Term: term}, nil)
			if doriserr.Is(err, doriserr.StaleEpoch) != stale || !stale && err != nil {
				t.Errorf("an order of term %d, registered in term %d: %v", term, f.term, err)
			}
		}
	})
}
