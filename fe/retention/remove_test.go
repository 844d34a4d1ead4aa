package retention

import (
	"fmt"
	"testing"
	"time"

	"dorisgo/meta"
)

func TestMostBackendsConfirmTheTime(t *testing.T) {
	for _, r := range rules {
		scenario(t, r.name, func(w *world) {
			w.create(r.rule, -3)
			w.beat(3)
			time.Sleep(clockSlack)
			for backends := range 2 {
				w.beat(backends)
				w.keeper.Round(w.T.Context(), time.Now())
				w.keeps(-3, -2, -1, 0)
				w.says(fmt.Sprintf("only %d of 3 backends", backends), backends+1)
			}
			w.beat(2)
			w.keeper.Round(w.T.Context(), time.Now())
			w.keeps(-2, -1, 0)
			w.says("", 0)
		})
	}
}

func TestAPrecommittedLoadKeepsItsPartition(t *testing.T) {
	for _, r := range rules {
		scenario(t, r.name, func(w *world) {
			w.create(r.rule, -4)
			load := w.Begin(w.parts[-4])
			load.TwoPhase = true
			w.Do(load)
			w.round()
			w.keeps(-4, -2, -1, 0)
			w.Do(&meta.FinishTwoPhase{DBID: w.table().DBID, TxnID: load.TxnID})
			w.round()
			w.keeps(-2, -1, 0)
		})
	}
}

// A period of a UNIQUE KEY table takes no more rows once it is in a history.
func TestOnlyIdlePeriodsClose(t *testing.T) {
	create := func(w *world, first int) {
		w.Config.KeepPartitionsEvery = time.Minute
		w.fill(w.Create(meta.UniqueKeys, meta.Properties{Dynamic: meta.Dynamic{TTL: "1d"}}, first, first+1).ID, first)
		view := &meta.View{Outputs: []string{"day"}, Materialized: &meta.Materialized{History: &meta.History{TTL: "1y"}}}
		w.Do(&meta.PutView{DB: "d", TableID: w.tableID, SchemaVersion: 1, View: &meta.Table{Name: "v", Columns: w.table().Columns, View: view}})
	}
	scenario(t, "a backfill", func(w *world) {
		create(w, -9)
		w.round()
		w.keeps(-9, -8)
		time.Sleep(9 * time.Minute)
		w.Write(w.parts[-9])
		time.Sleep(time.Minute)
		w.round()
		w.keeps(-9)
		time.Sleep(9 * time.Minute)
		w.round()
		w.keeps()
	})
	scenario(t, "rows that seem to be written next year", func(w *world) {
		create(w, -400)
		w.beat(3)
		w.keeper.Round(w.T.Context(), time.Now().AddDate(-1, 0, 0))
		w.keeps(-400, -399)
		time.Sleep(10 * time.Minute)
		w.keeper.Round(w.T.Context(), time.Now().AddDate(-1, 0, 0))
		w.keeps()
	})
}
