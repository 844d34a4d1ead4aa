package clustertest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// entry is one load: its rows have the ids first, first+1, …
type entry struct {
	mode  string
	first int64
	rows  int
	acked bool
	// ackedAt says where in the nodes' logs to look for a row that is missing.
	ackedAt time.Time
	// refused: the client has heard that none of its rows are stored.
	refused bool
	// err is why it was not acknowledged.
	err string
}

// refusal is an answer that says that nothing of a load is stored.
type refusal struct{ error }

// answered is an error as the client may take it: what a node answers is a refusal unless
// it says that the outcome is unknown.
func answered(err error, text string) error {
	if strings.Contains(text, "unknown") || strings.Contains(text, "not known") {
		return err
	}
	return refusal{err}
}

// clock is how times are written, those of the logs.
const clock = "15:04:05.000"

// count is what became of a mode's loads, or of the queries.
type count struct {
	acked, refused int
	longest        time.Duration
	// gap is the longest time without a success, gapEnd when it ended.
	gap          time.Duration
	last, gapEnd time.Time
}

// ledger is what the clients sent. It is safe for concurrent use.
type ledger struct {
	mu      sync.Mutex
	entries []*entry
	counts  map[string]*count
	// visible is the newest load whose rows every read has to find.
	visible *entry
	// problems are what clients found that must not be.
	problems []string
}

func newLedger() *ledger { return &ledger{counts: map[string]*count{}} }

// add records a load before it is sent.
func (l *ledger) add(e *entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, e)
}

// done records the answer to a load, or to a query.
func (l *ledger) done(e *entry, took time.Duration, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.counts[e.mode]
	if c == nil {
		c = &count{}
		l.counts[e.mode] = c
	}
	c.longest = max(c.longest, took)
	if err != nil {
		c.refused++
		e.err = err.Error()
		_, e.refused = errors.AsType[refusal](err)
		return
	}
	c.acked++
	e.acked = true
	now := time.Now()
	e.ackedAt = now
	if gap := now.Sub(c.last); !c.last.IsZero() && gap > c.gap {
		c.gap, c.gapEnd = gap, now
	}
	c.last = now
	if e.mode == "insert sync" {
		l.visible = e
	}
}

func (l *ledger) lastVisible() *entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.visible
}

// report notes something that must not be.
func (l *ledger) report(problem string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.problems = append(l.problems, time.Now().UTC().Format(clock)+" "+problem)
}

// acked is the number of acknowledged loads of each mode.
func (l *ledger) acked() map[string]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	out := make(map[string]int, len(l.counts))
	for mode, c := range l.counts {
		out[mode] = c.acked
	}
	return out
}

// summary is a line for each mode.
func (l *ledger) summary() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var lines []string
	for mode, c := range l.counts {
		lines = append(lines, fmt.Sprintf("%-15s %6d succeeded, %5d not, longest %5.1f s, none for %4.1f s until %s",
			mode, c.acked, c.refused, c.longest.Seconds(), c.gap.Seconds(), c.gapEnd.UTC().Format(clock)))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// reasons are the texts of refusals, each with its number, the commonest first.
func (l *ledger) reasons(limit int) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := map[string]int{}
	for _, e := range l.entries {
		if !e.acked && e.err == "" {
			n[e.mode+": no answer yet"]++
		} else if !e.acked {
			n[e.mode+": "+strings.Map(dropDigits, e.err)]++
		}
	}
	var texts []string
	for text := range n {
		texts = append(texts, text)
	}
	slices.SortFunc(texts, func(a, b string) int { return n[b] - n[a] })
	for i, text := range texts {
		texts[i] = fmt.Sprintf("%6d  %s", n[text], text)
	}
	return texts[:min(len(texts), limit)]
}

func dropDigits(r rune) rune {
	if r >= '0' && r <= '9' {
		return -1
	}
	return r
}

// check compares the ids found in the table with what was sent. It returns what
// is wrong for good, and what of the acknowledged rows is missing so far.
func (l *ledger) check(found []int64) (wrong, missing []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	times := make(map[int64]int, len(found))
	for _, id := range found {
		times[id]++
	}
	for _, e := range l.entries {
		have, double := 0, false
		for id := e.first; id < e.first+int64(e.rows); id++ {
			n := times[id]
			delete(times, id)
			double = double || n > 1
			have += n
		}
		state := "acknowledged at " + e.ackedAt.UTC().Format(clock)
		if e.refused {
			state = "refused (" + e.err + ")"
		} else if !e.acked {
			state = "not acknowledged (" + e.err + ")"
		}
		text := fmt.Sprintf("%s, %s: %d of the %d rows from id %d are there", e.mode, state, have, e.rows, e.first)
		switch {
		case double:
			wrong = append(wrong, text+", some more than once")
		case e.refused && have > 0:
			wrong = append(wrong, text)
		case e.acked && have < e.rows:
			missing = append(missing, text)
		case have > 0 && have < e.rows:
			wrong = append(wrong, text+": a load is whole or not at all")
		}
	}
	for id, n := range times {
		wrong = append(wrong, fmt.Sprintf("id %d is there %d times, and nobody sent it", id, n))
	}
	return wrong, missing
}

// verdict is check as an error, which is final unless rows are only missing: reading again, maybe
// from another replica, must not forgive a wrong row.
func (l *ledger) verdict(table string, found []int64) error {
	wrong, missing := l.check(found)
	if len(wrong) > 0 {
		return final{fmt.Errorf("%s has %d wrong loads:\n%s", table, len(wrong), firstOf(wrong))}
	}
	if len(missing) > 0 {
		return fmt.Errorf("%s lacks %d acknowledged loads:\n%s", table, len(missing), firstOf(missing))
	}
	return nil
}

func TestLedger(t *testing.T) {
	lost := errors.New("the connection is lost")
	for _, c := range []struct {
		name           string
		answer         error
		found          []int64
		wrong, missing int
	}{
		{"acknowledged and there", nil, []int64{5, 6}, 0, 0},
		{"acknowledged and half there", nil, []int64{5}, 0, 1},
		{"acknowledged and gone", nil, nil, 0, 1},
		{"acknowledged and doubled", nil, []int64{5, 6, 6}, 1, 0},
		{"unanswered and there", lost, []int64{5, 6}, 0, 0},
		{"unanswered and gone", lost, nil, 0, 0},
		{"unanswered and half there", lost, []int64{6}, 1, 0},
		{"unanswered and doubled", lost, []int64{5, 6, 5, 6}, 1, 0},
		{"refused and gone", refusal{lost}, nil, 0, 0},
		{"refused and there", refusal{lost}, []int64{5, 6}, 1, 0},
		{"from nowhere", nil, []int64{5, 6, 7}, 1, 0},
	} {
		l := newLedger()
		e := &entry{first: 5, rows: 2}
		l.add(e)
		l.done(e, 0, c.answer)
		if wrong, missing := l.check(c.found); len(wrong) != c.wrong || len(missing) != c.missing {
			t.Errorf("%s: wrong %q, missing %q", c.name, wrong, missing)
		}
	}
}
