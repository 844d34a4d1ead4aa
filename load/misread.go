package load

import (
	"bytes"
	"math"
	"slices"

	"dorisgo/block"
	"dorisgo/value"
)

// misreading is what a probe has found in a row.
type misreading struct {
	how  Misread
	text []byte
}

// result is a place in what a program has computed.
type result struct{ row, output int }

// probe finds what a program has misread in the staged rows, the worst for each result. It runs
// the Prober only over rows that give cause, which a clean load seldom has.
func (r *Rows) probe(s *step, in, out *block.Block) (found map[result]misreading, err error) {
	prog := s.prog
	var suspects []int32
	for i := 0; prog.Prober != nil && i < len(r.stage.rows); i++ {
		if r.stage.rows[i].reason == "" && slices.ContainsFunc(prog.Probes, func(p Probe) bool { return p.suspects(in, out.Col(p.Output), i) }) {
			suspects = append(suspects, int32(i))
		}
	}
	var probed *block.Block
	if suspects != nil {
		if probed, err = r.o.Evaluate(prog.Prober, in.Gather(suspects)); err != nil {
			return nil, err
		}
	}
	for _, p := range slices.Backward(prog.Probes) {
		take := func(from *block.Block, i, row int) {
			if c := from.Col(p.Result); !c.IsNull(i) {
				if found == nil {
					found = map[result]misreading{}
				}
				found[result{row, p.Output}] = misreading{p.Finds, c.Raw(i)}
			}
		}
		if p.Hidden {
			for row := range out.Rows() {
				take(out, row, row)
			}
			continue
		}
		for i, row := range suspects {
			take(probed, i, int(row))
		}
	}
	return found, nil
}

// suspects reports whether the Prober may find something for the probe in a row.
func (p *Probe) suspects(in *block.Block, out *block.Column, row int) bool {
	if p.Hidden || p.Finds == Unreadable && !p.showsLoss(out, row) {
		return false
	}
	return slices.ContainsFunc(p.Inputs, func(i int) bool {
		switch c := in.Col(i); {
		case c.IsNull(row):
			return false
		case !c.Type().IsVar():
			return p.Finds == Unreadable
		default:
			return p.Finds.possibleIn(c.Raw(row))
		}
	})
}

// showsLoss reports whether a result is or has a NULL, or is a float that may have overflowed.
func (p *Probe) showsLoss(out *block.Column, row int) bool {
	switch {
	case out.IsNull(row):
		return true
	case out.Kind() == value.Float, out.Kind() == value.Double:
		return math.IsNaN(out.Float64(row)) || math.IsInf(out.Float64(row), 0)
	}
	return p.Nested && bytes.Contains(out.Raw(row), []byte("null"))
}

// possibleIn is a quick look at a text that may hold several values.
func (m Misread) possibleIn(text []byte) bool {
	switch m {
	case Fraction:
		return bytes.IndexByte(text, '.') >= 0
	case ShortYear:
		for i := 2; i < len(text); i++ {
			if (text[i] == '/' || text[i] == '-') && isDigit(text[i-1]) && isDigit(text[i-2]) &&
				(i == 2 || !isDigit(text[i-3]) && text[i-3] != '/' && text[i-3] != '-' && text[i-3] != ':') {
				return true
			}
		}
		return false
	}
	return !saysNull(text)
}

func isDigit(c byte) bool { return c-'0' <= 9 }

// flaw is the kind of flaw that a misread value is in a row that is loaded. It is not for a Fraction.
func (m Misread) flaw() flawKind {
	return [...]flawKind{Unreadable: hiddenByExpression, ShortYear: shortYear}[m]
}
