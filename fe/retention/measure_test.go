package retention

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
)

func TestAWriteDuringTheMeasurementSavesRows(t *testing.T) {
	for name, rule := range map[string]meta.Dynamic{"count": {RetentionCount: 2}, "size": {RetentionBytes: 30}} {
		scenario(t, name, func(w *world) {
			w.create(rule, -3)
			var deleted atomic.Bool
			w.measure = func(day, _ int, a *answer) error {
				if day == -3 && deleted.Load() {
					w.T.Error("an unchanged partition is measured again")
				}
				if day == -2 && deleted.Load() {
					*a = answer{Empty: true}
				}
				time.Sleep(time.Minute)
				w.beat(3)
				return nil
			}
			time.AfterFunc(90*time.Second, func() {
				deleted.Store(true)
				w.Write(w.parts[-2])
			})
			w.round()
			w.keeps(-3, -2, -1, 0)
			w.says("", 0)
		})
	}
}

func TestMeasuring(t *testing.T) {
	scenario(t, "a busy table is bounded", func(w *world) {
		w.create(meta.Dynamic{RetentionBytes: 30}, -4)
		w.measure = func(_, backend int, _ *answer) error {
			if backend == 0 {
				w.Write(w.parts[0])
			}
			return nil
		}
		w.round()
		w.keeps(-2, -1, 0)
	})
	scenario(t, "a silent tablet counts as nothing", func(w *world) {
		w.create(meta.Dynamic{RetentionBytes: 30}, -4)
		w.measure = func(day, _ int, _ *answer) error { return map[int]error{-1: errors.New("no answer")}[day] }
		w.round()
		w.keeps(-3, -2, -1, 0)
		w.says("cannot be measured", 1)
	})
	scenario(t, "neither a second round nor an outdated rule erases", func(w *world) {
		w.create(meta.Dynamic{RetentionBytes: 10}, -2)
		answered := make(chan error)
		w.measure = func(int, int, *answer) error { return <-answered }
		go w.round()
		synctest.Wait()
		w.round()
		props := w.table().Props
		props.Dynamic.RetentionBytes = 20
		w.Do(&meta.AlterTableProps{TableID: w.tableID, Props: props, ExpectModIndex: w.table().ModIndex})
		close(answered)
		synctest.Wait()
		w.keeps(-2, -1, 0)
		w.says("", 0)
		w.round()
		w.keeps(-1, 0)
	})
}
