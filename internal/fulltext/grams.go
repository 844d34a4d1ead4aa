package fulltext

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
)

// A gram is six bytes of a run of ASCII letters, digits, dashes and underscores, without their case. A filter has
// only the third of them whose first byte is the least, or whose last is less than all others. That does not
// depend on what surrounds a gram, and any ten bytes of a run have such a one (closed syncmers, Edgar 2021).

const gramBytes = 6

// inRun has 1 for the bytes of runs.
var inRun = func() (table [256]uint8) {
	for c := range table {
		if classes[c] != 0 || c == '-' || c == '_' {
			table[c] = 1
		}
	}
	return table
}()

// appendGrams appends the sampled grams of a text, as numbers.
func appendGrams(dst []uint64, text []byte) []uint64 {
	for i := 0; i+gramBytes <= len(text); {
		// From the end, since most runs are short: that skips up to a whole gram at a time.
		start := i + gramBytes
		for start > i && inRun[text[start-1]] != 0 {
			start--
		}
		if start > i {
			i = start
			continue
		}
		end := i + gramBytes
		for end < len(text) && inRun[text[end]] != 0 {
			end++
		}
		dst, i = appendOfRun(dst, text[i:end]), end+1
	}
	return dst
}

func appendOfRun(dst []uint64, run []byte) []uint64 {
	const each, tops = ones >> 16, highs >> 16
	n := len(dst)
	dst = slices.Grow(dst, len(run))[:n+len(run)]
	w := uint64(binary.LittleEndian.Uint32(run))<<8 | uint64(run[4])<<40
	for _, c := range run[gramBytes-1:] {
		w = w>>8 | uint64(c)<<40 | 0x20*each
		// A byte keeps its top bit in a difference unless it is less than what is taken from it.
		firstIsLeast := (w | tops) - w&0xff*each
		lastIsLess := (w | tops) - (w>>40+1)*(each>>8)
		dst[n] = w
		if firstIsLeast&tops == tops || lastIsLess&tops == tops {
			n++
		}
	}
	return dst[:n]
}

// maxGrams is how many grams of a part are looked up. More would rule out little more.
const maxGrams = 4

// gramsOf are hashes that a filter has if a text has the part.
func gramsOf(part []byte) []uint64 {
	grams := appendGrams(nil, part)
	grams = grams[:min(len(grams), maxGrams)]
	for i, g := range grams {
		grams[i] = hashGram(g)
	}
	return grams
}

func hashGram(g uint64) uint64 { return mix(mix(g)) }

// hasParts is the condition that a text has some parts, in any case. It is nil if no filter can tell.
func (f Field) hasParts(parts ...[]byte) *Condition {
	var conds []*Condition
	for run := range bytes.FieldsFuncSeq(bytes.Join(parts, []byte(" ")), func(r rune) bool { return r > 0xff || inRun[r] == 0 }) {
		if f.Analyzer.Parser != None && len(gramsOf(run)) > 0 && len(conds) < fewWords {
			conds = append(conds, &Condition{Column: f.Column, Filter: GramsPrefix + f.Name(), Word: bytes.ToLower(run)})
		}
	}
	return AllOf(conds...)
}

// gramSet gathers the hashes of grams.
type gramSet struct {
	// recent keeps most repetitions out of hashes, and fits the processor's cache.
	recent [1 << recentBits]uint64
	hashes []uint64
	marks  []uint64
}

const recentBits = 12

func (s *gramSet) reset() {
	s.hashes = s.hashes[:0]
	clear(s.recent[:])
}

func (s *gramSet) add(text []byte) {
	n := len(s.hashes)
	all := appendGrams(s.hashes, text)
	for _, g := range all[n:] {
		h := hashGram(g)
		slot := &s.recent[h>>(64-recentBits)]
		all[n] = h
		if *slot != h {
			n++
		}
		*slot = h
	}
	s.hashes = all[:n]
}

// distinct is an estimate by linear counting: the share of bits that stay clear tells how many hashes fell on them.
func (s *gramSet) distinct() int {
	log := max(bits.Len(uint(len(s.hashes))), 10)
	s.marks = append(s.marks[:0], make([]uint64, 1<<log/64)...)
	for _, h := range s.hashes {
		at := h >> (64 - log)
		s.marks[at/64] |= 1 << (at % 64)
	}
	size, unset := float64(int(1)<<log), 0
	for _, m := range s.marks {
		unset += bits.OnesCount64(^m)
	}
	return int(math.Ceil(size * math.Log(size/float64(unset))))
}
