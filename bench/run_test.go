package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// once has each connection send one request, or one transaction, to warm up and one to be measured.
var once = Options{Database: "db", Buckets: 1, Replicas: 1, Rounds: 1, Warmup: 1, Duration: 1, Timeout: time.Minute, Progress: func(string, bool) {}}

func (f *fake) target(t *testing.T) Target {
	fe, _ := f.serveHTTP(t)
	return Target{Name: "fake", Doris: true, Login: Login{Addr: f.serve(t), User: "root"}, HTTP: fe}
}

func (f *fake) run(t *testing.T, c Case) (*Result, error) {
	t.Helper()
	results, err := Run(t.Context(), []Target{f.target(t)}, []Case{c}, once)
	if err != nil {
		t.Fatal(err)
	}
	return results[0], (&Report{Results: results}).Err()
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestIngest(t *testing.T) {
	for _, format := range []Format{Text, Prepared, CSV, JSON} {
		for _, c := range []struct {
			hide, refuse, count int64
			want                string
		}{
			{count: 30},
			{hide: 1, count: 30, want: "is 59, expected at least 60"},
			{hide: -1, count: 30, want: "is 61, expected at most 60"},
			{refuse: 3, count: 20, want: "too many (2 times)"},
		} {
			f := &fake{refuse: c.refuse}
			f.hide.Store(c.hide)
			r, err := f.run(t, Ingest{Table: Tables[1], Format: format, Mode: Sync, Interval: 10 * time.Millisecond, Connections: 3, Rows: 10})
			wantError(t, err, c.want)
			if r.Count != c.count || (len(r.Mismatches) > 0) != (c.hide != 0) {
				t.Errorf("%s, %+v: %+v", format, c, r)
			}
			if !f.saw(" sync_mode") || !f.saw(`"group_commit_interval_ms" = "10"`) || !f.saw("DROP TABLE") {
				t.Errorf("%s: the server saw %q", format, f.seen)
			}
		}
	}
}

func TestLongestLag(t *testing.T) {
	for _, format := range []Format{Text, JSON} {
		f := &fake{txn: 7, delay: 2}
		r, err := f.run(t, Ingest{Table: Tables[0], Format: format, Mode: Async, Connections: 1, Rows: 10})
		wantError(t, err, "")
		if r.LongestLag < float64(f.delay*lagResolution.Milliseconds()) || r.VisibleRate > r.Rate {
			t.Errorf("%s: %+v", format, r)
		}
	}
}

func TestTablesAtAPace(t *testing.T) {
	const pace = 20 * time.Millisecond
	o := once
	o.Warmup, o.Duration, o.Soak, o.WatchEvery, o.Watch = 0, 0, true, time.Millisecond, func(string) {}
	c := Ingest{Table: Tables[0], Format: Prepared, Mode: Sync, Rows: 1, Connections: 4, Tables: 4, Pace: pace, requests: 3}
	results, err := Run(t.Context(), []Target{(&fake{tables: 4}).target(t)}, []Case{c}, o)
	if err = errors.Join(err, (&Report{Results: results}).Err()); err != nil {
		t.Fatal(err)
	}
	if r := results[0]; r.counted != 12 || r.End-r.Start < 2*pace.Milliseconds() || len(r.spells) == 0 {
		t.Errorf("%+v", r)
	}
}

func TestAReaderBesideTheWriter(t *testing.T) {
	f := &fake{}
	_, err := f.run(t, Ingest{Table: Tables[0], Format: Text, Mode: Async, Connections: 1, Rows: 1, Reader: true})
	wantError(t, err, "")
	if !f.saw("SET read_own_writes = 'all'") {
		t.Errorf("the server saw %q", f.seen)
	}
}

func TestAsyncIsMeasuredUntilVisible(t *testing.T) {
	for mode, want := range map[string]string{Async: "", Sync: "is 0, expected at least 2"} {
		r, err := (&fake{delay: 1}).run(t, Ingest{Table: Tables[0], Format: Text, Mode: mode, Connections: 1, Rows: 1})
		wantError(t, err, want)
		if (r.VisibleRate < r.Rate) != (mode == Async) {
			t.Errorf("%+v", r)
		}
	}
}

func TestAwaitIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for busy, want := range map[time.Duration]time.Duration{0: 0, 3 * time.Second: 3 * time.Second, time.Hour: 10 * time.Second} {
			start := time.Now()
			awaitIdle(t.Context(), 1, func() time.Duration { return min(time.Since(start), busy) })
			if got := time.Since(start).Truncate(time.Second); got != want {
				t.Errorf("waited %s for work of %s", got, busy)
			}
		}
	})
}

func TestHeartbeatsOfAClusterAreNotWork(t *testing.T) {
	const work = 3 * time.Second
	for name, wait := range map[string]func(context.Context, func() time.Duration){
		"before a case": func(ctx context.Context, cpu func() time.Duration) { awaitIdle(ctx, 6, cpu) },
		"after a case":  func(ctx context.Context, cpu func() time.Duration) { payDebt(ctx, time.Minute, 6, cpu) },
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			wait(t.Context(), func() time.Duration { return min(time.Since(start), work) + time.Since(start)*4/10 })
			if got := time.Since(start); got < work || got > 2*work+idleSpell {
				t.Errorf("%s: waited %s for work of %s", name, got, work)
			}
		})
	}
}

func TestSysbenchStartsOnce(t *testing.T) {
	var at []string
	var o sysbenchOutput
	o.started = func() { at = append(at, string(o.text)) }
	for _, part := range []string{"Threads st", "arted!", "queries"} {
		fmt.Fprint(&o, part)
	}
	if fmt.Sprint(at) != "[Threads started!]" {
		t.Error(at)
	}
}

func TestRunAlternates(t *testing.T) {
	ours, theirs := &fake{}, &fake{}
	targets := []Target{ours.target(t), {Name: "other", Login: Login{Addr: theirs.serve(t), User: "root"}}}
	o := once
	o.Rounds = 2
	results, err := Run(t.Context(), targets, []Case{Ingest{Table: Tables[2], Format: JSON, Mode: Async, Connections: 2, Bytes: 10_000}}, o)
	wantError(t, errors.Join(err, (&Report{Results: results}).Err()), "")
	var got []string
	for _, r := range results {
		got = append(got, fmt.Sprint(r.Server, " ", r.Count))
	}
	if fmt.Sprint(got) != "[fake 158 other 158 other 158 fake 158]" {
		t.Error(got)
	}
	if !theirs.saw("ENGINE=InnoDB") || theirs.saw("group_commit") {
		t.Errorf("the other server saw %q", theirs.seen)
	}
}

func TestInterruptDropsTables(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	f, o := &fake{}, once
	o.Duration, o.Profile = time.Hour, func(context.Context, Target, time.Duration) { cancel() }
	_, err := Run(ctx, []Target{f.target(t)}, []Case{Ingest{Table: Tables[0], Format: Text, Mode: Off, Connections: 1, Rows: 1}}, o)
	if !errors.Is(err, context.Canceled) || !f.saw("DROP TABLE") {
		t.Errorf("%v after %q", err, f.seen)
	}
}

func TestOLTP(t *testing.T) {
	for _, c := range []struct {
		shape          int
		f              *fake
		count, retries int64
		want           string
	}{
		// Per transaction, these are sysbench's numbers of queries.
		{0, &fake{}, 14, 0, ""}, {1, &fake{}, 10, 0, ""}, {2, &fake{}, 20, 0, ""}, {3, &fake{}, 16, 0, ""}, {4, &fake{}, 6, 0, ""},
		{0, &fake{lose: "BETWEEN"}, 14, 0, "found 99 rows instead of 100"},
		{4, &fake{lose: "COMMIT"}, 6, 0, "the increase of SUM(k) is 0, expected at least 2"},
		{4, &fake{fail: "DELETE"}, 0, 2, ""},
	} {
		r, err := c.f.run(t, OLTP{Shape: Shapes[c.shape], Connections: 1, Tables: 1, TableSize: 200})
		wantError(t, err, c.want)
		if r.Count != c.count || r.Retries != c.retries || c.f.saw("ROLLBACK") != (c.f.fail != "") {
			t.Errorf("%+v", r)
		}
	}
}

func TestPool(t *testing.T) {
	for _, f := range []Format{Text, Prepared, CSV, JSON} {
		for _, table := range Tables {
			p, g := &pool{g: NewGenerator(table, 1), size: 50}, NewGenerator(table, 1)
			for range p.size {
				if got, want := p.appendRow(nil, f), g.appendRow(nil, f); !bytes.Equal(got, want) {
					t.Fatalf("%q, want %q", got, want)
				}
			}
		}
		for again, want := range map[*rand.Rand]int{nil: 1000, rand.New(rand.NewPCG(1, 1)): 500} {
			p, seen := &pool{g: NewGenerator(Tables[1], 1), size: 50, again: again}, map[string]bool{}
			for range 1000 {
				seen[string(p.appendRow(nil, f))] = true
			}
			if len(seen) != want || p.distinct != int64(want) {
				t.Errorf("%s: %d distinct rows, counted %d, want %d", f, len(seen), p.distinct, want)
			}
		}
	}
}

func TestRecentRate(t *testing.T) {
	p := pass{elapsed: 120 * time.Second}
	for s := range 120 {
		p.add(map[bool]int64{true: 100, false: 10}[s < 40], p.start, p.start.Add(time.Duration(s)*time.Second))
	}
	if p.recentRate(60) != 10 || p.recentRate(300) != 40 {
		t.Error(p.recentRate(60), p.recentRate(300))
	}
}

func TestSealSplits(t *testing.T) {
	b := seal(make([]byte, 4+maxPacket))
	if got := string(b[:4]) + string(b[4+maxPacket:]); got != "\xff\xff\xff\x00\x00\x00\x00\x01" {
		t.Errorf("headers %q", got)
	}
}
