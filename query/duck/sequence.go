package duck

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"math"
	"math/big"
	"math/bits"
	"slices"
	"sort"
	"strconv"
)

// These functions carry a state along a sequence, which the engine's lambdas cannot do in linear time.
// The engine writes their arguments, so the numbers in them always parse.

// listed are the numbers in the text of a list, such as [1, NULL].
func listed(list []byte) iter.Seq[[]byte] {
	return bytes.FieldsFuncSeq(list, func(c rune) bool { return c == '[' || c == ']' || c == ',' || c == ' ' })
}

func integerOf(digits []byte) int64 {
	n, _ := strconv.ParseInt(string(digits), 10, 64)
	return n
}

func closeList(list []byte) []byte { return append(bytes.TrimSuffix(list, []byte(",")), ']') }

// array_cum_sum(list, scale) is the list of running sums, which are NULL before the first number.
// The scale is empty for DOUBLEs.
func arrayCumSum(a [][]byte) ([]byte, bool) {
	var exact, term big.Rat
	out, sum, double := []byte("["), "NULL", 0.0
	for x := range listed(a[0]) {
		switch {
		case string(x) == "NULL":
		case len(a[1]) > 0:
			term.SetString(string(x))
			sum = exact.Add(&exact, &term).FloatString(int(integerOf(a[1])))
		default:
			f, err := strconv.ParseFloat(string(x), 64)
			if err != nil { // -nan
				f = math.NaN()
			}
			double += f
			sum = strconv.FormatFloat(double, 'g', -1, 64)
		}
		out = append(append(out, sum...), ',')
	}
	return closeList(out), true
}

// histogram_buckets(ends, n) takes the number of rows up to each distinct value. For each of up to n buckets it lists
// the rows before it, the rows through it, and its values. The fullest bucket of several values is as small as possible.
func histogramBuckets(a [][]byte) ([]byte, bool) {
	ends := []int{0}
	for x := range listed(a[0]) {
		ends = append(ends, int(integerOf(x)))
	}
	values := len(ends) - 1
	n := min(int(integerOf(a[1])), values)
	// fill is where bucket i ends. It has at least one value, and leaves one for each later bucket.
	fill := func(i, from, height int) int {
		return min(max(sort.SearchInts(ends, ends[from]+height+1)-1, from+1), values-(n-1-i))
	}
	height := sort.Search(ends[values], func(height int) bool {
		at := 0
		for i := range n {
			at = fill(i, at, height)
		}
		return at == values
	})
	out, from := []byte("["), 0
	for i := range n {
		to := fill(i, from, height)
		out, from = fmt.Appendf(out, "[%d,%d,%d],", ends[from], ends[to], to-from), to
	}
	return closeList(out), true
}

// event is a row of a funnel: its time in microseconds, and a bit for each step that it can be.
type event struct {
	at    int64
	steps uint32
}

// eventsOf sorts events that are each written as "at:steps ".
func eventsOf(text []byte) []event {
	events := make([]event, 0, bytes.Count(text, []byte(":")))
	for e := range bytes.FieldsSeq(text) {
		at, steps, _ := bytes.Cut(e, []byte(":"))
		events = append(events, event{integerOf(at), uint32(integerOf(steps))})
	}
	slices.SortFunc(events, func(a, b event) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.steps, b.steps)) })
	return events
}

// window_funnel(seconds, mode, events) is the length of the longest chain among events.
func windowFunnel(a [][]byte) ([]byte, bool) {
	const forever = 1 << 40 // seconds; longer than the calendar
	return strconv.AppendInt(nil, int64(longestChain(eventsOf(a[2]), min(max(integerOf(a[0]), -1), forever)*1e6, string(a[1]))), 10), true
}

// longestChain follows all chains at once. Those of one length fare alike, so only the latest deadline among them matters.
func longestChain(events []event, window int64, mode string) (longest int) {
	const none = math.MinInt64
	// By length: the chains that may take this event, and those that have just grown and may not yet.
	var ready, grown [33]int64
	for n := range ready {
		ready[n], grown[n] = none, none
	}
	for i, e := range events {
		if i > 0 && (mode != "increase" || e.at > events[i-1].at) {
			for n := range longest + 1 {
				ready[n], grown[n] = max(ready[n], grown[n]), none
			}
		}
		ready[0] = e.at + window
		for n := range longest + 1 {
			switch {
			case n > 0 && ready[n] < e.at:
			case e.steps>>n&1 == 1:
				ready[n], grown[n+1], longest = none, max(grown[n+1], ready[n]), max(longest, n+1)
			case mode == "deduplication" && bits.TrailingZeros32(e.steps) < n, mode == "fixed" && e.steps>>n != 0:
				ready[n] = none
			}
		}
	}
	return longest
}

// step is an event of a pattern. It meets a condition of mask, and follows the one before within reach
// events, and after least to most microseconds.
type step struct{ mask, reach, least, most int64 }

// sequence_count(steps, events) counts the chains that take the steps and do not overlap. It gets four numbers for each step.
func sequenceCount(c call) {
	var steps []step // the same in all rows
	c.eachBytes(func(a [][]byte) ([]byte, bool) {
		if steps == nil {
			for n := range slices.Chunk(bytes.Fields(a[0]), 4) {
				steps = append(steps, step{integerOf(n[0]), integerOf(n[1]), integerOf(n[2]), integerOf(n[3])})
			}
		}
		return strconv.AppendInt(nil, countChains(eventsOf(a[1]), steps), 10), true
	})
}

// countChains takes the earliest event for each step from which the chain can be completed. It works
// backward through the steps, since backtracking can take exponential time.
func countChains(events []event, steps []step) (count int64) {
	type chain struct{ first, last int }
	none := chain{len(events), len(events)}
	// earliest has the first chain of the remaining steps that begins at each event or later.
	earliest := slices.Repeat([]chain{none}, len(events)+1)
	for k, s := range slices.Backward(steps) {
		from := 0
		for i, e := range events {
			earliest[i] = none
			switch {
			case int64(e.steps)&s.mask == 0:
			case k == len(steps)-1:
				earliest[i] = chain{i, i}
			default:
				next := steps[k+1]
				for from <= i || from < len(events) && events[from].at-e.at < next.least {
					from++
				}
				if rest := earliest[from]; rest != none && int64(rest.first-i) <= next.reach && events[rest.first].at-e.at <= next.most {
					earliest[i] = chain{i, rest.last}
				}
			}
		}
		for i := range slices.Backward(events) {
			if earliest[i] == none {
				earliest[i] = earliest[i+1]
			}
		}
	}
	for c := earliest[0]; c != none; c = earliest[c.last+1] {
		count++
	}
	return count
}
