package sim

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/peer"
	"dorisgo/test/effort"
)

// The members of a draft share a version, and nothing else that a client can see.
func TestMembersAreSeparateTransactions(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		s := c.squad(6)
		for _, scenario := range []func(*squad){
			lookUpMembers, writeOneKey, failOneMember, loadATemporaryPartition, stallSmallBodies, exceedTheQuota, abandonOneMember, timeOutInAGroup, retryWithLabel,
		} {
			scenario(s)
		}
	})
}

// answer returns the id and label that the load at place i was told.
func (f *flight) answer(i int) (id int64, label string) {
	cl := f.clients[i]
	if f.loads[i].stream {
		return cl.streamed.TxnID, cl.streamed.Label
	}
	last, err := cl.query("SHOW LAST INSERT")
	if want := fmt.Sprint(len(f.loads[i].values())); last["TransactionStatus"] != "VISIBLE" || last["LoadedRows"] != want {
		f.problem("SHOW LAST INSERT after %s gives %v, %v", f.loads[i], last, err)
	}
	id, _ = strconv.ParseInt(last["TransactionId"], 10, 64) // 0 fails the look-ups
	return id, last["Label"]
}

func lookUpMembers(s *squad) {
	f := s.launch("look-ups", load{mode: ungroup}, func(i int, l *load) { l.rows = i + 1 })
	f.wantShared()
	var ids []int64
	for i, l := range f.loads {
		id, label := f.answer(i)
		ids = append(ids, id)
		lookUps := []string{fmt.Sprint("SHOW TRANSACTION FROM d WHERE id = ", id), fmt.Sprintf("SHOW TRANSACTION FROM d WHERE label = %q", label)}
		if !l.stream {
			lookUps = append(lookUps, fmt.Sprintf("SHOW LOAD FROM d WHERE label = %q", label))
		}
		for _, lookUp := range lookUps {
			row, err := s.pilot.query(lookUp)
			if row["TransactionId"] != fmt.Sprint(id) || row["Label"] != label || row["TransactionStatus"] != "VISIBLE" && row["State"] != "FINISHED" {
				f.problem("%s gives %v, %v", lookUp, row, err)
			}
		}
		if err := s.pilot.send(&load{mode: ungroup, label: "`" + label + "`"}); !strings.Contains(describe(err), "has already been used") {
			f.problem("a load with the label of %s is %s", l, describe(err))
		}
	}
	slices.Sort(ids)
	if len(slices.Compact(ids)) != len(f.loads) {
		f.problem("the loads share ids: %v", ids)
	}
}

// The ledger judges the order of one client's writes.
func writeOneKey(s *squad) {
	f := s.launch("one key", load{mode: ungroup, keys: []int64{1}})
	f.wantShared()
	var latest, want int64
	for i, l := range f.loads {
		if id, _ := f.answer(i); id > latest {
			latest, want = id, l.id
		}
	}
	if got, err := s.pilot.read(1); got != want {
		f.problem("the key is of load %d (%v), and the last transaction is that of load %d", got, err, want)
	}
	s.flood(load{mode: ungroup, keys: []int64{2}}, 3)
}

func failOneMember(s *squad) {
	s.pilot.mustExec(`CREATE TABLE d.ranged (k BIGINT NOT NULL, n TINYINT NOT NULL) DUPLICATE KEY(k) PARTITION BY RANGE(k) (PARTITION p VALUES [("0"), ("1000000")))
		DISTRIBUTED BY HASH(k) BUCKETS 1`)
	f := s.launch("bad rows", load{mode: ungroup, into: "ranged"}, func(i int, l *load) {
		switch i {
		case 0, 2:
			l.rows = 200 // TINYINT ends at 127
		case 1:
			l.keys = []int64{2_000_000} // without a partition
		}
	})
	f.wantAnswers(3, "ok")
	f.wantVersions(1)
	for i, err := range f.errs[:3] {
		if !refused(err) {
			f.problem("%s is %s", f.loads[i], describe(err))
		}
	}
}

// A draft is written to the table's own partitions, so a load for a temporary one is no member.
func loadATemporaryPartition(s *squad) {
	s.pilot.mustExec(`CREATE TABLE d.staged (k BIGINT NOT NULL, n BIGINT) DUPLICATE KEY(k) PARTITION BY RANGE(k) (PARTITION p VALUES [("0"), ("1000000")))
		DISTRIBUTED BY HASH(k) BUCKETS 1`)
	s.pilot.mustExec(`ALTER TABLE d.staged ADD TEMPORARY PARTITION tp VALUES [("0"), ("1000000"))`)
	f := s.launch("a temporary partition", load{mode: ungroup, into: "staged"}, withHeader("temporary_partitions", "tp"))
	f.wantShared()
	for _, replaced := range []bool{false, true} {
		if replaced {
			s.pilot.mustExec("ALTER TABLE d.staged REPLACE PARTITION (p) WITH TEMPORARY PARTITION (tp)")
		}
		for _, l := range f.loads {
			if want := l.stream == replaced; s.c.visible(l) != want {
				f.problem("%s should be visible: %t, with the partition replaced: %t", l, want, replaced)
			}
		}
	}
}

// A small body is read before the begin, which must change neither the load's error nor its partitions.
func stallSmallBodies(s *squad) {
	s.pilot.mustExec(`CREATE TABLE d.named (k BIGINT NOT NULL, n BIGINT) DUPLICATE KEY(k) PARTITION BY RANGE(k) (PARTITION p VALUES [("0"), ("10")))
		DISTRIBUTED BY HASH(k) BUCKETS 1`)
	sender := s.c.client()
	stall := func(name, value string) (loadReply, error) {
		return sender.put(nil, "named/_stream_load", map[string]string{"Content-Length": "4", name: value}, "1\t1\n", 3*time.Second)
	}
	reply, err := stall("timeout", "1")
	row, _ := s.pilot.query(fmt.Sprint("SHOW TRANSACTION FROM d WHERE id = ", reply.TxnID)) // an error leaves no status
	if !strings.Contains(reply.Message, "the body did not arrive in time") || row["TransactionStatus"] != "ABORTED" {
		s.c.problem("a load whose body is late gets %+v, %v, and its transaction is %v", reply, err, row)
	}
	var sent sync.WaitGroup
	sent.Go(func() { reply, err = stall("partitions", "p") })
	time.Sleep(time.Second)
	s.pilot.mustExec("ALTER TABLE d.named DROP PARTITION p FORCE")
	s.pilot.mustExec(`ALTER TABLE d.named ADD PARTITION other VALUES [("0"), ("10"))`)
	sent.Wait()
	if reply.Status != "Fail" {
		s.c.problem("a load for a dropped partition gets %+v, %v", reply, err)
	}
}

// withHeader changes the Stream Loads of a flight.
func withHeader(name, value string) func(int, *load) {
	return func(_ int, l *load) { l.headers = map[string]string{name: value} }
}

// Each member counts as a running transaction, so only as many loads fail as would without a draft.
func exceedTheQuota(s *squad) {
	const quota = 4
	s.c.propose(&meta.SetConfig{Key: meta.ConfigMaxRunningTxns, Value: fmt.Sprint(quota)})
	defer s.c.propose(&meta.SetConfig{Key: meta.ConfigMaxRunningTxns, Value: "1000"})
	f := s.launch("a full quota", load{mode: ungroup})
	f.sent.Wait()
	stored := 0
	for i, err := range f.errs {
		if err == nil {
			stored++
		} else if !refused(err) || !strings.Contains(err.Error(), "larger than limit") {
			f.problem("%s is %s", f.loads[i], describe(err))
		}
	}
	if stored < quota {
		f.problem("%d loads were stored, want %d at least", stored, quota)
	}
}

// The first member is killed or times out. The others are stored, and the advised look-up stays true.
func abandonOneMember(s *squad) {
	c, victim := s.c, s.clients[0]
	for _, tc := range []struct {
		name string
		// late is the draft's message that is late. Without one, the member is still in line.
		late           event
		timeout, clean bool
		want           string
	}{
		{name: "KILL in line", want: "ABORTED"},
		{name: "KILL before Apply", late: commitRequest, want: "ABORTED"},
		{name: "KILL and CLEAN LABEL before Apply", late: commitRequest, clean: true, want: "ABORTED"},
		{name: "KILL after Apply", late: commitReply, want: "VISIBLE"},
		{name: "a timeout before Apply", late: commitRequest, timeout: true, want: "ABORTED"},
		{name: "a timeout after Apply", late: commitReply, timeout: true, want: "VISIBLE"},
	} {
		victim.loyal = true
		victim.mustExec(fmt.Sprint("SET insert_timeout = ", map[bool]int{true: 2, false: 600}[tc.timeout]))
		session, err := victim.query("SELECT connection_id() AS id")
		if err != nil {
			c.t.Fatal(err)
		}
		killer := c.clientOf(c.fe[victim.fe])
		f := s.launch(tc.name, load{mode: ungroup})
		if tc.late.kind != "" {
			f.delay(tc.late, 3*time.Second)
		}
		if !tc.timeout {
			killer.mustExec("KILL QUERY " + session["id"])
		}
		c.until(5*time.Second, "the member has its error", func() bool { return f.answered.Load() > 0 })
		_, lookUp, _ := strings.Cut(describe(f.errs[0]), "Check its status with: ")
		if row, err := killer.query(lookUp); row["TransactionStatus"] != tc.want {
			f.problem("the member is %s; the look-up gives %v, %v", describe(f.errs[0]), row, err)
		}
		if tc.clean {
			c.cleanLabels()
		}
		f.wantAnswers(1, "ok")
		if stored := c.visible(f.loads[0]); stored != (tc.want == "VISIBLE") {
			f.problem("the look-up said %s, and the rows are stored: %t", tc.want, stored)
		}
	}
	victim.mustExec("SET insert_timeout = 600")
}

// The Stream Loads of a sync group time out. Their errors name the group's label only if its look-up tells the truth.
func timeOutInAGroup(s *squad) {
	for _, late := range []event{commitRequest, commitReply} {
		f := s.launch(fmt.Sprint("a timeout when ", late), load{mode: synced}, withHeader("timeout", "2"))
		f.delay(late, 3*time.Second)
		cleaned := late == commitReply
		if cleaned {
			s.c.cleanLabels()
		}
		f.sent.Wait()
		for i, l := range f.loads {
			label := groupLabel.FindString(describe(f.errs[i]))
			if l.stream == (f.errs[i] == nil) || refused(f.errs[i]) || l.stream && cleaned != (label == "") || !s.c.visible(l) {
				f.problem("%s is %s, and is visible: %t", l, describe(f.errs[i]), s.c.visible(l))
			}
			if label == "" {
				continue
			}
			if row, err := s.pilot.query(fmt.Sprintf("SHOW TRANSACTION FROM d WHERE label = %q", label)); row["TransactionStatus"] != "VISIBLE" {
				f.problem("the look-up of %s gives %v, %v", label, row, err)
			}
		}
	}
}

var groupLabel = regexp.MustCompile(`group_commit_[0-9a-f]{16}_[0-9a-f]{16}`)

// A frontend can record nothing of a load that it gives up, and advises a retry under the load's label. The retry comes first.
func retryWithLabel(s *squad) {
	c := s.c
	follower := c.fe[slices.IndexFunc(c.fe, func(n *node) bool { return n != c.leader() })]
	cl, l := c.clientOf(follower), &load{mode: ungroup}
	cl.mustExec("SET insert_timeout = 2")
	cl.mustSend(&load{mode: ungroup})
	c.before(1, event{kind: request, node: follower, name: peer.LoadService}, func(o *op) { o.delay = 4500 * time.Millisecond })
	c.before(2, event{kind: request, node: follower, name: peer.LoadService}, func(o *op) { o.delay = 4 * time.Second }) // its cancellation
	c.before(1, event{kind: request, node: follower, name: beginService}, (*op).lose)
	failure := cl.send(l)
	if _, l.label, _ = strings.Cut(describe(failure), "WITH LABEL "); l.label == "" {
		c.t.Fatalf("the first try is %s", describe(failure))
	}
	c.clientOf(c.leader()).mustSend(l)
	c.before(1, commitRequest, func(*op) {}).wait() // of the first try's draft; the ledger wants the rows once
}

// Loads share versions, and take a small part of an entry and of an order.
// The commit of a quiet table takes one fsync on the replicas, one on the leader and one on the followers.
func TestWhatSmallCommitsCost(t *testing.T) {
	effort.Needs(t, effort.Broad)
	s := looping
	s.feKeys = []string{"metadata_compare_interval_second=3600"}
	simulate(t, s, func(c *cluster) {
		const clients, each = 32, 8
		many := c.squad(clients)
		many.flood(load{mode: ungroup}, 1)
		cost := c.costOf(func() { many.flood(load{mode: ungroup}, each) })
		if loads := clients * each; cost.versions > loads/4 || cost.entries > loads/4 || cost.orders > 3*cost.versions {
			c.problem("%d concurrent loads cost %+v", loads, cost)
		}

		idle := []time.Duration{5 * time.Second, 130 * time.Second}
		if effort.Below(effort.Full) {
			idle = idle[:1]
		}
		for _, quiet := range idle {
			c.wantQuietCommits(quiet)
		}
	})
}

// cost is what loads into the table events took.
type cost struct {
	time                      time.Duration
	versions, entries, orders int
	// syncs is the most fsyncs of one backend.
	syncs int
}

func (c *cluster) costOf(loads func()) cost {
	var mu sync.Mutex
	var sum cost
	syncs := map[*node]int{}
	defer c.whenever(event{kind: storeSync}, func(o *op) {
		mu.Lock()
		defer mu.Unlock()
		if o.name != "PROBE" { // that comes each second, with or without loads
			syncs[o.node]++
		}
		sum.syncs = max(sum.syncs, syncs[o.node])
	}).disarm()
	defer c.whenever(event{kind: request, name: peer.PublishService}, func(*op) {
		mu.Lock()
		defer mu.Unlock()
		sum.orders++
	}).disarm()
	raft := c.leader().frontend().Raft
	_, version := c.table("events")
	start, index := time.Now(), raft.LastIndex()
	loads()
	_, now := c.table("events")
	mu.Lock()
	defer mu.Unlock()
	sum.time, sum.versions, sum.entries = time.Since(start), int(now-version), int(raft.LastIndex()-index)
	return sum
}

// wantQuietCommits counts the fsyncs of the raft log by the time that they take. A backend's storage syncs
// under locks, where the simulation cannot let time pass, so its fsyncs are counted as events.
func (c *cluster) wantQuietCommits(quiet time.Duration) {
	const fsync = 20 * time.Millisecond
	clock := func() (ms int64) {
		c.view(func(st *meta.State) { ms = st.Clock() })
		return ms
	}
	for _, m := range []mode{ungroup, synced} {
		cl := c.clientOf(c.leader())
		cl.mustSend(&load{mode: m})
		before := clock()
		c.until(time.Minute, "the clock ticks", func() bool { return clock() != before })
		time.Sleep(quiet + 200*time.Millisecond) // the load comes between two ticks
		slow := c.whenever(event{kind: logAppend}, func(o *op) { o.delay = fsync - c.fsync })
		got := c.costOf(func() { cl.mustSend(&load{mode: m}) })
		slow.disarm()
		if got.time = got.time.Truncate(fsync); got != (cost{time: 2 * fsync, versions: 1, entries: 1, orders: 3, syncs: 1}) {
			c.problem("a load in %s after %s without one cost %+v", m, quiet, got)
		}
	}
}
