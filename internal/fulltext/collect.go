package fulltext

import (
	"bytes"
	"math"
	"math/bits"
	"math/rand/v2"
)

// Collector gathers what a row group stores about the texts of a field. It belongs to one goroutine.
type Collector struct {
	splitter Splitter
	// words are the distinct ones, with their bytes in spelled. slots is a hash table of their places, plus one.
	words   []word
	spelled []byte
	slots   []int32
	// tokens has the place of each word of each row, and ends the position in tokens after each row.
	tokens, ends []int32
	nulls        []int32
	grams        gramSet
	hashes       []uint64
	lister
}

type word struct {
	// head is its first eight bytes.
	hash, head uint64
	at, size   int32
	// rows counts those that have it, and last is the latest of them, plus one.
	rows, last int32
}

// slotFactor keeps chosen texts from crowding one part of the hash table. Nothing that is stored depends on it.
var slotFactor = rand.Uint64() | 1

// Reset forgets all rows.
func (c *Collector) Reset(a Analyzer) {
	c.splitter.Analyzer = a.For(Phrase)
	c.words, c.spelled, c.tokens, c.ends, c.nulls = c.words[:0], c.spelled[:0], c.tokens[:0], c.ends[:0], c.nulls[:0]
	c.rehash(1 << 10)
	c.grams.reset()
}

// AddNull adds a row without a text.
func (c *Collector) AddNull() {
	c.nulls, c.ends = append(c.nulls, int32(len(c.ends))), append(c.ends, int32(len(c.tokens)))
}

// Add adds a row.
func (c *Collector) Add(text []byte) {
	s := &c.splitter
	s.normalize(text)
	edges := s.split()
	if s.folds() && !s.ascii {
		// The filter has words as they are written, and the lists have them as searches compare them.
		for i := 1; i < len(edges); i += 2 {
			c.place(int(edges[i-1]), int(edges[i]))
		}
		fold(s.text)
	}
	row := int32(len(c.ends)) + 1
	for i := 1; i < len(edges); i += 2 {
		place := c.place(int(edges[i-1]), int(edges[i]))
		c.tokens = append(c.tokens, place)
		if w := &c.words[place]; w.last != row {
			w.rows, w.last = w.rows+1, row
		}
	}
	c.ends = append(c.ends, int32(len(c.tokens)))
	if s.Parser == None {
		return
	}
	c.grams.add(text)
	if !s.ascii || s.IgnoreEscapes && bytes.IndexByte(text, escape) >= 0 || inRun[s.Replacement] != 0 {
		c.grams.add(s.text) // the words may have runs that the text has not
	}
}

// place finds or adds a word of the splitter's text.
func (c *Collector) place(start, end int) int32 {
	s := &c.splitter
	h, head, size := s.hash(start, end), s.load(start)&first(end-start), int32(end-start)
	slot := c.slotOf(h)
	for ; c.slots[slot] != 0; slot = (slot + 1) & (len(c.slots) - 1) {
		w := &c.words[c.slots[slot]-1]
		if w.hash != h {
			continue
		}
		if w.head != head || w.size != size || size > 8 && !bytes.Equal(c.spelled[w.at:w.at+size], s.text[start:end]) {
			w.rows = math.MinInt32 // two words with one hash get no list
		}
		return c.slots[slot] - 1
	}
	c.words = append(c.words, word{hash: h, head: head, at: int32(len(c.spelled)), size: size})
	c.spelled, c.slots[slot] = append(c.spelled, s.text[start:end]...), int32(len(c.words))
	if 2*len(c.words) > len(c.slots) {
		c.rehash(4 * len(c.slots))
	}
	return int32(len(c.words) - 1)
}

func (c *Collector) slotOf(hash uint64) int {
	slot, _ := bits.Mul64(hash*slotFactor, uint64(len(c.slots)))
	return int(slot)
}

func (c *Collector) rehash(slots int) {
	c.slots = append(c.slots[:0], make([]int32, slots)...)
	for i := range c.words {
		slot := c.slotOf(c.words[i].hash)
		for c.slots[slot] != 0 {
			slot = (slot + 1) & (slots - 1)
		}
		c.slots[slot] = int32(i + 1)
	}
}

// Words returns the Hash of each distinct word. They are valid until Reset.
func (c *Collector) Words() []uint64 {
	c.hashes = c.hashes[:0]
	for i := range c.words {
		c.hashes = append(c.hashes, mix(c.words[i].hash))
	}
	return c.hashes
}

// Grams is like Words, but has some hashes several times, and says about how many are distinct.
func (c *Collector) Grams() (hashes []uint64, distinct int) {
	return c.grams.hashes, c.grams.distinct()
}
