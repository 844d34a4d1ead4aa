package fulltext

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math/bits"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/clipperhouse/uax29/v2/words"
)

// Splitter finds the words of one text after another. It belongs to one goroutine.
//
// Each loaded byte of an indexed column passes through here, so ASCII is handled eight bytes at a
// time, and with few branches that depend on the text.
type Splitter struct {
	Analyzer
	// folding is for searches: filters and tokenize have the words without it.
	folding bool
	// text is the last one with its characters replaced and in lower case. slack zeros follow it.
	text  []byte
	ascii bool
	// edges are the start and the end of each word in text.
	edges []int32
	// shown is the buffer of visible.
	shown []byte
}

// slack lets eight bytes be read at any place in a text, and just behind it.
const slack = 16

// Words yields the words of a text. Each is valid until the next text.
func (s *Splitter) Words(text []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		s.normalize(text)
		for edges := s.split(); len(edges) > 0 && yield(s.text[edges[0]:edges[1]]); {
			edges = edges[2:]
		}
	}
}

const (
	ones  = 0x0101010101010101
	highs = 0x80 * ones
)

// between has the high bit of each byte of w set that lies from low through high. No byte of w
// may have its own set.
func between(w uint64, low, high byte) uint64 {
	return (w + uint64(0x80-low)*ones) &^ (w + uint64(0x7f-high)*ones) & highs
}

func (s *Splitter) set(text []byte) {
	s.text = append(append(s.text[:0], text...), make([]byte, slack)...)[:len(text)]
}

// load reads eight bytes of the text and its slack.
func (s *Splitter) load(at int) uint64 { return binary.LittleEndian.Uint64(s.text[at : at+8]) }

func (s *Splitter) normalize(text []byte) {
	if s.normalizeASCII(text) {
		return
	}
	s.lower()
	if s.folding {
		fold(s.text)
	}
}

// lowerCase has the characters of two bytes, those of most alphabets.
var lowerCase = func() (table [0x800]uint16) {
	for r := range table {
		table[r] = uint16(unicode.ToLower(rune(r)))
	}
	return table
}()

// lower is bytes.ToLower, in place while no character changes its size.
func (s *Splitter) lower() {
	for i, n := 0, 0; i < len(s.text); i += n {
		var r rune
		r, n = utf8.DecodeRune(s.text[i:])
		switch {
		case r < utf8.RuneSelf:
			continue
		case n == 2:
			r = rune(lowerCase[r])
		default:
			r = toLower(r)
		}
		if utf8.RuneLen(r) != n {
			s.set(bytes.Map(toLower, s.text))
			return
		}
		utf8.EncodeRune(s.text[i:], r)
	}
}

// normalizeASCII is the part of normalize that is fast. It reports whether that is all.
func (s *Splitter) normalizeASCII(text []byte) bool {
	text = s.visible(text)
	s.set(text)
	if s.Parser == None {
		return true
	}
	for i := range len(s.Replaced) {
		for rest := s.text; ; {
			at := bytes.IndexByte(rest, s.Replaced[i])
			if at < 0 {
				break
			}
			rest[at], rest = s.Replacement, rest[at+1:]
		}
	}
	lowers, all := uint64(highs), uint64(0)
	if s.KeepCase {
		lowers = 0
	}
	for p := s.text[:len(text)+7]; len(p) >= 8; p = p[8:] {
		w := binary.LittleEndian.Uint64(p)
		binary.LittleEndian.PutUint64(p, w|(between(w&^highs, 'A', 'Z')&^w&lowers)>>2)
		all |= w
	}
	s.ascii = all&highs == 0
	return s.ascii || s.Parser != Unicode || s.KeepCase
}

// split returns the edges of the normalized text.
func (s *Splitter) split() []int32 {
	s.edges = s.edges[:0]
	switch {
	case len(s.text) == 0:
	case s.Parser == None:
		s.edges = append(s.edges, 0, int32(len(s.text)))
	case s.Parser == English, s.Plain && s.ascii:
		s.findRuns(0)
	case s.Plain:
		s.findLetters()
	case s.ascii:
		s.findRuns(highs)
		s.joinRuns()
	case allStick(s.text): // a pattern's finds are split one by one
		s.edges = append(s.edges, 0, int32(len(s.text)))
	default:
		s.segment()
	}
	return s.edges
}

// sticking has the characters of two bytes between which no word ends.
var sticking = func() (table [0x800]bool) {
	for r := range table {
		table[r] = Analyzer{Parser: Unicode}.sticks(rune(r))
	}
	return table
}()

// allStick reports whether a text has only such characters, and so is one word.
func allStick(text []byte) bool {
	for len(text) >= 2 && text[0] >= 0xc2 && text[0] < 0xe0 && !utf8.RuneStart(text[1]) && sticking[int(text[0]&0x1f)<<6|int(text[1]&0x3f)] {
		text = text[2:]
	}
	return len(text) == 0
}

// findRuns finds the runs of ASCII letters and digits. With underscores set to highs, they count too.
func (s *Splitter) findRuns(underscores uint64) {
	edges, before := s.edges, uint64(0)
	for base := 0; base <= len(s.text); base += 64 {
		var inside uint64 // a bit for each byte
		p := s.text[base:min(base+64, len(s.text)+7)]
		for shift := 0; len(p) >= 8; p, shift = p[8:], shift+8 {
			w := binary.LittleEndian.Uint64(p)
			low := w &^ highs
			hits := (between(low|0x20*ones, 'a', 'z') | between(low, '0', '9') | between(low, '_', '_')&underscores) &^ w
			inside |= hits * 0x0002040810204081 >> 56 << (shift & 63)
		}
		changes := inside ^ (inside<<1 | before)
		n, more := len(edges), bits.OnesCount64(changes)
		edges = slices.Grow(edges, more)[:n+more]
		for i := n; i < len(edges); i++ {
			edges[i] = int32(base + bits.TrailingZeros64(changes))
			changes &= changes - 1
		}
		before = inside >> 63
	}
	s.edges = edges
}

// findLetters is findRuns for any script. Where a script has no blanks, each letter is a word.
func (s *Splitter) findLetters() {
	open, joinable := false, false
	for at, size := 0, 0; at < len(s.text); at += size {
		var r rune
		r, size = utf8.DecodeRune(s.text[at:])
		inWord := isLetterOrNumber(r)
		switch {
		case inWord && joinable && !isUnspaced(r), open && r >= utf8.RuneSelf && isMark(r):
			s.edges[len(s.edges)-1] = int32(at + size)
		case inWord:
			s.edges = append(s.edges, int32(at), int32(at+size))
			open, joinable = true, !isUnspaced(r)
		default:
			open, joinable = false, false
		}
	}
}

// isUnspaced reports whether a letter's script puts no blanks between words. Japanese' sign for a long vowel has no script.
func isUnspaced(r rune) bool {
	return r >= rune(unicode.Thai.R16[0].Lo) && (r == 'ー' || unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar))
}

// The annex keeps letters together across some signs, as in "qq.com", and digits, as in "1,000".
const (
	letter = 1 << iota
	digit
)

var (
	joins   = [256]uint8{'.': letter | digit, '\'': letter | digit, ':': letter, ',': digit, ';': digit}
	classes = func() (of [256]uint8) {
		for c := 'a'; c <= 'z'; c++ {
			of[c], of[unicode.ToUpper(c)] = letter, letter
		}
		for c := '0'; c <= '9'; c++ {
			of[c] = digit
		}
		return of
	}()
)

// joinRuns makes of the runs of an ASCII text what segment would find.
func (s *Splitter) joinRuns() {
	text, runs := s.text[:len(s.text)+slack], s.edges
	out := runs[:0]
	for i := 1; i < len(runs); i += 2 {
		start, end := runs[i-1], runs[i]
		for joins[text[end]]&classes[text[end-1]]&classes[text[end+1]] != 0 {
			i += 2
			end = runs[i]
		}
		if s.isStopWord(start, end) || text[start] == '_' && len(bytes.TrimLeft(text[start:end], "_")) == 0 {
			continue
		}
		out = append(out, start, end)
	}
	s.edges = out
}

// segment finds the segments that have a letter or a number.
func (s *Splitter) segment() {
	for it := words.FromBytes(s.text); it.Next(); {
		start, end := int32(it.Start()), int32(it.End())
		if bytes.ContainsFunc(it.Value(), isLetterOrNumber) && !s.isStopWord(start, end) {
			s.edges = append(s.edges, start, end)
		}
	}
}

// stopList has Lucene's stop words for English.
const stopList = "a an and are as at be but by for if in into is it no not of on or such that the their then there these they this to was will with"

// stopWords has each of them as its bytes in a number, at its stopSlot.
var stopWords = func() (table [256]uint64) {
	for word := range strings.FieldsSeq(stopList) {
		var p [8]byte
		copy(p[:], word)
		w := binary.LittleEndian.Uint64(p[:])
		table[stopSlot(w)] = w
	}
	return table
}()

// stopSlot has a factor with which no two stop words collide.
func stopSlot(w uint64) uint8 { return uint8(w * 0x91b7584a2265b1f5 >> 56) }

func (s *Splitter) isStopWord(start, end int32) bool {
	w := s.load(int(start)) & first(int(end-start))
	return stopWords[stopSlot(w)] == w && !s.KeepStopWords
}

func isStopWord(word []byte) bool {
	var s Splitter
	s.set(word)
	return s.isStopWord(0, int32(len(word)))
}

// first is a mask for the first n bytes of a number, all if n is above 8.
func first(n int) uint64 { return 1<<(8*uint(n)) - 1 }
