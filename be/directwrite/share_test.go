package directwrite

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/be/catalog"
	"dorisgo/be/ingest"
	"dorisgo/be/sink"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/load/influx"
	"dorisgo/load/loadtest"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// loadTime is how long a load of slowStore takes.
const loadTime = 2 * time.Millisecond

// slowStore has one table with a column v, which all hosts but 10.0.0.9 may load. Some values of v decide a load's
// fate: 13 is refused, 14 is out of range, 66 has an unknown outcome, and 77 takes a second. It is safe for concurrent use.
type slowStore struct {
	ingest.Store
	t *testing.T

	mu    sync.Mutex
	table *meta.Table
	// loads has the values of each load that came as far as a group, and rows the whole rows.
	loads, rows []string
	// finished has the Results by their clients.
	finished map[string][]ingest.Result
}

func (*slowStore) Refresh(context.Context, time.Duration) error { return nil }

func (*slowStore) Authorize(_ context.Context, who priv.Who, _ *priv.Rule, _ meta.Scope) error {
	if who.Host == "10.0.0.9" {
		return doriserr.New(doriserr.NoPrivilege, "denied")
	}
	return nil
}

func (s *slowStore) Plan(context.Context, string, string) (*write.Plan, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &write.Plan{Table: s.table}, nil
}

func (s *slowStore) GroupCommit(ctx context.Context, l *write.GroupLoad) (groupcommit.Ack, error) {
	var values []string
	rows := loadtest.Dump(s.t, l.Block)
	for _, row := range rows {
		values = append(values, strings.Split(row, " | ")[1])
	}
	s.mu.Lock()
	s.loads, s.rows = append(s.loads, strings.Join(values, " ")), append(s.rows, rows...)
	s.mu.Unlock()
	takes := loadTime
	if slices.Contains(values, "77") {
		takes = time.Second
	}
	select {
	case <-time.After(takes):
	case <-ctx.Done():
		return groupcommit.Ack{}, ctx.Err()
	}
	switch {
	case slices.Contains(values, "13"):
		return groupcommit.Ack{}, doriserr.New(doriserr.OverQuota, "unlucky")
	case slices.Contains(values, "14"):
		return groupcommit.Ack{}, doriserr.New(doriserr.OutOfRange, "too large")
	case slices.Contains(values, "66"):
		return groupcommit.Ack{}, doriserr.New(doriserr.Unknown, "no answer")
	}
	return groupcommit.Ack{Async: l.Async, Visible: true, TxnID: 7}, nil
}

func (s *slowStore) TxnCommit(ctx context.Context, l *write.TxnLoad) (write.TxnResult, error) {
	b, err := l.Blocks.Next(ctx)
	if err != nil {
		return write.TxnResult{}, err
	}
	ack, err := s.GroupCommit(ctx, &write.GroupLoad{Block: b})
	return write.TxnResult{TxnID: ack.TxnID, Visible: true}, err
}

// sender describes a request. Its user is root unless it names one.
type sender struct {
	body, user, host, mode, protocol string
	// hangsUp, unless it is 0, is how long the sender waits.
	hangsUp time.Duration
}

// answer has a letter for each row, g if it is good and b if it is bad, or else an error.
type answer struct {
	text string
	took time.Duration
}

func newSlowStore(t *testing.T, columns string) *slowStore {
	s := &slowStore{t: t, table: claimedTable(t, "time DATETIME(6) NOT NULL, "+columns), finished: map[string][]ingest.Result{}}
	s.table.Props = meta.Properties{LightSchemaChange: true, GroupCommitIntervalMs: meta.DefaultIntervalMs, GroupCommitDataBytes: 64 << 20}
	s.table.Partitions = []*meta.Partition{{}}
	return s
}

// send starts the requests a microsecond apart, so that all but the first arrive during the first one's load.
func (s *slowStore) send(senders ...sender) []answer {
	pipeline := ingest.NewPipeline(ingest.Config{Tables: s, Store: s, Logger: slog.Default(), Finished: func(r *ingest.Result) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.finished[r.ClientAddr] = append(s.finished[r.ClientAddr], *r)
	}})
	service := NewService(pipeline, write.NewWriter(write.Options{Tables: &write.Resolver{Catalog: catalog.New()}, Sink: &sink.Sink{}}), 0)
	answers := make([]answer, len(senders))
	var requests sync.WaitGroup
	for i, from := range senders {
		requests.Go(func() { answers[i] = from.write(s.t.Context(), service, i) })
		time.Sleep(time.Microsecond)
	}
	requests.Wait()
	synctest.Wait()
	if held := pipeline.Memory.Held() + pipeline.Bodies.Held(); held != 0 {
		s.t.Errorf("%d bytes are left", held)
	}
	return answers
}

func (from sender) client(port int) string {
	return fmt.Sprint(cmp.Or(from.host, "10.0.0.1"), ":", port)
}

func (from sender) write(ctx context.Context, s *Service, port int) (a answer) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(from.hangsUp, time.Minute))
	defer cancel()
	start := time.Now()
	err := s.Write(ctx, &Request{
		Head:   &bepb.DirectHead{User: cmp.Or(from.user, "root"), Client: from.client(port), Mode: from.mode, Protocol: from.protocol, Length: int64(len(from.body))},
		Body:   strings.NewReader(from.body),
		Decode: func(b *record.Batch) error { return influx.Decode(b, nil, time.Nanosecond, time.Now()) },
		Done: func(b *record.Batch) {
			for _, row := range b.Rows {
				a.text += map[bool]string{true: "g", false: "b"}[row.Reason == ""]
			}
			if b.Err() != nil {
				a.text = "retry"
			}
		},
	})
	if err != nil {
		a.text = err.Error()
	}
	a.took = time.Since(start)
	return a
}

// values returns a sender for each value of v.
func values(vs ...int) (senders []sender) {
	for _, v := range vs {
		senders = append(senders, sender{body: fmt.Sprintf("m v=%di", v)})
	}
	return senders
}

func TestSharedLoads(t *testing.T) {
	// keyed gives the table a UNIQUE KEY of all columns but v.
	keyed := func(t *meta.Table) {
		t.Keys = meta.UniqueKeys
		for i := range t.Columns {
			t.Columns[i].Key = t.Columns[i].Name != "v"
		}
	}
	for _, tt := range []struct {
		name, columns string
		alter         func(*meta.Table)
		// The value 0 is sent first. odd comes between the values 1 and 2.
		odd sender
		// loads are sorted, and lack that of the value 0. others is the answer for the values 1 and 2.
		loads, answer, others string
	}{
		{name: "good rows", odd: sender{body: "m v=5i\nm v=6i"}, loads: "1 5 6 2", answer: "gg"},
		{name: "another host", odd: sender{body: "m v=5i", host: "10.0.0.2"}, loads: "1 5 2", answer: "g"},
		{name: "a host without the privilege", odd: sender{body: "m v=5i", host: "10.0.0.9"}, loads: "1 2", answer: "denied"},
		{name: "another user", odd: sender{body: "m v=5i", user: "u"}, loads: "1 2, 5", answer: "g"},
		{name: "another mode", odd: sender{body: "m v=5i", mode: "sync_mode"}, loads: "1 2, 5", answer: "g"},
		{name: "another protocol", odd: sender{body: "m v=5i", protocol: "otlp"}, loads: "1 2, 5", answer: "g"},
		{name: "an open quote", odd: sender{body: "m v=5i\nm v=\"open"}, loads: "1 2, 5", answer: "gb"},
		{name: "a type conflict", odd: sender{body: "m v=t\nm v=5i"}, loads: "1 2, 5", answer: "bg"},
		{name: "a value out of range", odd: sender{body: "m v=5i\nm v=9999999999i"}, loads: "1, 2, 5", answer: "gb"},
		{name: "a refusal", odd: sender{body: "m v=13i"}, loads: "1, 1 13 2, 13, 2", answer: "retry"},
		{name: "an unknown outcome", odd: sender{body: "m v=66i"}, loads: "1 66 2", answer: "retry", others: "retry"},
		{name: "a large part", odd: sender{body: "m v=5i,s=\"" + strings.Repeat("x", maxSharedPart) + `"`}, columns: "v INT, s STRING", loads: "1 2, 5", answer: "g"},
		{
			name: "a full batch", odd: sender{body: strings.Repeat("m v=5i\n", 4)}, loads: "1 2, 5 5 5 5", answer: "gggg",
			alter: func(t *meta.Table) { t.Props.GroupCommitDataBytes = 400 },
		},
		{name: "a unique key", alter: keyed, odd: sender{body: "m v=5i"}, loads: "1 5 2", answer: "g"},
		{
			name: "a sum under a time that is not sent", columns: "v INT, taken DATETIME DEFAULT 2020-01-01", odd: sender{body: "m v=5i"}, loads: "1, 2, 5", answer: "g",
			alter: func(t *meta.Table) {
				keyed(t)
				t.Keys = meta.AggregateKeys
				t.Columns[0].Type = value.Type{Kind: value.Date}
				t.Columns[1].Aggregation = value.Sum
			},
		},
		{
			name: "a key with the time of arrival", columns: "v INT, arrived DATETIME(6) DEFAULT CURRENT_TIMESTAMP(6)", alter: keyed,
			odd: sender{body: "m v=5i"}, loads: "1, 2, 5", answer: "g",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSlowStore(t, cmp.Or(tt.columns, "v INT"))
				if tt.alter != nil {
					tt.alter(s.table)
				}
				senders := slices.Insert(values(0, 1, 2), 2, tt.odd)
				answers := s.send(senders...)
				slices.Sort(s.loads)
				if got := strings.Join(s.loads, ", "); got != "0, "+tt.loads {
					t.Errorf("the loads are %s", got)
				}
				others := cmp.Or(tt.others, "g")
				for i, want := range []string{"g", others, tt.answer, others} {
					if answers[i].text != want {
						t.Errorf("request %d gets %s, want %s", i, answers[i].text, want)
					}
					s.checkRecord(senders[i].client(i), want)
				}
			})
		})
	}
}

// checkRecord wants one record of a request, with the rows of its answer.
func (s *slowStore) checkRecord(client, answer string) {
	s.t.Helper()
	results := s.finished[client]
	if answer == "denied" && len(results) == 0 {
		return
	}
	if len(results) != 1 {
		s.t.Fatalf("%s has %d records", client, len(results))
	}
	r := results[0]
	matches := r.Counts.Loaded == int64(strings.Count(answer, "g")) && r.Counts.Filtered == int64(strings.Count(answer, "b"))
	if !matches || r.Stored() == (answer == "retry") || r.Stored() && r.TxnID != 7 {
		s.t.Errorf("%s has the answer %s and the record %+v", client, answer, r)
	}
}

func TestSharedRowsKeepTheirTimesAndWarnings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlowStore(t, "v INT, d DATE")
		senders := append(values(0, 1), sender{body: `m v=2i,d="03/09/24"`})
		s.send(senders...)
		if len(s.loads) != 2 || !strings.Contains(s.rows[1], ".000001 |") || !strings.Contains(s.rows[2], ".000002 |") {
			t.Errorf("the loads %q have the rows %q", s.loads, s.rows)
		}
		for i, from := range senders {
			if text := s.finished[from.client(i)][0].Message; strings.Contains(text, "column") != (i == 2) {
				t.Errorf("request %d has the message %s", i, text)
			}
		}
	})
}

func TestWaitsOfSharedLoads(t *testing.T) {
	hasty := func(v int) sender { return sender{body: fmt.Sprintf("m v=%di", v), hangsUp: 100 * time.Millisecond} }
	for _, tt := range []struct {
		name    string
		senders []sender
		// These are about the last sender.
		answer string
		took   time.Duration
	}{
		{"a lone sender never waits", values(1), "g", loadTime},
		{"a batch waits for one load", values(1, 2, 3), "g", 2 * loadTime},
		{"a slow load passes the turn", values(77, 1, 2), "g", maxTurn + loadTime},
		{"the first of a batch hangs up", []sender{{body: "m v=1i"}, hasty(77), {body: "m v=2i"}}, "g", loadTime + time.Second},
		{"all of a batch hang up", []sender{{body: "m v=1i"}, hasty(77), hasty(2)}, "retry", 100 * time.Millisecond},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				answers := newSlowStore(t, "v INT").send(tt.senders...)
				if last := answers[len(answers)-1]; last.text != tt.answer || last.took.Round(100*time.Microsecond) != tt.took {
					t.Errorf("the answers are %v", answers)
				}
			})
		})
	}
}

// The table changes while the batch waits for its turn.
func TestABatchFallsApartAfterAnAlter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlowStore(t, "v INT")
		altered := newSlowStore(t, "v INT, more INT").table
		time.AfterFunc(loadTime/2, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.table = altered
		})
		answers := s.send(values(0, 1, 2)...)
		if len(s.loads) != 3 || slices.ContainsFunc(answers, func(a answer) bool { return a.text != "g" }) {
			t.Errorf("the loads %q have the answers %v", s.loads, answers)
		}
	})
}

// Only the request with the new day waits for its partition.
func TestANewPartitionIsNotShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlowStore(t, "v INT")
		s.table.Partitioning = meta.Partitioning{Kind: meta.ByRange, Columns: []int{0}, Auto: true, Unit: meta.Day}
		s.table.Partitions = nil
		probe := newProbe(s.table)
		if err := appendTime(probe, s.table, time.Now().UnixMicro(), time.UTC); err != nil {
			t.Fatal(err)
		}
		s.table.Partitions, _ = partition.Needed(s.table, 0, probe)
		s.send(values(0, 1, 2)...)
		s.send(append(values(3, 4), sender{body: fmt.Sprint("m v=5i ", time.Now().Add(-time.Hour).UnixNano())})...)
		slices.Sort(s.loads)
		if strings.Join(s.loads, ", ") != "0, 1 2, 3, 4, 5" {
			t.Errorf("the loads are %q", s.loads)
		}
	})
}

func TestOffModeIsNotShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, senders := newSlowStore(t, "v INT"), values(0, 1, 2)
		for i := range senders {
			senders[i].mode = "off_mode"
		}
		s.send(senders...)
		if got := strings.Join(s.loads, ", "); got != "0, 1, 2" {
			t.Errorf("the loads are %s", got)
		}
	})
}

// The store refuses the batch for one request's row. The others must not be listed as failed.
func TestARowOutOfRangeFailsNoOtherRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, senders := newSlowStore(t, "v INT"), values(0, 1, 14, 2)
		s.send(senders...)
		if !slices.Contains(s.loads, "1 14 2") {
			t.Errorf("the loads are %q", s.loads)
		}
		s.checkRecord(senders[1].client(1), "g")
		s.checkRecord(senders[3].client(3), "g")
	})
}

// Two requests of a batch have different times that a key of whole seconds would store as one.
func TestRequestsOfABatchDoNotOverwriteEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlowStore(t, "v INT")
		s.table.Keys = meta.UniqueKeys
		s.table.Columns[0].Key = true
		s.table.Columns[0].Type.Scale = 0
		s.table.Columns[1].Key = false
		answers := s.send(sender{body: "m v=0i 1000000000"}, sender{body: "m v=1i 2100000000"}, sender{body: "m v=2i 2200000000"})
		// They run alone in any order, so either may be the bad one.
		if got := answers[1].text + answers[2].text; got != "gb" && got != "bg" || len(s.rows) != 2 {
			t.Errorf("the rows %q have the answers %v", s.rows, answers)
		}
	})
}
