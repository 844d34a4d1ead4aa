package sniff

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strings"
)

// spelling is a way to write values that leaves a choice.
type spelling struct {
	// choices are the values of flag, and words say each in a report.
	choices, words []string
	flag           string
	// read spells a text as SQL does, if it is a value under a choice.
	read func(text, choice string) (string, bool)
}

const maxChoices = 3

func (s *spelling) reads(text string) bool {
	return slices.ContainsFunc(s.choices, func(choice string) bool {
		_, ok := s.read(text, choice)
		return ok
	})
}

// witness is a value of the file; the zero value is none.
type witness struct {
	line int
	text string
}

func (w witness) String() string { return fmt.Sprintf("%q on line %d", w.text, w.line) }

func (w *witness) note(line int, text string) {
	if w.line == 0 {
		*w = witness{line, strings.Clone(text)}
	}
}

// ballot is what the values of a field say about a spelling.
type ballot struct {
	// values counts those that some choice reads, and refuted those that each cannot; against
	// is the first of them.
	values  int
	refuted [maxChoices]int
	against [maxChoices]witness
	// differ is the first value that two choices read differently, by their indexes.
	differ [maxChoices][maxChoices]witness
	// ambiguous counts all such values.
	ambiguous int
	// changed says that under a choice some value is not spelled as in SQL.
	changed [maxChoices]bool
}

// cast adds a value, and returns what each choice makes of it; "" for nothing.
func (b *ballot) cast(s *spelling, line int, text string) (readings [maxChoices]string, ok bool) {
	for i, choice := range s.choices {
		if out, read := s.read(text, choice); read {
			readings[i], ok = out, true
		}
	}
	if !ok {
		return readings, false
	}
	b.values++
	differs := false
	for i, out := range readings[:len(s.choices)] {
		if out == "" {
			b.refuted[i]++
			b.against[i].note(line, text)
			continue
		}
		b.changed[i] = b.changed[i] || out != strings.TrimPrefix(strings.TrimSpace(text), "+")
		for k, other := range readings[:i] {
			if other != "" && other != out {
				b.differ[k][i].note(line, text)
				differs = true
			}
		}
	}
	if differs {
		b.ambiguous++
	}
	return readings, true
}

// possible has a bit for each choice that reads all values.
func (b *ballot) possible(s *spelling) (set uint) {
	for i := range s.choices {
		if b.refuted[i] == 0 {
			set |= 1 << i
		}
	}
	return set
}

// doubt is a value that two of a set of choices read differently.
func (b *ballot) doubt(set uint) (w witness, first, second int) {
	for i := range maxChoices {
		for k := range i {
			if set>>i&(set>>k)&1 != 0 && b.differ[k][i].line != 0 {
				return b.differ[k][i], k, i
			}
		}
	}
	return witness{}, 0, 0
}

// resolve decides how each field is spelled.
func (p *plan) resolve(o *Options) error {
	for _, x := range p.fields {
		for i, w := range x.odd {
			if w.line != 0 && x.column != "" && !p.described {
				p.warn("column %s has %s, which are kept: %s", x.column, oddities[i].what, w)
			}
		}
		if w := x.serial; x.kind == moment && w.line != 0 && x.serials == x.values {
			err := fmt.Errorf("column %s has numbers such as %s, which look like a spreadsheet's serial numbers of days: give the cells a date format and save the file again", x.column, w)
			if !p.described {
				return err
			}
			p.warn("%s", err)
		}
	}
	return errors.Join(p.choose(numbers, o.Decimal), p.choose(dates, o.DateOrder))
}

// choose resolves one spelling: by the flag, by a field's own values, or by those of all.
func (p *plan) choose(s *spelling, given string) error {
	fields := slices.DeleteFunc(slices.Clone(p.fields), func(x *field) bool { return x.ballot(s) == nil })
	all := uint(1)<<len(s.choices) - 1
	common := all
	for _, x := range fields {
		if set := x.ballot(s).possible(s); set != 0 {
			common &= set
		}
	}
	for _, x := range fields {
		b := x.ballot(s)
		set := b.possible(s)
		if w, _, _ := b.doubt(set); w.line != 0 && set&common != 0 {
			set &= common
		}
		switch {
		case given != "":
			set = 1 << slices.Index(s.choices, given)
		case set == 0:
			err := fmt.Errorf("column %s mixes spellings, as in %s and %s: mend the file, or say with %s which to read", x.column, b.against[0], b.against[1], s.flag)
			if !p.described {
				return err
			}
			p.warn("%s", err)
			continue
		case s == numbers:
			set = p.decimalMarks(x, fields, set)
		case p.described && set&(1<<2) != 0 && b.ambiguous > 0:
			continue // years of two digits, which come first for the server
		}
		if w, i, k := b.doubt(set); w.line != 0 {
			one, _ := s.read(w.text, s.choices[i])
			other, _ := s.read(w.text, s.choices[k])
			return fmt.Errorf("column %s is ambiguous: %s is %s with %s %s, and %s with %s %s. Give one of these", x.column, w, one, s.flag, s.choices[i], other, s.flag, s.choices[k])
		}
		if i := bits.TrailingZeros(set); b.changed[i] || given != "" && given != "." {
			x.respell, x.choice = s, s.choices[i]
			if w := x.shortYear[i]; s == dates && w.line != 0 {
				window := "1970 to 2069"
				if x.past = arePast(x.decades[i]); x.past {
					window = "1930 to 2029"
				}
				p.warn("column %s has years of two digits, which are read as %s: %s is in %s", x.column, window, w, x.spelled(w.text)[:4])
			}
			if words := s.words[i]; bits.OnesCount(set) == 1 && !slices.Contains(p.found, words) {
				p.found = append(p.found, words)
			}
		}
	}
	return nil
}

// decimalMarks weighs the marks that a field's values allow against the standard, by which
// 1.234 is little more than one: it needs no proof, and a stray comma does not overturn it. Nor do other
// fields if all values are of that form, as coordinates beside prices may be.
func (p *plan) decimalMarks(x *field, fields []*field, set uint) uint {
	const point, comma = 1, 2
	if x.pointed == 0 {
		return set
	}
	proofs := 0
	for _, other := range fields {
		proofs += other.number.refuted[0]
	}
	switch {
	case set == comma && (proofs*10 < x.pointed || x.pointed == x.number.values && x.kind != integer):
		return point | comma
	case set == point|comma && proofs == 0 && x.pointed == x.number.ambiguous && (p.described || !p.commaLand && x.kind != integer):
		return point
	}
	return set
}
