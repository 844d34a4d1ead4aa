package parquet

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"math/bits"
	"math/rand/v2"
	"slices"
)

// dictionary finds the distinct values of a column chunk, in the order in which they come.
type dictionary struct {
	// words are the distinct numbers, or the hashes of the distinct texts.
	words []int64
	// rows has the row in which each distinct text came first.
	rows []int32
	// ids has each value's place among the distinct ones.
	ids []int32
	// slots is a hash table of places plus one.
	slots []int32
}

// These are random, so that no input can be made of values that collide. The files do not
// depend on them.
var (
	textSeed   = maphash.MakeSeed()
	multiplier = rand.Uint64() | 1
)

// reset prepares for n values, and returns the shift that turns a hash into a slot.
func (d *dictionary) reset(n, slots int) int {
	log := bits.Len(uint(slots))
	d.words, d.rows, d.ids, d.slots = d.words[:0], d.rows[:0], resize(d.ids, n), resize(d.slots, 1<<log)
	clear(d.slots)
	return (64 - log) & 63
}

// ofWords reports false if more than limit are distinct. least and most are their bounds.
func (d *dictionary) ofWords(words []int64, least, most int64, limit int) bool {
	if span := uint64(most - least); span <= uint64(2*limit) {
		d.reset(len(words), int(span))
		return d.ofCloseWords(words, least, limit)
	}
	shift := d.reset(len(words), 2*limit+1)
	slots, mask := d.slots, uint64(len(d.slots)-1)
	for i, w := range words {
		slot := uint64(w) * multiplier >> (shift & 63) & mask
		for slots[slot] != 0 && d.words[slots[slot]-1] != w {
			slot = (slot + 1) & mask
		}
		if slots[slot] == 0 {
			if len(d.words) == limit {
				return false
			}
			d.words = append(d.words, w)
			slots[slot] = int32(len(d.words))
		}
		d.ids[i] = slots[slot] - 1
	}
	return true
}

// ofCloseWords is ofWords for numbers that each have a slot of their own.
func (d *dictionary) ofCloseWords(words []int64, least int64, limit int) bool {
	slots, ids := d.slots, d.ids[:len(words)]
	for i, w := range words {
		slot := &slots[w-least]
		if *slot == 0 {
			if len(d.words) == limit {
				return false
			}
			d.words = append(d.words, w)
			*slot = int32(len(d.words))
		}
		ids[i] = *slot - 1
	}
	return true
}

// width is the number of bits that a place takes.
func (d *dictionary) width() int { return bits.Len(uint(len(d.words) - 1)) }

// ofTexts is ofWords for texts.
func (d *dictionary) ofTexts(t *texts, limit int) bool {
	shift := d.reset(len(t.rows), 2*limit+1)
	slots, mask := d.slots, uint64(len(d.slots)-1)
	for i, row := range t.rows {
		if i > 0 && row == t.rows[i-1] {
			d.ids[i] = d.ids[i-1]
			continue
		}
		text := t.at(row)
		w := hashText(text)
		slot := uint64(w) * multiplier >> (shift & 63) & mask
		for id := slots[slot]; id != 0; id = slots[slot] {
			if d.words[id-1] == w && (w >= 0 || bytes.Equal(t.at(d.rows[id-1]), text)) {
				break
			}
			slot = (slot + 1) & mask
		}
		if slots[slot] == 0 {
			if len(d.words) == limit {
				return false
			}
			d.words, d.rows = append(d.words, w), append(d.rows, row)
			slots[slot] = int32(len(d.words))
		}
		d.ids[i] = slots[slot] - 1
	}
	return true
}

// hashText is negative unless it is the text itself with its length, which no other text has.
func hashText(text []byte) int64 {
	n := len(text)
	if n > 7 {
		return int64(maphash.Bytes(textSeed, text) | 1<<63)
	}
	var w uint64
	if cap(text) >= 8 {
		w = binary.LittleEndian.Uint64(text[:8]) & (1<<(8*n) - 1)
	} else {
		for i, c := range text {
			w |= uint64(c) << (8 * i)
		}
	}
	return int64(w | uint64(n)<<56)
}

// resize gives s the length n and any contents.
func resize[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }
