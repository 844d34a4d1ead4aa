package fulltext

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

// Sieve is a word or part that each passing row has in its normalized text. It rules out most
// rows in one pass over their bytes, many times as fast as Decider.Passes does.
type Sieve []byte

// Sieve is for the first of the columns. It is nil if the condition needs no certain word there.
func (d *Decider) Sieve() Sieve { return d.root.sieve() }

func (t *test) sieve() (longest Sieve) {
	offer := func(a Analyzer, words ...[]byte) {
		for _, w := range words {
			if len(w) > len(longest) && (a.Replaced == "" || !bytes.Contains(bytes.ToLower(w), bytes.ToLower([]byte{a.Replacement}))) {
				longest = w
			}
		}
	}
	switch q := t.query; {
	case q != nil:
		if t.column == 0 && t.Search.Outcome == (Outcome{}) {
			offer(q.splitter.Analyzer, q.requiredWords()...)
		}
	case t.text != nil && t.column == 0:
		offer(t.text.Analyzer, t.Word)
	case !t.Any:
		for _, o := range t.operands {
			offer(Analyzer{}, o.sieve())
		}
	}
	return longest
}

// Skip returns how many bytes of some concatenated texts can be skipped: no text that lies within them passes.
// It stops where three bytes of the word fit in any case, and at each byte that normalizing may change otherwise.
func (s Sieve) Skip(texts []byte) (n int) {
	const lower = 0x20 * ones
	middle, last := len(s)/2, len(s)-1
	wantFirst, wantLast := uint64(s[0])*ones, uint64(s[last])*ones
	wantMiddle := uint64(s[middle]) * ones
	for ; n+last+8 <= len(texts); n += 8 {
		w := eightAt(texts, n)
		differs := ((w ^ wantFirst) | (eightAt(texts, n+middle) ^ wantMiddle) | (eightAt(texts, n+last) ^ wantLast)) &^ lower
		// Subtracting 1 sets the high bit of a byte that is 0.
		if stops := (w | (differs-ones)&^differs | ((w ^ escape*ones) - ones)) & highs; stops != 0 {
			return n + bits.TrailingZeros64(stops)/8
		}
	}
	return n
}

func eightAt(p []byte, at int) uint64 { return binary.LittleEndian.Uint64(p[at : at+8 : at+8]) }
