package sim

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// day counts the days since 1970.
type day int64

func today() day { return day(time.Now().Unix() / int64(oneDay.Seconds())) }

func (d day) start() time.Time { return time.Unix(int64(d)*int64(oneDay.Seconds()), 0).UTC() }

func (d day) String() string { return d.start().Format(time.DateOnly) }

// key names keyRows rows of a drawn table, which lie in different tablets. They are always written and erased together.
type key struct {
	day day
	k   int64
}

const (
	keyRows = 3
	// padBytes of random text make the size of a row predictable. keyBytes is more than the live rows of a key
	// take on a disk, and dayBytes more than what else a partition's files have.
	padBytes = 1500
	keyBytes = keyRows * (padBytes + 100)
	dayBytes = 8 << 10
)

// change is a load or a statement, with all its tries.
type change struct {
	what   string
	writes []key
	// marks are the keys whose column mark a partial update sets to the change's id.
	marks []key
	// erases chooses among the keys that other changes have written. It may be nil.
	erases func(key) bool
	// copies, unless it is 0, is the id of the change whose rows a RESTORE or RECOVER brings back. Retention
	// neither counts nor removes them.
	copies int64
	// refills says that the writes, which are of one day, count only as much as the rows that they replace.
	// spared says that no bound in bytes erases them.
	refills, spared bool

	// The rest is the model's. If the change takes effect, it does so between the times id and ended.
	id, ended      int64
	acked, refused bool
	// replaced is the most that the day of a refill may have counted.
	replaced int64
}

// rows names what the change writes for a key.
func (c *change) rows(k key) written { return written{k, cmp.Or(c.copies, c.id)} }

// never is the end of a change whose outcome is in doubt.
const never = math.MaxInt64

// written are the rows that one change has written for a key.
type written struct {
	key
	by int64
}

// fate is what has to become of rows.
type fate string

const (
	kept   fate = "there"
	gone   fate = "gone"
	either fate = "there or gone"
)

// or is the fate of rows that either of two changes may have written.
func (f fate) or(other fate) fate {
	if other == kept || f == "" || f == gone {
		return other
	}
	return f
}

// cause is a rule by which retention may take rows.
type cause string

const (
	byAge  cause = "age"
	bySize cause = "size"
)

// model says which rows a drawn table must have, and which it may have. It goes by the manual
// and by what clients have heard, and asks no node. It is safe for concurrent use once its rules are set.
type model struct {
	// merges says that a write replaces the rows of its keys, and sums that it adds to their count.
	merges, sums bool
	// Retention may drop a day that is more than keepsDays before today. It may erase a past day whose loads exceed
	// maxBytes together with those of the later days. 0 is no such rule.
	keepsDays day
	maxBytes  int64
	// fixedDay, unless it is 0, takes the place of the clock.
	fixedDay day

	mu      sync.Mutex
	clock   int64
	changes []*change
	// excess is the newest day that may have exceeded maxBytes while it was past, since all nodes were last down:
	// an erasure may come some time after its measurement. weighed is the day on which it was last computed.
	excess, weighed day
	// lost are the rows that an audit has missed, and why retention could take them. All others have to stay.
	lost map[written]cause
	// cold are rows that were seen in a cold partition, which no bound in bytes erases.
	cold map[written]bool
}

// begin precedes the first try of a change.
func (m *model) begin(c *change) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.clock++
	c.id, c.ended = m.clock, never
	m.changes = append(m.changes, c)
	m.weigh(m.today())
}

func (m *model) today() day { return cmp.Or(m.fixedDay, today()) }

// end follows the last try of a change. inDoubt says that some try got no clear answer.
func (m *model) end(c *change, acked, inDoubt bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.weighed != m.today() { // midnight has come before the change has freed anything
		m.weigh(m.today())
	}
	m.clock++
	c.acked, c.refused = acked, !acked && !inDoubt
	if !inDoubt {
		c.ended = m.clock
	}
}

// endDoubts is for a cluster that has restarted, replayed its WALs and been audited: no earlier change can still
// take effect, except for the job of a RESTORE, and no earlier measurement either.
func (m *model) endDoubts() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.changes {
		if c.copies == 0 {
			c.ended = min(c.ended, m.clock)
		}
	}
	m.excess = 0
	m.weigh(m.today())
}

// fate leaves retention out. replaces says whether other writes of the key count as erasing it.
func (m *model) fate(write *change, k key, replaces bool) fate {
	if write.refused {
		return gone
	}
	f := either
	if write.acked {
		f = kept
	}
	for _, other := range m.changes {
		erases := other.erases != nil && other.erases(k) || replaces && slices.Contains(other.writes, k)
		switch {
		case !erases || other == write || other.refused || other.ended < write.id:
		case other.acked && write.ended < other.id:
			return gone
		default:
			f = either
		}
	}
	return f
}

// weigh brings excess up to date.
func (m *model) weigh(today day) {
	if m.maxBytes == 0 {
		return
	}
	m.weighed = today
	days := map[day]*dayRows{}
	for _, c := range m.changes {
		for _, k := range c.writes {
			if c.copies != 0 || m.lost[c.rows(k)] != "" || m.fate(c, k, m.merges && !c.refills) == gone {
				continue
			}
			days[k.day] = cmp.Or(days[k.day], &dayRows{merges: m.merges})
			d := days[k.day]
			if c.refills {
				d.refills = append(d.refills, c)
				break
			}
			d.loads = append(d.loads, loadedKey{k, c.ended})
		}
	}
	var sum int64
	for _, of := range slices.Backward(slices.Sorted(maps.Keys(days))) {
		d := days[of]
		for _, c := range d.refills {
			if c.ended == never {
				c.replaced = min(max(c.replaced, d.counted(c)), int64(len(c.writes))*keyBytes)
			}
		}
		sum += d.counted(nil) + dayBytes
		if sum > m.maxBytes {
			m.excess = max(m.excess, min(of, today-1))
		}
	}
}

// dayRows are the rows of a day that may be live.
type dayRows struct {
	merges  bool
	loads   []loadedKey
	refills []*change
}

type loadedKey struct {
	key
	ended int64
}

// counted is the most that the day counts against a bound: its loads, or one refill and the loads that may have followed it.
func (d *dayRows) counted(without *change) int64 {
	loadsAfter := func(time int64) (bytes int64) {
		seen := map[key]bool{}
		for _, l := range d.loads {
			if l.ended > time && !(d.merges && seen[l.key]) {
				seen[l.key] = true
				bytes += keyBytes
			}
		}
		return bytes
	}
	most := loadsAfter(0)
	for _, c := range d.refills {
		if c != without {
			most = max(most, c.replaced+loadsAfter(c.id))
		}
	}
	return most
}

// mayExpire returns the rule by which retention may have taken some rows, or nothing.
func (m *model) mayExpire(write *change, k key, today day) cause {
	switch w := write.rows(k); {
	case write.copies != 0:
		return ""
	case m.lost[w] != "":
		return m.lost[w]
	case m.keepsDays > 0 && k.day < today-m.keepsDays:
		return byAge
	case k.day <= m.excess && !m.cold[w] && !write.spared:
		return bySize
	}
	return ""
}

// losses counts the keys that are lost, by their cause.
func (m *model) losses() map[cause]int {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := map[cause]int{}
	for _, why := range m.lost {
		n[why]++
	}
	return n
}

// storedRow is a row of a drawn table.
type storedRow struct {
	written
	// part numbers the rows of a key. Each write has a count of 1, which an AGGREGATE KEY table adds up.
	part, count int64
	damaged     bool
	// mark is the id of the partial update that has changed the row last, or 0.
	mark int64
	// ids and sketch are empty unless the table has sets.
	ids, sketch string
}

// sawCold takes note of the rows of a cold partition.
func (m *model) sawCold(rows []storedRow) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.cold == nil {
		m.cold = map[written]bool{}
	}
	for _, r := range rows {
		m.cold[r.written] = true
	}
}

// demand is fate with retention.
func (m *model) demand(write *change, k key, replaces bool, today day) fate {
	f := m.fate(write, k, replaces)
	if f == kept && m.mayExpire(write, k, today) != "" {
		return either
	}
	return f
}

// check returns what is wrong with all rows of a table, and how many rows had to be there.
func (m *model) check(rows []storedRow, today day) (wrong []string, demanded int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	report := func(format string, args ...any) { wrong = append(wrong, fmt.Sprintf(format, args...)) }
	parts, stored := map[written][]int64{}, map[int64]bool{}
	for _, r := range rows {
		parts[r.written] = append(parts[r.written], r.part)
		stored[r.by] = true
	}
	for _, c := range m.changes { // a change in doubt that has shown a row must have its whole effect, for good
		c.acked = c.acked || stored[c.id] && !c.refused
	}
	m.weigh(today)
	fates := map[written]fate{}
	for _, c := range m.changes {
		for _, k := range c.writes {
			fates[c.rows(k)] = fates[c.rows(k)].or(m.demand(c, k, m.merges, today))
		}
	}
	if m.lost == nil {
		m.lost = map[written]cause{}
	}
	for _, c := range m.changes {
		if c.copies != 0 { // its rows are those of an earlier change
			continue
		}
		for _, k := range c.writes {
			w, f := c.rows(k), fates[c.rows(k)]
			if f == kept {
				demanded += keyRows
			}
			switch have, why := parts[w], m.mayExpire(c, k, today); {
			case have == nil && f == kept, have != nil && f == gone:
				report("key %d of %s from change %d (%s) should be %s on %s", k.k, k.day, c.id, c.what, f, today)
			case have != nil && (len(have) != keyRows || len(counted(have)) != keyRows):
				report("key %d of %s from change %d (%s) has the parts %v", k.k, k.day, c.id, c.what, have)
			case have == nil && why != "" && m.fate(c, k, false) != gone:
				m.lost[w] = why
			}
			delete(parts, w)
		}
	}
	for _, r := range rows {
		if parts[r.written] != nil || r.damaged || !m.sums && r.count != 1 {
			report("nobody has sent the row %+v", r)
		}
	}
	if m.merges {
		m.checkMerged(rows, today, report)
		m.checkMarks(rows, report)
	}
	return wrong, demanded
}

// checkMerged wants each key that was not erased to be there once, whichever write has won, and its sum to count each write.
func (m *model) checkMerged(rows []storedRow, today day, report reporter) {
	least, most := map[key]int64{}, map[key]int64{}
	writes := map[key]map[int64]fate{}
	for _, c := range m.changes {
		for _, k := range c.writes {
			f := m.demand(c, k, false, today)
			if writes[k] == nil {
				writes[k] = map[int64]fate{}
			}
			writes[k][c.rows(k).by] = writes[k][c.rows(k).by].or(f)
			if f == kept {
				least[k]++
			}
			if f != gone {
				most[k]++
			}
		}
	}
	found := map[key]int{}
	for _, r := range rows {
		found[r.key]++
		if r.ids != "" {
			checkSets(r, writes[r.key], report)
		}
		if m.sums && (r.count < least[r.key] || r.count > most[r.key]) {
			report("key %d of %s should count %d to %d writes, and has %d", r.k, r.day, least[r.key], most[r.key], r.count)
		}
	}
	for k := range most {
		if found[k] > keyRows || found[k] == 0 && least[k] > 0 {
			report("key %d of %s has %d rows", k.k, k.day, found[k])
		}
	}
}

func TestModel(t *testing.T) {
	const now day = 10
	old, fresh := key{now - 3, 1}, key{now, 2}
	// A script has a letter for each change. The capital letter is that change in doubt, and ! after it a refusal. * is a night.
	changes := map[string]change{
		"w": {writes: []key{old}},
		"f": {writes: []key{fresh}},
		"b": {writes: []key{old, fresh}},
		"o": {writes: []key{fresh, {now, 3}, {now, 4}}, erases: func(k key) bool { return k.day == now }, refills: true},
		"r": {writes: []key{old}, copies: 1},
		"d": {erases: func(k key) bool { return k == old }},
		"e": {erases: func(k key) bool { return k == fresh }},
	}
	const twoKeys = 2 * (keyBytes + dayBytes)
	for _, c := range []struct {
		name, script string
		model        *model
		// stored are the positions of the changes whose rows are there.
		stored []int
		want   string
	}{
		{"acknowledged", "w", &model{}, []int{0}, ""},
		{"lost", "w", &model{}, nil, "should be there"},
		{"doubled", "w", &model{}, []int{0, 0}, "has the parts"},
		{"in doubt", "W", &model{}, nil, ""},
		{"refused", "w!", &model{}, []int{0}, "should be gone"},
		{"deleted", "w d", &model{}, []int{0}, "should be gone"},
		{"a refused delete", "w d!", &model{}, nil, "should be there"},
		{"an earlier delete", "d w", &model{}, nil, "should be there"},
		{"a delete in doubt comes late", "D w", &model{}, nil, ""},
		{"a write in doubt comes late", "W d", &model{}, []int{0}, ""},
		{"replaced", "w w", &model{merges: true}, []int{1}, ""},
		{"not replaced", "w w", &model{merges: true}, []int{0, 1}, "should be gone"},
		{"neither of two replaces the other", "W W", &model{merges: true}, []int{0, 1}, "has 6 rows"},
		{"a write in doubt leaves the key", "w W", &model{merges: true}, nil, "has 0 rows"},
		{"a sum lacks a write", "w w", &model{merges: true, sums: true}, []int{1}, "should count 2 to 2"},
		{"a load in doubt is there in part", "B", &model{}, []int{0}, "should be there"},
		{"expired", "w", &model{keepsDays: 2}, nil, ""},
		{"expired a day early", "w", &model{keepsDays: 3}, nil, "should be there"},
		{"above the bound", "w f", &model{maxBytes: twoKeys - 1}, []int{1}, ""},
		{"today is above the bound", "f", &model{maxBytes: 1}, nil, "should be there"},
		{"replaced rows are not counted", "w f f", &model{maxBytes: twoKeys, merges: true}, []int{2}, "should be there"},
		{"nor are deleted rows", "w f e f", &model{maxBytes: twoKeys}, []int{3}, "should be there"},
		{"an overwrite counts what it has replaced", "w f o", &model{maxBytes: twoKeys}, nil, "key 1 of 1970-01-08 from change 1 () should be there"},
		{"and the loads after it count", "w f o f", &model{maxBytes: twoKeys}, []int{2, 3}, ""},
		{"an excess ends with the night", "w f f e *", &model{maxBytes: twoKeys}, nil, "should be there"},
		{"restored", "w d r", &model{}, []int{0}, ""},
		{"restored rows do not expire", "w d r", &model{keepsDays: 1, maxBytes: 1}, nil, "should be there"},
		{"cold rows stay", "w", &model{maxBytes: 1, cold: map[written]bool{{old, 1}: true}}, nil, "should be there"},
	} {
		c.model.fixedDay = now
		for word := range strings.FieldsSeq(c.script) {
			if word == "*" {
				c.model.endDoubts()
				continue
			}
			letter := strings.ToLower(word[:1])
			next := new(changes[letter])
			c.model.begin(next)
			c.model.end(next, word == letter, word[:1] != letter)
		}
		var rows []storedRow
		for _, i := range c.stored {
			write := c.model.changes[i]
			keys := write.writes[:1]
			if write.refills {
				keys = write.writes
			}
			for _, k := range keys {
				for part := range int64(keyRows) {
					rows = append(rows, storedRow{written: write.rows(k), part: part, count: 1})
				}
			}
		}
		wrong, _ := c.model.check(rows, now)
		if got := strings.Join(wrong, "\n"); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
