package fulltext

import "bytes"

const escape = 0x1b

// visible returns a text as a terminal shows it, if the analyzer ignores escape sequences. The result
// is valid until the next text. It has no escape character, so a part of it may be passed in again.
func (s *Splitter) visible(text []byte) []byte {
	if !s.IgnoreEscapes || bytes.IndexByte(text, escape) < 0 {
		return text
	}
	s.shown = s.shown[:0]
	for {
		before, after, found := bytes.Cut(text, []byte{escape})
		s.shown = append(s.shown, before...)
		if !found {
			return s.shown
		}
		n := sequenceLength(after)
		if n == 0 {
			s.shown = append(s.shown, ' ')
		}
		text = after[n:]
	}
}

// sequenceLength measures what follows an escape character: a control sequence of ECMA-48 such as [1;31m,
// or the (B with which tput resets colors. It is 0 for anything else. Stored filters depend on this rule.
func sequenceLength(text []byte) int {
	if bytes.HasPrefix(text, []byte("(B")) {
		return len("(B")
	}
	if len(text) == 0 || text[0] != '[' {
		return 0
	}
	n := 1
	for n < len(text) && text[n] >= '0' && text[n] <= '?' {
		n++
	}
	if n == len(text) || text[n] < '@' || text[n] > '~' {
		return 0
	}
	return n + 1
}
