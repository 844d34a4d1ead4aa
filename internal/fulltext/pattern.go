package fulltext

import (
	"bytes"
	"encoding/binary"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// pattern tells whether a regular expression is found in a word. Package regexp follows all
// alternatives for each byte. This is a deterministic automaton, built as the words ask for its
// states, so that most bytes cost one look into a table.
type pattern struct {
	prog *syntax.Prog
	// scouting, if set, makes it search a whole text as it is written. It then finds every match in
	// that analyzer's words, and some that are none.
	scouting *Analyzer
	// anchored says that a match begins where the word does.
	anchored bool
	// states are found by their key. size is about the bytes that they take.
	states map[string]*state
	start  *state
	size   int
	// recent has steps by characters outside ASCII, and is faster than a map.
	recent [1 << 10]transition
	// visited and stack are for step.
	visited []bool
	stack   []uint32
}

// state is the instructions that wait for the next character.
type state struct {
	waiting []uint32
	// before stands for the kind of the last character, -1 at the start.
	before rune
	// salt spreads the transitions of different states over pattern.recent.
	salt rune
	// ascii and others have the states that follow, and end the one after the word; nil if not known yet.
	ascii  [utf8.RuneSelf]*state
	others map[rune]*state
	end    *state
}

type transition struct {
	from, to *state
	by       rune
}

// The states after which nothing matters.
var found, failed = &state{}, &state{}

// maxPatternBytes bounds the states of a pattern, which are forgotten beyond it.
const maxPatternBytes = 4 << 20

func newPattern(prog *syntax.Prog, scouting *Analyzer) *pattern {
	p := &pattern{prog: prog, scouting: scouting, visited: make([]bool, len(prog.Inst))}
	p.anchored = scouting == nil && prog.StartCond()&syntax.EmptyBeginText != 0
	p.reset()
	return p
}

// literalsOf are texts that each match of an expression has. lowered says that its case is
// ignored, and that it is looked for in words of lower case.
func literalsOf(re *syntax.Regexp, lowered bool) (out [][]byte) {
	switch re.Op {
	case syntax.OpLiteral:
		text := []byte(string(re.Rune))
		if lowered {
			return bytes.FieldsFunc(bytes.Map(toLower, text), hasTwin)
		}
		if re.Flags&syntax.FoldCase == 0 && !slices.Contains(re.Rune, utf8.RuneError) {
			return [][]byte{text}
		}
	case syntax.OpConcat, syntax.OpCapture, syntax.OpPlus:
		for _, sub := range re.Sub {
			out = append(out, literalsOf(sub, lowered)...)
		}
	}
	return out
}

// hasTwin reports whether a letter in lower case matches another such letter, as σ does ς.
func hasTwin(r rune) bool {
	for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
		if toLower(other) != r {
			return true
		}
	}
	return false
}

func (p *pattern) reset() {
	p.states, p.start, p.size = map[string]*state{}, &state{before: -1}, 0
	clear(p.recent[:])
}

// find returns where the first match ends, -1 if there is none.
func (p *pattern) find(text []byte) int {
	s := p.start
	for i := 0; i < len(text); {
		var next *state
		n := 1
		if c := text[i]; c < utf8.RuneSelf {
			if next = s.ascii[c]; next == nil {
				next = p.step(s, rune(c))
				s.ascii[c] = next
			}
		} else {
			var r rune
			if c >= 0xc2 && c < 0xe0 && i+1 < len(text) && !utf8.RuneStart(text[i+1]) { // most alphabets, without a call
				r, n = rune(c&0x1f)<<6|rune(text[i+1]&0x3f), 2
			} else {
				r, n = utf8.DecodeRune(text[i:])
			}
			t := &p.recent[uint(r+s.salt)%uint(len(p.recent))]
			if t.from != s || t.by != r {
				*t = transition{s, p.other(s, r), r}
			}
			next = t.to
		}
		switch next {
		case found:
			return i
		case failed:
			return -1
		}
		s, i = next, i+n
	}
	if s.end == nil {
		s.end = p.step(s, -1)
	}
	if s.end == found {
		return len(text)
	}
	return -1
}

func (p *pattern) other(s *state, r rune) *state {
	if s.others == nil {
		s.others = map[rune]*state{}
	}
	if s.others[r] == nil {
		s.others[r] = p.step(s, r)
		p.size += 32
	}
	return s.others[r]
}

// step is the state after a character, or after the word for -1.
func (p *pattern) step(s *state, r rune) *state {
	if p.size > maxPatternBytes {
		p.reset()
	}
	clear(p.visited)
	var waiting []uint32
	context, kind, inWord := syntax.EmptyOpContext(s.before, r), r, r >= 0
	if a := p.scouting; a != nil {
		if strings.ContainsRune(mayJoinSigns, r) {
			return found
		}
		r = a.normalized(r)
		context, kind = syntax.EmptyWordBoundary|syntax.EmptyNoWordBoundary, ' '
		if a.sticks(r) {
			kind = 'a'
		}
		if s.before != 'a' || kind != 'a' { // a word may begin or end here
			context = ^syntax.EmptyOp(0)
		}
		inWord = kind == 'a' || a.Parser == Unicode && (r >= utf8.RuneSelf || strings.ContainsRune(joiningSigns, r))
	}
	for p.stack = append(append(p.stack[:0], s.waiting...), uint32(p.prog.Start)); len(p.stack) > 0; {
		at := p.stack[len(p.stack)-1]
		if p.stack = p.stack[:len(p.stack)-1]; p.visited[at] {
			continue
		}
		p.visited[at] = true
		switch in := &p.prog.Inst[at]; in.Op {
		case syntax.InstMatch:
			return found
		case syntax.InstFail:
		case syntax.InstAlt, syntax.InstAltMatch:
			p.stack = append(p.stack, in.Out, in.Arg)
		case syntax.InstNop, syntax.InstCapture:
			p.stack = append(p.stack, in.Out)
		case syntax.InstEmptyWidth:
			if syntax.EmptyOp(in.Arg)&^context == 0 {
				p.stack = append(p.stack, in.Out)
			}
		default:
			if inWord && in.MatchRune(r) {
				waiting = append(waiting, in.Out)
			}
		}
	}
	if r < 0 || waiting == nil && p.anchored {
		return failed
	}
	return p.state(waiting, kind)
}

// joiningSigns are the ASCII signs that the parser unicode keeps within some words.
const joiningSigns = `_.':,;"`

// mayJoinSigns are the characters that can make a word of any sign or blanks before them: the
// zero-width joiner, and the two letters that the annex treats as accents.
const mayJoinSigns = "\u200d\uff9e\uff9f"

// normalized is what a Splitter makes of a character.
func (a Analyzer) normalized(r rune) rune {
	if strings.ContainsRune(a.Replaced, r) {
		r = rune(a.Replacement)
	}
	if a.KeepCase || a.Parser != Unicode && r >= utf8.RuneSelf {
		return r
	}
	return toLower(r)
}

// sticks reports whether a character is one of those between which no word ends.
func (a Analyzer) sticks(r rune) bool {
	if r < utf8.RuneSelf {
		return r >= 0 && classes[r] != 0
	}
	return a.Parser == Unicode && unicode.IsLetter(r) && isKnown(r) && unicode.In(r, unicode.Latin, unicode.Greek, unicode.Cyrillic)
}

// state finds or adds one.
func (p *pattern) state(waiting []uint32, before rune) *state {
	if syntax.IsWordChar(before) {
		before = 'a'
	} else if before != '\n' {
		before = ' '
	}
	slices.Sort(waiting)
	waiting = slices.Compact(waiting)
	key := []byte{byte(before)}
	for _, at := range waiting {
		key = binary.LittleEndian.AppendUint32(key, at)
	}
	s := p.states[string(key)]
	if s == nil {
		s = &state{waiting: waiting, before: before, salt: rune(len(p.states)) * 157}
		p.states[string(key)], p.size = s, p.size+8*len(s.ascii)+2*len(key)
	}
	return s
}
