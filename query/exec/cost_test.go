package exec

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/rpc/bepb"
)

func TestTheCostOfAQueryThatGotNoSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &Executor{Queue: Queue{Slots: 1}}
		leave, err := e.Queue.enter(t.Context(), "ann", demand{})
		if err != nil {
			t.Fatal(err)
		}
		defer leave()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := e.Query(ctx, &bepb.QueryRequest{QueryId: "q", User: "ann"}, nil); err == nil {
			t.Fatal("the query got a slot")
		}
		for range 2 * keptBills {
			_, end := e.bills.open(t.Context(), "quick")
			end()
		}
		if got := e.Cost(t.Context(), []string{"q"}); got.QueuedNs != int64(time.Minute) || len(e.bills.quick) != keptBills {
			t.Errorf("it has cost %v, and %d other bills are kept", got, len(e.bills.quick))
		}
	})
}

func TestCostWaitsForTheEndOfARequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &Executor{}
		for _, takes := range []time.Duration{billWait / 2, 2 * billWait} {
			ctx, end := e.bills.open(t.Context(), "q")
			time.AfterFunc(takes, func() {
				charge(ctx, &bepb.QueryCost{Rows: 1})
				end()
			})
		}
		if got := e.Cost(t.Context(), []string{"q"}); got.Rows != 1 {
			t.Errorf("the cost is %v, want that of the request which has ended in time", got)
		}
	})
}
