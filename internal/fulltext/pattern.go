package fulltext

import (
	"bytes"
	"encoding/binary"
	"regexp/syntax"
	"slices"
	"unicode"
	"unicode/utf8"
)

// pattern tells whether a regular expression is found in a word. Package regexp follows all
// alternatives for each byte. This is a deterministic automaton, built as the words ask for its
// states, so that most bytes cost one look into a table.
type pattern struct {
	prog *syntax.Prog
	// anchored says that a match begins where the word does.
	anchored bool
	// states are found by their key. size is about the bytes that they take.
	states map[string]*state
	start  *state
	size   int
	// visited and stack are for step.
	visited []bool
	stack   []uint32
}

// state is the instructions that wait for the next character.
type state struct {
	waiting []uint32
	// before stands for the kind of the last character, -1 at the start.
	before rune
	// ascii and others have the states that follow, and end the one after the word; nil if not known yet.
	ascii  [utf8.RuneSelf]*state
	others map[rune]*state
	end    *state
}

// The states after which nothing matters.
var found, failed = &state{}, &state{}

// maxPatternBytes bounds the states of a pattern, which are forgotten beyond it.
const maxPatternBytes = 4 << 20

func newPattern(re *syntax.Regexp) (*pattern, error) {
	prog, err := syntax.Compile(re.Simplify())
	if err != nil {
		return nil, err
	}
	p := &pattern{prog: prog, anchored: prog.StartCond()&syntax.EmptyBeginText != 0, visited: make([]bool, len(prog.Inst))}
	p.reset()
	return p, nil
}

// literalsOf are texts that each match of an expression has. lowered says that its case is
// ignored, and that it is looked for in words of lower case.
func literalsOf(re *syntax.Regexp, lowered bool) (out [][]byte) {
	switch re.Op {
	case syntax.OpLiteral:
		text := []byte(string(re.Rune))
		if lowered {
			return bytes.FieldsFunc(bytes.ToLower(text), hasTwin)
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
		if unicode.ToLower(other) != r {
			return true
		}
	}
	return false
}

func (p *pattern) reset() { p.states, p.start, p.size = map[string]*state{}, &state{before: -1}, 0 }

func (p *pattern) matches(word []byte) bool {
	s := p.start
	for i := 0; i < len(word); {
		var next *state
		if c := word[i]; c < utf8.RuneSelf {
			if next, i = s.ascii[c], i+1; next == nil {
				next = p.step(s, rune(c))
				s.ascii[c] = next
			}
		} else {
			r, n := utf8.DecodeRune(word[i:])
			next, i = p.other(s, r), i+n
		}
		if s = next; s == found || s == failed {
			return s == found
		}
	}
	if s.end == nil {
		s.end = p.step(s, -1)
	}
	return s.end == found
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
	context := syntax.EmptyOpContext(s.before, r)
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
			if r >= 0 && in.MatchRune(r) {
				waiting = append(waiting, in.Out)
			}
		}
	}
	if r < 0 || waiting == nil && p.anchored {
		return failed
	}
	return p.state(waiting, r)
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
		s = &state{waiting: waiting, before: before}
		p.states[string(key)], p.size = s, p.size+8*len(s.ascii)+2*len(key)
	}
	return s
}
