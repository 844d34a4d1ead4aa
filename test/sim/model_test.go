package sim

import (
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
	// erases chooses among the keys that other changes have written. It may be nil.
	erases func(key) bool

	// The rest is the model's. If the change takes effect, it does so between the times id and ended.
	id, ended      int64
	acked, refused bool
}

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

// model says which rows a drawn table must have, and which it may have. It goes by the manual
// and by what clients have heard, and asks no node. It is safe for concurrent use once its rules are set.
type model struct {
	// merges says that a write replaces the rows of its keys, and sums that it adds to their count.
	merges, sums bool
	// Retention may drop a day that is more than keepsDays before today. It may erase a past day that exceeds
	// maxBytes together with the later days. 0 is no such rule.
	keepsDays day
	maxBytes  int64

	mu      sync.Mutex
	clock   int64
	changes []*change
	// excess is the newest day that may ever have exceeded maxBytes.
	excess day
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
	if m.maxBytes > 0 {
		m.excess = max(m.excess, m.newestExcess())
	}
}

// end follows the last try of a change. inDoubt says that some try got no clear answer.
func (m *model) end(c *change, acked, inDoubt bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.clock++
	c.acked, c.refused = acked, !acked && !inDoubt
	if !inDoubt {
		c.ended = m.clock
	}
}

// endDoubts is for a cluster that has restarted and replayed its WALs: no earlier change can still take effect.
func (m *model) endDoubts() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.changes {
		c.ended = min(c.ended, m.clock)
	}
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

// newestExcess counts all rows that may be live.
func (m *model) newestExcess() day {
	bytes, seen := map[day]int64{}, map[key]bool{}
	for _, c := range m.changes {
		for _, k := range c.writes {
			if !(m.merges && seen[k]) && m.fate(c, k, m.merges) != gone {
				seen[k] = true
				bytes[k.day] += keyBytes
			}
		}
	}
	var sum int64
	for _, d := range slices.Backward(slices.Sorted(maps.Keys(bytes))) {
		sum += bytes[d] + dayBytes
		if sum > m.maxBytes {
			return d
		}
	}
	return 0
}

func (m *model) mayExpire(w written, today day) bool {
	return m.keepsDays > 0 && w.day < today-m.keepsDays || w.day <= m.excess && w.day < today && !m.cold[w]
}

// storedRow is a row of a drawn table.
type storedRow struct {
	written
	// part numbers the rows of a key. Each write has a count of 1, which an AGGREGATE KEY table adds up.
	part, count int64
	damaged     bool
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
	if f == kept && m.mayExpire(written{k, write.id}, today) {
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
	for _, c := range m.changes {
		for _, k := range c.writes {
			w, f := written{k, c.id}, m.demand(c, k, m.merges, today)
			if f == kept {
				demanded += keyRows
			}
			switch have := parts[w]; {
			case have == nil && f == kept, have != nil && f == gone:
				report("key %d of %s from change %d (%s) should be %s on %s", k.k, k.day, c.id, c.what, f, today)
			case have != nil && (len(have) != keyRows || len(counted(have)) != keyRows):
				report("key %d of %s from change %d (%s) has the parts %v", k.k, k.day, c.id, c.what, have)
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
			writes[k][c.id] = f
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
	// A script has a letter for each change. The capital letter is that change in doubt, and ! after it a refusal.
	changes := map[string]change{
		"w": {writes: []key{old}},
		"f": {writes: []key{fresh}},
		"b": {writes: []key{old, fresh}},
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
		{"cold rows stay", "w", &model{maxBytes: 1, cold: map[written]bool{{old, 1}: true}}, nil, "should be there"},
	} {
		for word := range strings.FieldsSeq(c.script) {
			letter := strings.ToLower(word[:1])
			next := new(changes[letter])
			c.model.begin(next)
			c.model.end(next, word == letter, word[:1] != letter)
		}
		var rows []storedRow
		for _, i := range c.stored {
			for part := range int64(keyRows) {
				rows = append(rows, storedRow{written: written{c.model.changes[i].writes[0], c.model.changes[i].id}, part: part, count: 1})
			}
		}
		wrong, _ := c.model.check(rows, now)
		if got := strings.Join(wrong, "\n"); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
