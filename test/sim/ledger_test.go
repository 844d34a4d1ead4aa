package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// mode is a value of group_commit.
type mode string

const (
	async   mode = "async_mode"
	synced  mode = "sync_mode"
	ungroup mode = "off_mode"
)

// row is one of any table in the database d: they all have two numbers.
type row [2]int64

// load is an INSERT or a Stream Load, with all its tries.
type load struct {
	mode          mode
	stream, token bool
	// at is the backend that a Stream Load goes to without asking a frontend, or nil.
	at *node
	// lasts is how long the body of a Stream Load takes. With secondPhase it is pre-committed, and
	// committed that much later.
	lasts, secondPhase time.Duration
	// A load with keys sets those of the table latest to its id. Any other adds rows to the
	// table events, one at least.
	keys []int64
	rows int
	// label is the client's, for an INSERT.
	label string
	// headers are more of a Stream Load's.
	headers map[string]string
	// into names another table, whose rows the ledger does not judge.
	into string
	// data, unless it is nil, are the rows for that table, with these columns.
	columns string
	data    [][]any
	// newKeys, unless it is empty, makes the load a partial update. It is APPEND or ERROR.
	newKeys string
	// lost is set by a scenario that has destroyed each copy of an acknowledged load, and
	// truncated by one that has emptied the table after its answer.
	lost, truncated bool

	// The rest is the ledger's, with times of its own; 0 is never.
	id int64
	// sent is the time of the first try, and shown that of an answer that said visible. From
	// placed on, later writes have to win.
	sent, placed, shown int64
	acked, inDoubt      bool
	// heard is the time of the first acknowledgement.
	heard int64
}

func (l *load) table() string {
	if l.keys != nil {
		return cmp.Or(l.into, "latest")
	}
	return cmp.Or(l.into, "events")
}

// values are the load's rows. Among those of a load with keys is one that nobody overwrites,
// and that tells whether it was stored.
func (l *load) values() (rows []row) {
	if l.keys == nil {
		for n := range int64(max(l.rows, 1)) {
			rows = append(rows, row{l.id, n})
		}
		return rows
	}
	for _, k := range l.keys {
		rows = append(rows, row{k, l.id})
	}
	return append(rows, row{-l.id, l.id})
}

// fields are the rows as they are sent.
func (l *load) fields() (rows [][]any) {
	if l.data != nil {
		return l.data
	}
	for _, r := range l.values() {
		rows = append(rows, []any{r[0], r[1]})
	}
	return rows
}

func (l *load) String() string {
	s := fmt.Sprintf("load %d (%s", l.id, l.mode)
	if l.stream {
		s += ", stream"
	}
	if l.at != nil {
		s += " to " + l.at.name
	}
	if l.lasts > 0 {
		s += fmt.Sprint(" of ", l.lasts)
	}
	if l.secondPhase > 0 {
		s += fmt.Sprint(", second phase after ", l.secondPhase)
	}
	if l.token {
		s += ", token"
	}
	if l.keys != nil {
		return fmt.Sprintf("%s, keys %v)", s, l.keys)
	}
	return fmt.Sprintf("%s, %d rows)", s, max(l.rows, len(l.data), 1))
}

// beats reports whether l has to win over another load of the same key.
func (l *load) beats(other *load) bool { return other.placed != 0 && other.placed < l.sent }

// read is an answer that a client got for a key.
type read struct {
	key, id, asked, answered int64
	// all is read_own_writes = all.
	all bool
}

// mustSee reports whether a load had to be visible to the read.
func (r read) mustSee(l *load) bool {
	since := l.shown
	if r.all {
		since = l.heard
	}
	return since != 0 && since < r.asked
}

// ledger is what clients have sent and heard. It is safe for concurrent use, but for check.
type ledger struct {
	mu sync.Mutex
	// clock orders what happens at the same instant too.
	clock int64
	// loads are in the order of their ids, from 1.
	loads []*load
	reads []read
	// counters have between the increments that were acknowledged and those not refused.
	counters [2]struct{ least, most int64 }
}

func (g *ledger) now() int64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.clock++
	return g.clock
}

func (g *ledger) send(l *load) {
	now := g.now()
	g.mu.Lock()
	defer g.mu.Unlock()
	if l.id == 0 {
		g.loads = append(g.loads, l)
		l.id, l.sent = int64(len(g.loads)), now
	}
}

func (g *ledger) answer(l *load, visible bool, err error) {
	now := g.now()
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case refused(err):
	case err != nil:
		l.inDoubt = true
	default:
		l.acked = true
		l.heard = cmp.Or(l.heard, now)
		if visible && l.shown == 0 {
			l.shown = now
		}
		// A try in doubt may arrive later, and the copy that commits first gives the place.
		if l.placed == 0 && (visible || !l.inDoubt) {
			l.placed = now
		}
	}
}

func (g *ledger) sawKey(key, id, asked int64, all bool) {
	now := g.now()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.reads = append(g.reads, read{key, id, asked, now, all})
}

// lastAsyncKey is a key of the async load that was acknowledged last, which a read is most likely to miss.
func (g *ledger) lastAsyncKey() (key int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	var last int64
	for _, l := range g.loads {
		if l.heard > last && l.mode == async && l.table() == "latest" {
			key, last = slices.Max(l.keys), l.heard
		}
	}
	return key
}

func (g *ledger) incremented(key int64, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err == nil {
		g.counters[key].least++
	}
	if !refused(err) {
		g.counters[key].most++
	}
}

// audit is a comparison of the ledger with the tables.
type audit struct {
	wrong []string
	// writers are the stored loads of each key.
	writers map[int64][]*load
}

func (a *audit) report(format string, args ...any) {
	a.wrong = append(a.wrong, fmt.Sprintf(format, args...))
}

// check returns what is wrong with the tables' rows, and with what clients have read.
func (g *ledger) check(tables map[string][]row) []string {
	a := &audit{writers: map[int64][]*load{}}
	found, latest := map[row]int{}, map[int64]int64{}
	for _, r := range tables["events"] {
		found[r]++
	}
	for _, r := range tables["latest"] {
		if _, twice := latest[r[0]]; twice {
			a.report("key %d is there twice", r[0])
		}
		if r[0] < 0 {
			found[r]++
		} else {
			latest[r[0]] = r[1]
		}
	}
	for _, l := range g.loads {
		if l.into == "" {
			a.load(l, found)
		}
	}
	for r := range found {
		a.report("nobody has sent the row %v", r)
	}
	for key := range a.writers {
		a.key("in the end", key, latest[key], g.clock+1, func(*load) bool { return true })
		delete(latest, key)
	}
	for key, id := range latest {
		a.report("key %d is of load %d, which was not stored whole", key, id)
	}
	for _, r := range g.reads {
		a.key("in a read", r.key, r.id, r.answered, r.mustSee)
	}
	for key, want := range g.counters {
		i := slices.IndexFunc(tables["counters"], func(r row) bool { return r[0] == int64(key) })
		if i < 0 || tables["counters"][i][1] < want.least || tables["counters"][i][1] > want.most {
			a.report("counter %d should be %d to %d, and the table has %v", key, want.least, want.most, tables["counters"])
		}
	}
	return a.wrong
}

// load checks the rows that only l has, and takes them out of found.
func (a *audit) load(l *load, found map[row]int) {
	own, have, most := l.values()[len(l.keys):], 0, 0
	for _, r := range own {
		have, most = have+min(found[r], 1), max(most, found[r])
		delete(found, r)
	}
	switch {
	case most > 1:
		a.report("%s is there %d times", l, most)
	case have > 0 && have < len(own):
		a.report("%s is there in part: %d rows", l, have)
	case have == 0 && l.acked && !l.lost && !l.truncated:
		a.report("%s was acknowledged and is not there", l)
	case have > 0 && (l.lost || l.truncated):
		a.report("%s should be gone and is there", l)
	case have > 0 && !l.acked && !l.inDoubt:
		a.report("%s was refused and is there", l)
	}
	if have > 0 {
		for _, key := range l.keys {
			a.writers[key] = append(a.writers[key], l)
		}
	}
}

// key checks that a key had the id of a load, or 0 for no row, at a time by which some of its
// writers had to be visible.
func (a *audit) key(when string, key, id, at int64, visible func(*load) bool) {
	writers := a.writers[key]
	i := slices.IndexFunc(writers, func(l *load) bool { return l.id == id && l.sent < at })
	if i < 0 && id != 0 {
		a.report("%s key %d is of load %d, which has not stored it", when, key, id)
		return
	}
	for _, l := range writers {
		if visible(l) && (id == 0 || l.beats(writers[i])) {
			a.report("%s key %d is of load %d, and not of the later %s", when, key, id, l)
			return
		}
	}
}

func TestLedger(t *testing.T) {
	broken := errors.New("the connection broke")
	try := func(g *ledger, l *load, visible bool, answers ...error) {
		for _, err := range answers {
			g.send(l)
			g.answer(l, visible && err == nil, err)
		}
	}
	two := func(answers ...error) func(*ledger) {
		return func(g *ledger) { try(g, &load{rows: 2}, false, answers...) }
	}
	// Two loads of key 7; the first gets the answers.
	upserts := func(answers ...error) func(*ledger) {
		return func(g *ledger) {
			try(g, &load{keys: []int64{7}}, false, answers...)
			try(g, &load{keys: []int64{7}}, true, nil)
		}
	}
	reading := func(id int64) func(*ledger) {
		return func(g *ledger) { upserts(nil)(g); g.sawKey(7, id, g.now(), false) }
	}
	// A read finds no row after an async load.
	missing := func(all bool, answer error) func(*ledger) {
		return func(g *ledger) {
			try(g, &load{keys: []int64{7}}, false, answer)
			g.sawKey(7, 0, g.now(), all)
		}
	}
	first := []row{{-1, 1}, {7, 1}}
	whole := []row{{1, 0}, {1, 1}}
	won := func(id int64) []row { return []row{{-1, 1}, {-2, 2}, {7, id}} }
	for _, c := range []struct {
		name           string
		did            func(*ledger)
		events, latest []row
		counter        int64
		want           string
	}{
		{name: "acknowledged", did: two(nil), events: whole},
		{name: "lost", did: two(nil), want: "is not there"},
		{name: "doubled", did: two(nil), events: append(whole, whole...), want: "2 times"},
		{name: "in doubt and there", did: two(broken), events: whole},
		{name: "in doubt and not there", did: two(broken)},
		{name: "in part", did: two(broken), events: whole[:1], want: "in part"},
		{name: "refused", did: two(refusal{broken})},
		{name: "refused and there", did: two(refusal{broken}), events: whole, want: "was refused"},
		{name: "a refused retry", did: two(broken, refusal{broken}), events: whole},
		{name: "from nowhere", did: two(), events: whole[:1], want: "nobody has sent"},
		{name: "in order", did: upserts(nil), latest: won(2)},
		{name: "reversed", did: upserts(nil), latest: won(1), want: "not of the later"},
		{name: "a load in doubt comes late", did: upserts(broken), latest: won(1)},
		{name: "so does the first try of a retried one", did: upserts(broken, nil), latest: won(1)},
		{name: "a key is missing", did: upserts(nil), latest: won(2)[:2], want: "not of the later"},
		{name: "a key twice", did: upserts(nil), latest: append(won(2), row{7, 2}), want: "twice"},
		{name: "a key without its load", did: upserts(broken), latest: won(1)[1:], want: "has not stored it"},
		{name: "a current read", did: reading(2), latest: won(2)},
		{name: "a stale read", did: reading(1), latest: won(2), want: "in a read"},
		{name: "a read before the commit", did: missing(false, nil), latest: first},
		{name: "a read of all writes misses one", did: missing(true, nil), latest: first, want: "in a read"},
		{name: "or one in doubt", did: missing(true, broken), latest: first},
		{name: "an increment in doubt", did: func(g *ledger) { g.incremented(0, broken) }, counter: 1},
		{name: "a lost increment", did: func(g *ledger) { g.incremented(0, nil) }, want: "counter 0"},
		{name: "a refused increment", did: func(g *ledger) { g.incremented(0, refusal{broken}) }, counter: 1, want: "counter 0"},
	} {
		var g ledger
		c.did(&g)
		got := strings.Join(g.check(map[string][]row{"events": c.events, "latest": c.latest, "counters": {{0, c.counter}, {1, 0}}}), "\n")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
