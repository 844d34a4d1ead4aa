package fulltext

import (
	"cmp"
	"encoding/binary"
	"io"
	"slices"

	"dorisgo/internal/bin"
	"dorisgo/internal/bitmap"
)

// The lists of a row group say exactly which rows have its frequent words, and its frequent pairs of
// neighboring words (docs/internals/format/rowset.md).

const (
	// A word or a pair is frequent if it is in one row in listShare, and in leastListed rows.
	listShare   = 512
	leastListed = 8
	// A list's number has numberBits. Number 0 is that of the NULLs.
	numberBits = 12
	numberMask = 1<<numberBits - 1
	// maxBitmapBytes bounds the lists while they are made, and so how many words get one.
	maxBitmapBytes = 8 << 20
)

// lister is the memory that making lists takes.
type lister struct {
	// numbers has that of each word's list, 0 for none, and listed the word of each list.
	numbers []uint16
	listed  []int32
	// bitmaps has the rows of each list, and then two for other uses.
	bitmaps []uint64
	width   int
	// events has, for each list, a row and a number whenever another listed word follows its own. The
	// number is 0 where the word itself comes again in the row.
	events [][]uint32
	// followers are the events of one list by their numbers, of which touched has those that occur.
	followers [1 << numberBits][]uint32
	touched   []uint32
	bodies    []byte
	subset    []byte
}

func (l *lister) rows(number int) bitmap.Bitmap { return l.bitmaps[number*l.width:][:l.width] }

// AppendLists appends the lists of the rows, or nothing if no word is frequent.
func (c *Collector) AppendLists(dst []byte) []byte {
	least := max(leastListed, len(c.ends)/listShare)
	c.choose(least)
	if len(c.listed) == 1 {
		return dst
	}
	c.gather()
	start, all := len(dst), bitmap.Full(len(c.ends))
	dst, c.bodies = append(dst, 0, 0, 0, 0), c.bodies[:0]
	for number, place := range c.listed {
		before, w := len(c.bodies), word{}
		if number > 0 {
			w = c.words[place]
		}
		c.appendSubset(c.rows(number), all)
		c.appendFollowers(number, least)
		dst = append(binary.AppendUvarint(dst, uint64(w.size)), c.spelled[w.at:w.at+w.size]...)
		dst = binary.AppendUvarint(dst, uint64(len(c.bodies)-before))
	}
	binary.LittleEndian.PutUint32(dst[start:], uint32(len(dst)-start-4))
	return append(dst, c.bodies...)
}

// maxListedBytes keeps the directory small, which each search reads.
const maxListedBytes = 64

// choose numbers the frequent words, the most frequent first.
func (c *Collector) choose(least int) {
	c.listed, c.width = append(c.listed[:0], -1), (len(c.ends)+63)/64
	for i := range c.words {
		if w := &c.words[i]; int(w.rows) >= least && w.size <= maxListedBytes && len(c.ends) <= 1<<(32-numberBits) {
			c.listed = append(c.listed, int32(i))
		}
	}
	slices.SortStableFunc(c.listed[1:], func(a, b int32) int { return cmp.Compare(c.words[b].rows, c.words[a].rows) })
	c.listed = c.listed[:min(len(c.listed), 1<<numberBits, maxBitmapBytes/8/max(c.width, 1))]
	c.numbers = append(c.numbers[:0], make([]uint16, len(c.words))...)
	for i, place := range c.listed[1:] {
		c.numbers[place] = uint16(i + 1)
	}
}

// gather fills the bitmaps and the events.
func (c *Collector) gather() {
	c.bitmaps = append(c.bitmaps[:0], make([]uint64, (len(c.listed)+2)*c.width)...)
	c.events = slices.Grow(c.events[:0], len(c.listed))[:len(c.listed)]
	for i := range c.events {
		c.events[i] = c.events[i][:0]
	}
	for _, row := range c.nulls {
		c.rows(0).With(int(row))
	}
	from := int32(0)
	for row, to := range c.ends {
		before, event, bit := 0, uint32(row)<<numberBits, uint64(1)<<(row&63)
		for _, place := range c.tokens[from:to] {
			number := int(c.numbers[place])
			if number > 0 {
				has := &c.bitmaps[number*c.width+row>>6]
				if *has&bit != 0 {
					c.events[number] = append(c.events[number], event)
				}
				*has |= bit
			}
			if number > 0 && before > 0 {
				c.events[before] = append(c.events[before], event|uint32(number))
			}
			before = number
		}
		from = to
	}
}

// appendFollowers appends the rows that repeat a word, and then the pairs that begin with it.
func (l *lister) appendFollowers(number, least int) {
	l.touched = append(l.touched[:0], 0)
	for _, e := range l.events[number] {
		next := e & numberMask
		if next > 0 && len(l.followers[next]) == 0 {
			l.touched = append(l.touched, next)
		}
		l.followers[next] = append(l.followers[next], e>>numberBits)
	}
	own, members, both := l.rows(number), l.rows(len(l.listed)), l.rows(len(l.listed)+1)
	for _, next := range l.touched {
		rows := l.followers[next]
		l.followers[next] = rows[:0]
		if next > 0 && len(rows) < least {
			continue
		}
		clear(members)
		for _, row := range rows {
			members[row>>6] |= 1 << (row & 63)
		}
		if next == 0 {
			l.appendSubset(members, own)
			continue
		}
		for i, w := range l.rows(int(next)) {
			both[i] = own[i] & w
		}
		l.bodies = binary.AppendUvarint(l.bodies, uint64(next))
		l.appendSubset(members, both)
	}
}

func (l *lister) appendSubset(b, of bitmap.Bitmap) {
	l.subset = bitmap.AppendSubset(l.subset[:0], b, of)
	l.bodies = append(binary.AppendUvarint(l.bodies, uint64(len(l.subset))), l.subset...)
}

// lists reads those of a row group. A list that cannot be read counts as missing, as do all if the lists are nil.
type lists struct {
	in        *io.SectionReader
	all       bitmap.Bitmap
	directory []byte
}

// readLists returns nil if in is nil or malformed. all are the rows of the group.
func readLists(in *io.SectionReader, all bitmap.Bitmap) *lists {
	if in == nil {
		return nil
	}
	l := &lists{in: in, all: all}
	if head := l.read(0, 4); head != nil {
		l.directory = l.read(4, int64(binary.LittleEndian.Uint32(head)))
	}
	if l.directory == nil {
		return nil
	}
	return l
}

func (l *lists) read(at, size int64) []byte {
	if size > l.in.Size()-at {
		return nil
	}
	p := make([]byte, size)
	if n, _ := l.in.ReadAt(p, at); n < len(p) { // with an error it is short
		return nil
	}
	return p
}

// list is that of one word.
type list struct {
	number int64
	rows   bitmap.Bitmap
	// repeats and pairs are still encoded.
	repeats, pairs []byte
}

// of finds the list of a word, or with none that of the NULLs.
func (l *lists) of(word []byte) *list {
	if l == nil {
		return nil
	}
	at := int64(4 + len(l.directory))
	for in, number := bin.NewReader(l.directory), int64(0); in.Len() > 0 && in.Err() == nil; number++ {
		name, size := sized(in), in.AtMost(l.in.Size())
		if string(name) != string(word) {
			at += size
			continue
		}
		body := bin.NewReader(l.read(at, size))
		found := &list{number: number, rows: bitmap.ReadSubset(sized(body), l.all), repeats: sized(body)}
		found.pairs = body.Bytes(body.Len())
		if found.rows != nil && body.Err() == nil {
			return found
		}
	}
	return nil
}

func sized(in *bin.Reader) []byte { return in.Bytes(int(in.AtMost(int64(in.Len())))) }

// followedBy returns the rows in which another word comes right after this one, nil if that is not known.
func (l *list) followedBy(next *list) bitmap.Bitmap {
	for in := bin.NewReader(l.pairs); in.Len() > 0 && in.Err() == nil; {
		number, rows := in.Int64(), sized(in)
		if number == next.number {
			return bitmap.ReadSubset(rows, l.rows.And(next.rows))
		}
	}
	return nil
}
