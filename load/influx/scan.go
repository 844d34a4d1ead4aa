package influx

import (
	"strconv"

	"dorisgo/load/record"
)

// The classes of bytes.
const (
	endsMeasurement uint8 = 1 << iota
	endsKey
	backslash
)

var classes = [256]uint8{',': endsMeasurement | endsKey, ' ': endsMeasurement | endsKey, '\n': endsMeasurement | endsKey, '=': endsKey, '\\': backslash}

// token reads up to a byte of a class that has no backslash before it. In names and tags a
// backslash does not escape another one.
func (p *parser) token(ends uint8) (text []byte, escaped bool) {
	rest := p.rest
	for i, c := range rest {
		switch class := classes[c]; {
		case class == 0:
		case class == backslash:
			escaped = true
		case class&ends != 0 && (!escaped || rest[i-1] != '\\' || c == '\n'):
			p.rest = p.rest[i:]
			return rest[:i], escaped
		}
	}
	p.rest = rest[len(rest):]
	return rest, escaped
}

// word reads a number, a boolean or a timestamp.
func (p *parser) word() []byte {
	rest, i := p.rest, 0
	for i < len(rest) && classes[rest[i]]&endsMeasurement == 0 && rest[i] != '\r' {
		i++
	}
	p.rest = rest[i:]
	return rest[:i]
}

func (p *parser) skip(c byte) bool {
	if len(p.rest) == 0 || p.rest[0] != c {
		return false
	}
	p.rest = p.rest[1:]
	return true
}

func (p *parser) skipBlanks() {
	for len(p.rest) > 0 && (p.rest[0] == ' ' || p.rest[0] == '\t' || p.rest[0] == 0) {
		p.rest = p.rest[1:]
	}
}

func (p *parser) atLineEnd() bool {
	rest := p.rest
	return len(rest) == 0 || rest[0] == '\n' || rest[0] == '\r' && (len(rest) == 1 || rest[1] == '\n')
}

// stringLength is where the closing quote of a string is, -1 if there is none.
func stringLength(text []byte) int {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i
		}
	}
	return -1
}

// lineLength finds the end of a bad line. It passes over strings, whose lines must not be taken for points.
func lineLength(line []byte) int {
	inFields := false
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == '\n':
			return i
		case i > 0 && line[i-1] == '\\':
		case c == ' ':
			inFields = true
		case c == '"' && inFields && line[i-1] == '=':
			i += stringLength(line[i+1:]) + 1
		}
	}
	return len(line)
}

// shortNumber is a length up to which no number without an exponent is out of range.
const shortNumber = 18

// number checks a word that may be a number, and returns it without the letter of its type.
func number(word []byte) (kind record.Kind, text []byte, ok bool) {
	kind, text = record.Float, word
	if n := len(word) - 1; n > 0 && word[n] == 'i' {
		kind, text = record.Integer, word[:n]
	} else if n > 0 && word[n] == 'u' {
		kind, text = record.Unsigned, word[:n]
	}
	digits, points, exponent := 0, 0, false
	for i, c := range text {
		switch {
		case '0' <= c && c <= '9':
			digits++
		case c == '-' && i == 0 && kind != record.Unsigned:
		case kind != record.Float:
			return 0, nil, false
		case c == '.':
			points++
		case c == 'e' || c == 'E' || exponent && (c == '+' || c == '-'):
			exponent = true
		default:
			return 0, nil, false
		}
	}
	var err error
	switch {
	case len(text) <= shortNumber && !exponent:
	case kind == record.Integer:
		_, err = strconv.ParseInt(string(text), 10, 64)
	case kind == record.Unsigned:
		_, err = strconv.ParseUint(string(text), 10, 64)
	default:
		_, err = strconv.ParseFloat(string(text), 64)
	}
	return kind, text, err == nil && digits > 0 && points <= 1
}
