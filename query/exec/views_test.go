package exec

import (
	"context"
	"log/slog"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/internal/turns"
	"dorisgo/meta"
	"dorisgo/query/exec/summary"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/translate"
)

// viewed is a table of schema1 with a materialized view, and the key of that view's summaries.
func viewed(t *testing.T, query string) (*meta.Table, string) {
	t.Helper()
	base := &meta.Table{Keys: meta.DuplicateKeys, Partitions: []*meta.Partition{{ID: part}}}
	for _, c := range schema1 {
		base.Columns = append(base.Columns, meta.Column{UniqueID: c.UniqueID, Name: c.Name, Type: c.Type, Nullable: c.Nullable, Key: c.Key})
	}
	def, err := translate.Materialize(base, query, "UTC", nil)
	if err != nil {
		t.Fatal(err)
	}
	base.Views = []*meta.Table{{ID: 9, View: def}}
	s, err := translate.Summarizer(base.MaterializedViews()[0])
	if err != nil {
		t.Fatal(err)
	}
	return base, s.Key
}

// summaryBox keeps summaries with the default thresholds. It needs a synctest bubble.
type summaryBox struct {
	*box
	key     string
	catalog *oneTable
}

// oneTable is a summary.Catalog.
type oneTable struct{ atomic.Pointer[meta.Table] }

func (c *oneTable) Tables() []*meta.Table { return []*meta.Table{c.Load()} }

func (c *oneTable) TableByID(id int64) (*meta.Table, bool) {
	t := c.Load()
	return t, t.ID == id
}

func newSummaryBox(t *testing.T) summaryBox {
	b := newBoxes(t, 1, 2)[0]
	base, key := viewed(t, "SELECT n, min(id), max(id) FROM t GROUP BY n")
	catalog := &oneTable{}
	catalog.Store(base)
	b.Summaries = &summary.Store{Engine: b.engine, Duck: b.Duck, Logger: slog.New(slog.DiscardHandler), Catalog: catalog}
	ctx, cancel := context.WithCancel(t.Context())
	go b.Summaries.Run(ctx)
	t.Cleanup(func() {
		cancel()
		synctest.Wait()
	})
	time.Sleep(time.Second) // so that the test acts between the rounds
	return summaryBox{b, key, catalog}
}

func (b summaryBox) loadGroups(tablet int64, count, groups int) {
	rows := make([][]string, count)
	for i := range rows {
		rows[i] = []string{"1", "NULL", strconv.Itoa(i % groups)}
	}
	b.load(tablet, schema1, rowsOf(b.t, schema1, rows...))
}

// wantRead counts the rows of files and of summaries that a scan yields.
func (b summaryBox) wantRead(key string, rows int, tablets ...int64) {
	b.t.Helper()
	in := table("t", columnsPB(n1), b.on(tablets...))
	in.View = &bepb.ViewMatch{Key: key, Partials: []int32{0}}
	b.want("SELECT count(n) FROM t", []*bepb.QueryTable{in}, strconv.Itoa(rows))
}

func TestSummariesAreReadOnlyIfTheyPayAndMatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newSummaryBox(t)
		b.loadGroups(1, 20_000, 2)
		b.loadGroups(2, 15_000, 2)
		b.loadGroups(3, 30_000, 7501) // its groups are too small
		b.loadGroups(4, 1023, 2)      // the file is too small
		time.Sleep(2 * time.Second)
		b.wantRead(b.key, 4+30_000+1023, 1, 2, 3, 4)
		b.wantRead(b.key, 35_000, 1, 2) // the scan is too small
		b.wantRead(b.key, 50_000, 1, 3) // more than half would be left

		// Another build's frontend may translate the same view differently.
		for _, query := range []string{
			"SELECT n, max(id), min(id) FROM t GROUP BY n",
			"SELECT n, min(id), max(n) FROM t GROUP BY n",
			"SELECT n, min(id), max(id) FROM t GROUP BY n, name",
			"SELECT n, min(id), max(id) FROM t WHERE n > 0 GROUP BY n",
		} {
			_, key := viewed(t, query)
			b.wantRead(key, 65_000, 1, 2, 3)
		}
	})
}

func TestSummariesWaitWhileATabletIsLoaded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newSummaryBox(t)
		pendingAfter := func(d time.Duration, want int64) {
			t.Helper()
			time.Sleep(d)
			if _, got := b.Summaries.Stats(); got != want {
				t.Fatalf("at %s, %d summaries are pending, want %d", time.Now().Format("4:05"), got, want)
			}
		}
		b.loadGroups(1, 1024, 2)
		pendingAfter(2*time.Second, 0)

		b.loadGroups(1, 1024, 2)
		pendingAfter(6*time.Second, 1)
		pendingAfter(2*time.Second, 0)

		// Loads that never pause hold a summary back for a minute.
		b.loadGroups(1, 1024, 2)
		for range 15 {
			pendingAfter(4*time.Second, 1)
			b.loadGroups(1, 1, 1)
		}
		pendingAfter(4*time.Second, 0)
	})
}

func TestTheWorkOnASummaryEndsWithItsObject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newSummaryBox(t)
		base, queue, free := b.catalog.Load(), &b.Summaries.Turns, make(chan struct{})
		go queue.Do(t.Context(), turns.Job{}, func(context.Context) error { <-free; return nil })
		b.loadGroups(1, 1024, 2)
		for name, change := range map[string]func(*meta.Table){
			"the table is dropped":   func(t *meta.Table) { *t = meta.Table{ID: t.ID + 1} },
			"the view is dropped":    func(t *meta.Table) { t.Views = nil },
			"the table is truncated": func(t *meta.Table) { t.Partitions = []*meta.Partition{{ID: part + 1}} },
		} {
			time.Sleep(2 * time.Second)
			before, changed := len(queue.Jobs()), *base
			change(&changed)
			b.catalog.Store(&changed)
			time.Sleep(time.Second / 2) // less than the time until the next round
			if after := len(queue.Jobs()); before != 2 || after != 1 {
				t.Errorf("%s: the queue had %d jobs, and has %d", name, before, after)
			}
			time.Sleep(3 * time.Second / 2)
			b.catalog.Store(base)
		}

		// An equal view takes over the work of one that is dropped.
		time.Sleep(2 * time.Second)
		changed := *base
		changed.Views = []*meta.Table{{ID: 10, View: base.Views[0].View}}
		b.catalog.Store(&changed)
		time.Sleep(time.Second / 2)
		close(free)
		time.Sleep(2 * time.Second)
		if bytes, pending := b.Summaries.Stats(); bytes == 0 || pending != 0 {
			t.Errorf("the summaries have %d bytes, and %d are pending", bytes, pending)
		}
	})
}

// A copy into a history is a plain scan, whose files the engine would read at full speed.
func TestABackgroundScanIsThrottled(t *testing.T) {
	b := summaryBox{box: newBoxes(t, 1, 2)[0]}
	b.loadGroups(1, 50_000, 2)
	for _, plain := range []bool{false, true} {
		rows := b.away(table("t", columnsPB(n1), b.on(1)), "")
		rows.Plain = plain
		f := &fragment{Executor: b.Executor, request: &bepb.QueryRequest{Background: true, Tables: []*bepb.QueryTable{rows}}}
		in, err := f.input(t.Context(), rows)
		if err != nil || in.Files != nil || in.Rows != nil || in.Feed == nil || !in.Feed.Background {
			t.Errorf("plain=%t: the engine gets %+v: %v", plain, in, err)
		}
		f.close(t.Context())
	}
}
