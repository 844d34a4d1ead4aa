// Package influx decodes InfluxDB's line protocol:
//
//	measurement,tag=value,… field=value,… timestamp
//
// It takes what InfluxDB's own parser takes, and reads it the same way, with these exceptions.
// Lines may end with CR LF. A quote that is never closed spoils only its own line.
// A field without a value is always an error; InfluxDB sometimes joins it to the next key.
package influx

import (
	"bytes"
	"cmp"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/zeebo/xxh3"

	"dorisgo/load/record"
)

// layout has no tags in its key: senders add tags, and the key of a table cannot grow without rewriting it.
var layout = &record.Layout{
	Columns: []record.Column{{Name: "time", Type: "DATETIME(6) NOT NULL"}}, Key: 1, Time: "time", Series: true, Identified: true, Points: true,
}

// Decode reads the body of a batch. Timestamps count in unit. A line without one gets now, cut to that unit.
// The points of different retention policies are different.
func Decode(b *record.Batch, policy []byte, unit time.Duration, now time.Time) error {
	p := parser{b: b, rest: b.Body(), seed: xxh3.Hash(policy), unit: int64(unit), now: now.Truncate(unit).UnixMicro(), allUTF8: utf8.Valid(b.Body())}
	for {
		p.rest = bytes.TrimLeft(p.rest, " \t\r\n\x00")
		line := p.rest
		switch {
		case len(line) == 0:
			return nil
		case line[0] == '#':
			_, p.rest, _ = bytes.Cut(line, []byte("\n"))
			continue
		}
		if problem := p.point(); problem != "" {
			b.Reject("%s", problem)
			p.rest = line[lineLength(line):]
		}
		if err := cmp.Or(p.err, b.End(b.Within(bytes.TrimSuffix(line[:len(line)-len(p.rest)], []byte("\r"))))); err != nil {
			return err
		}
	}
}

type parser struct {
	b    *record.Batch
	rest []byte
	// seed is the hash of a series without tags.
	seed uint64
	// unit is in nanoseconds, now in microseconds.
	unit, now int64
	// name is the memory for a name that loses its escapes.
	name []byte
	// allUTF8 spares checking each text. err is set if the batch has no memory for one.
	allUTF8 bool
	err     error
}

// point reads a line up to its end, or says what is wrong with it.
func (p *parser) point() (problem string) {
	name, escaped := p.token(endsMeasurement)
	p.b.Begin(p.plain(name, escaped, `, ="`), layout)
	p.b.Open().Series = p.seed
	for p.skip(',') {
		tag := p.rest
		if problem := p.tag(); problem != "" {
			return problem
		}
		// Ids are stored, so this hash must never change. The order of tags does not matter to a sum.
		p.b.Open().Series += xxh3.Hash(tag[:len(tag)-len(p.rest)])
	}
	if !p.skip(' ') {
		return "missing fields"
	}
	p.skipBlanks()
	for more := true; more; more = p.skip(',') {
		if problem := p.field(); problem != "" {
			return problem
		}
	}
	if p.skip(' ') {
		p.skipBlanks()
	} else if !p.atLineEnd() {
		return "text follows the closing quote of a string"
	}
	return p.timestamp()
}

func (p *parser) tag() (problem string) {
	key, escaped := p.token(endsKey)
	if len(key) == 0 {
		return "missing tag key"
	}
	key = p.plain(key, escaped, ", =")
	if !p.skip('=') {
		return "missing tag value"
	}
	text, escaped := p.token(endsKey)
	switch {
	case p.skip('='):
		return "an = in the value of a tag needs a backslash"
	case len(text) == 0:
		return "missing tag value"
	}
	p.b.PutAs(record.Tag, key, record.String, p.text(text, escaped, ", ="))
	return ""
}

func (p *parser) field() (problem string) {
	key, escaped := p.token(endsKey)
	if len(key) == 0 || !p.skip('=') {
		return "invalid field format: expected key=value"
	}
	key = p.plain(key, escaped, `, ="`)
	if p.skip('"') {
		n := stringLength(p.rest)
		if n < 0 {
			return "unbalanced quotes"
		}
		text := p.rest[:n]
		p.b.PutAs(record.Field, key, record.String, p.text(text, bytes.IndexByte(text, '\\') >= 0, `"\`))
		p.rest = p.rest[n+1:]
		return ""
	}
	word := p.word()
	if kind, digits, ok := number(word); ok {
		p.b.PutAs(record.Field, key, kind, p.b.Within(digits))
		return ""
	}
	switch string(word) {
	case "t", "T", "true", "True", "TRUE":
		p.b.PutAs(record.Field, key, record.Boolean, p.b.Make(func(dst []byte) []byte { return append(dst, "true"...) }))
	case "f", "F", "false", "False", "FALSE":
		p.b.PutAs(record.Field, key, record.Boolean, p.b.Make(func(dst []byte) []byte { return append(dst, "false"...) }))
	default:
		p.b.Reject("column_name[%.80s], %.40q is not a number in range, a boolean or a string in double quotes", key, word)
		return "invalid field value"
	}
	return ""
}

func (p *parser) timestamp() (problem string) {
	if p.atLineEnd() {
		p.b.PutTime(p.now)
		p.b.Open().Untimed = true
		return ""
	}
	word := p.word()
	n, err := strconv.ParseInt(string(word), 10, 64)
	p.skipBlanks()
	switch {
	case err != nil || word[0] == '+':
		return "bad timestamp: it must be an integer of 64 bits"
	case !p.atLineEnd():
		return "text follows the timestamp"
	case n > (math.MaxInt64-1)/p.unit || n < (math.MinInt64+2)/p.unit:
		return "the time is outside the years 1677 to 2262: check the precision"
	}
	p.b.PutNanos(n * p.unit)
	return ""
}

// plain is a name without its escapes, valid until the next call.
func (p *parser) plain(name []byte, escaped bool, special string) []byte {
	if !escaped {
		return name
	}
	p.name = appendUnescaped(p.name[:0], name, special)
	return p.name
}

// text is a value without its escapes.
func (p *parser) text(text []byte, escaped bool, special string) record.Text {
	if !p.allUTF8 && !utf8.Valid(text) {
		return p.spelled(appendUnescaped(nil, text, special))
	}
	if !escaped {
		return p.b.Within(text)
	}
	return p.b.Make(func(dst []byte) []byte { return appendUnescaped(dst, text, special) })
}

// spelled has \xNN for each byte of a text that is not UTF-8. With U+FFFD, two series could become one.
func (p *parser) spelled(text []byte) record.Text {
	const digits = "0123456789ABCDEF"
	odd := len(text) - len(bytes.ToValidUTF8(text, nil))
	if p.err = cmp.Or(p.err, p.b.Reserve(len(`\xNN`)*odd)); p.err != nil {
		return record.Text{}
	}
	return p.b.Make(func(dst []byte) []byte {
		for len(text) > 0 {
			r, n := utf8.DecodeRune(text)
			if r == utf8.RuneError && n == 1 {
				dst = append(dst, '\\', 'x', digits[text[0]>>4], digits[text[0]&15])
			} else {
				dst = append(dst, text[:n]...)
			}
			text = text[n:]
		}
		return dst
	})
}

// appendUnescaped drops each backslash that stands before a special character.
func appendUnescaped(dst, text []byte, special string) []byte {
	for i := 0; i < len(text); i++ {
		if text[i] == '\\' && i+1 < len(text) && strings.IndexByte(special, text[i+1]) >= 0 {
			i++
		}
		dst = append(dst, text[i])
	}
	return dst
}
