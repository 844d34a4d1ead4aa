package history

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/partitions"
	"dorisgo/fe/reports"
	"dorisgo/fe/upkeep/upkeeptest"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

var errLoad = errors.New("out of luck")

// world is a leading Keeper, and a table of one day with the views v and other.
type world struct {
	*upkeeptest.Leader
	keeper  *Keeper
	tableID int64
	part    *meta.Partition
	endTerm context.CancelFunc
	// loads counts those for view v.
	loads atomic.Int64
}

// scenario runs a subtest on the fake clock. before, unless it is nil, may delay or fail each load.
func scenario(t *testing.T, name string, before Loader, run func(*world)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w := &world{Leader: upkeeptest.New(t, meta.FeatureLevel)}
			w.keeper = &Keeper{Env: w.Env, Place: partitions.New(w.Env, func(int64) bool { return false }).Place, Every: time.Second}
			table := w.Create(meta.DuplicateKeys, meta.Properties{}, -9, -9)
			w.tableID, w.part = table.ID, table.Partitions[0]
			w.Write(w.part)
			for _, name := range []string{"v", "other"} {
				view := &meta.View{Outputs: []string{"day"}, Materialized: &meta.Materialized{History: &meta.History{TTL: "1y"}}}
				w.Do(&meta.PutView{DB: "d", TableID: table.ID, SchemaVersion: 1, View: &meta.Table{Name: name, Columns: table.Columns, View: view}})
			}
			t.Cleanup(func() { time.Sleep(time.Second) }) // the queue of turns ends at its next poll
			w.lead(before)
			run(w)
		})
	})
}

// lead begins a term.
func (w *world) lead(before Loader) {
	term, end := context.WithCancel(w.T.Context())
	w.endTerm = end
	go w.keeper.Lead(term, func(ctx context.Context, j *Job) error { return w.load(ctx, j, before) })
}

func (w *world) load(ctx context.Context, j *Job, before Loader) error {
	if j.View.Name == "v" {
		w.loads.Add(1)
	}
	if before != nil {
		if err := before(ctx, j); err != nil {
			return err
		}
	}
	w.Write(w.history(j.View.Name).Temporaries().PartitionByName(j.Temporary))
	return nil
}

// failing fails the loads of view v.
func failing(err error) Loader {
	return func(_ context.Context, j *Job) error { return map[string]error{"v": err}[j.View.Name] }
}

// age is the time since the start of a scenario.
func age() time.Duration { return time.Since(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)) }

func (w *world) table() *meta.Table { return upkeeptest.Must(w.TableByID(w.tableID)) }

func (w *world) history(view string) (t *meta.Table) {
	w.View(func(st *meta.State) { t = st.Relation(st.Table(w.tableID).DBID, view+meta.HistorySuffix) })
	return t
}

// expire does what retention does, by size if it erases.
func (w *world) expire(erase bool) {
	w.Do(&meta.DropPartitions{TableID: w.tableID, Names: []string{w.part.Name}, Force: erase, ExpectModIndex: w.table().ModIndex})
}

func (w *world) fillDisk() {
	w.Reports.NoteBeat(w.BackendIDs[0], reports.Beat{Findings: &fepb.Findings{Failures: []*fepb.Failure{{Kind: fepb.Failure_DISK_FULL}}}})
}

// after waits, and checks each view: "pending", "lost", or the number of partitions in its history.
func (w *world) after(wait time.Duration, v, other string) {
	w.T.Helper()
	time.Sleep(wait)
	synctest.Wait()
	for view, h := range w.table().Histories {
		got := fmt.Sprint(len(w.history(view.Name).Partitions))
		if h.Gap != "" {
			got = "lost"
		} else if w.table().PendingFor(h.TableID) != nil {
			got = "pending"
		}
		if want := map[string]string{"v": v, "other": other}[view.Name]; got != want {
			w.T.Errorf("after %s, view %s: %s, want %s; %v", age(), view.Name, got, want, w.keeper.Failure(meta.HistoryCopy{TableID: h.TableID, PartitionID: w.part.ID}))
		}
	}
}

func TestCopiesOfOneDayMerge(t *testing.T) {
	scenario(t, "once they cannot be recovered", nil, func(w *world) {
		w.expire(false)
		w.after(time.Second, "1", "1")
		w.Do(&meta.AddPartitions{TableID: w.tableID, Partitions: w.Days(w.table(), -9, -9)})
		w.Write(w.table().Partitions[0])
		w.expire(false)
		w.after(time.Minute, "2", "2")
		w.Do(&meta.EraseRecycled{ID: w.tableID})
		w.after(time.Second, "1", "1")
	})
}

func TestRetries(t *testing.T) {
	outage := func(context.Context, *Job) error {
		if age() < 15*time.Minute {
			return errLoad
		}
		return nil
	}
	scenario(t, "pauses double up to a bound", outage, func(w *world) {
		w.expire(true)
		w.after(14*time.Minute, "pending", "pending")
		key := meta.HistoryCopy{TableID: w.history("v").ID, PartitionID: w.part.ID}
		if f := w.keeper.Failure(key); f.Err != errLoad || f.Pause != maxPause || w.loads.Load() != 10 {
			w.T.Errorf("%v after %d loads", f, w.loads.Load())
		}
		w.fillDisk() // an old failure alone costs no rows
		w.after(maxPause, "1", "1")
		if f := w.keeper.Failure(key); f.Err != nil || len(w.history("v").Temporary) > 0 {
			w.T.Errorf("left behind: %v, %v", f, w.history("v").Temporary)
		}
	})
	slow := func(ctx context.Context, j *Job) error {
		if j.View.Name == "v" {
			<-ctx.Done()
		}
		return ctx.Err()
	}
	scenario(t, "a slow copy delays no other view, and ends with its table", slow, func(w *world) {
		w.expire(false)
		w.after(time.Minute, "pending", "1")
		if jobs := w.keeper.Status(); len(jobs) != 1 || w.loads.Load() != 1 {
			w.T.Errorf("jobs %v after %d loads", jobs, w.loads.Load())
		}
		key := meta.HistoryCopy{TableID: w.history("v").ID, PartitionID: w.part.ID}
		w.Do(&meta.DropTable{DB: "d", Name: "t"})
		time.Sleep(time.Second / 2) // the next round would forget a failure
		if f, jobs := w.keeper.Failure(key), w.keeper.Status(); f.Err != nil || len(jobs) > 0 {
			w.T.Errorf("failure %v, jobs %v", f, jobs)
		}
	})
}

// Only a copy that keeps failing, of a partition whose erasure would free a full disk, is given up.
func TestOnAFullDisk(t *testing.T) {
	for _, c := range []struct {
		name        string
		err         error
		erase, full bool
		coldBytes   int64
		want        string
	}{
		{"given up", errLoad, true, true, 0, "lost"},
		{"the disks have room", errLoad, true, false, 0, "pending"},
		{"the recycle bin keeps the partition anyway", errLoad, false, true, 0, "pending"},
		{"the partition is in S3", errLoad, true, true, 1, "pending"},
		{"the error says to wait", doriserr.New(doriserr.Blocked, "wait"), true, true, 0, "pending"},
	} {
		scenario(t, c.name, failing(c.err), func(w *world) {
			if c.full {
				w.fillDisk()
			}
			w.Report(w.part, 1, 0, c.coldBytes)
			w.expire(c.erase)
			w.after(abandonAfter, "pending", "1")
			w.after(maxPause, c.want, "1")
		})
	}
	scenario(t, "the wait for a load is no failure", nil, func(w *world) {
		w.fillDisk()
		load := w.Begin(w.part)
		w.expire(true)
		w.after(2*abandonAfter, "pending", "pending")
		if n := w.loads.Load(); n > 0 {
			w.T.Errorf("%d copies have not waited", n)
		}
		w.Do(&meta.AbortTxn{TxnID: load.TxnID})
		w.after(time.Second, "1", "1")
	})
	otherRecovers := func(ctx context.Context, j *Job) error {
		time.Sleep(time.Millisecond) // until the rest of the round has released its histories
		if j.View.Name == "other" && age() < abandonAfter {
			time.Sleep(2 * time.Second) // so that its pauses end after those of v
			return errLoad
		}
		return failing(errLoad)(ctx, j)
	}
	scenario(t, "another view gets a last attempt", otherRecovers, func(w *world) {
		w.fillDisk()
		w.expire(true)
		w.after(abandonAfter, "pending", "pending")
		w.after(2*maxPause, "lost", "1")
	})
}

func TestAwait(t *testing.T) {
	for want, failure := range map[string]error{"<nil>": nil, "still being copied": errLoad, "overflow. Use RECOVER PARTITION": doriserr.New(doriserr.OutOfRange, "overflow")} {
		scenario(t, want, failing(failure), func(w *world) {
			w.expire(false)
			err := w.keeper.Await(w.T.Context(), w.history("v"))
			if copied := len(w.history("v").Partitions) > 0; !strings.Contains(fmt.Sprint(err), want) || copied != (err == nil) {
				w.T.Errorf("%v, and copied is %v", err, copied)
			}
		})
	}
}

// An old failure would otherwise let the first failure of a later term give the copy up.
func TestFailuresEndWithTheTerm(t *testing.T) {
	scenario(t, "on a full disk", failing(errLoad), func(w *world) {
		w.fillDisk()
		w.expire(true)
		w.after(time.Second, "pending", "1")
		w.endTerm()
		time.Sleep(abandonAfter)
		w.lead(failing(errLoad))
		w.after(time.Minute, "pending", "1")
	})
}
