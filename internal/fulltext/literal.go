package fulltext

import (
	"bytes"
	"regexp/syntax"
	"strings"
	"unicode/utf8"
)

// LIKE and REGEXP ask for literal texts, which have whole words within them, and parts of words at their ends.

// Like is what a text has if it matches a pattern whose escape is a backslash, nil if filters cannot tell.
func (f Field) Like(pattern string) *Condition {
	var conds []*Condition
	literal := []byte{' '} // the ends of a text end words, as blanks do
	for i := 0; i < len(pattern); i++ {
		c := pattern[i]
		switch {
		case c == '%' || c == '_':
			conds, literal = append(conds, f.hasLiteral(literal)), nil
			continue
		case c == '\\' && i+1 < len(pattern):
			i++
		}
		literal = append(literal, pattern[i])
	}
	return AllOf(append(conds, f.hasLiteral(append(literal, ' ')))...)
}

// Regexp is Like for a regular expression that is found anywhere in the text.
func (f Field) Regexp(pattern string) *Condition {
	re, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		return nil
	}
	return f.regexp(re)
}

func (f Field) regexp(re *syntax.Regexp) *Condition {
	var conds []*Condition
	switch op := re.Op; {
	case op == syntax.OpLiteral && re.Flags&syntax.FoldCase != 0: // k and s also match letters outside ASCII
		return f.hasParts(bytes.FieldsFunc([]byte(string(re.Rune)), func(r rune) bool { return strings.ContainsRune("kKsS", r) })...)
	case op == syntax.OpLiteral:
		return f.hasOneOf(textsOf(re))
	case op == syntax.OpCapture, op == syntax.OpPlus, op == syntax.OpRepeat && re.Min > 0:
		return f.regexp(re.Sub[0])
	case op == syntax.OpAlternate:
		for _, sub := range re.Sub {
			conds = append(conds, f.regexp(sub))
		}
		return AnyOf(conds...)
	case op != syntax.OpConcat:
		return nil
	}
	// A word may have its blanks in other parts than its letters, as in " (get|put) ".
	texts := []string{""}
	for _, sub := range re.Sub {
		if longer := product(texts, textsOf(sub)); longer != nil {
			texts = longer
			continue
		}
		conds, texts = append(conds, f.hasOneOf(texts), f.regexp(sub)), []string{""}
	}
	return AllOf(append(conds, f.hasOneOf(texts))...)
}

// maxTexts bounds the texts that a part of a pattern is spelled out into.
const maxTexts = 16

// textsOf are all that an expression matches, nil if they are too many.
func textsOf(re *syntax.Regexp) (texts []string) {
	switch op := re.Op; {
	case op == syntax.OpLiteral && re.Flags&syntax.FoldCase == 0:
		return []string{string(re.Rune)}
	case op == syntax.OpCapture, op == syntax.OpConcat, op == syntax.OpEmptyMatch:
		texts = []string{""}
		for _, sub := range re.Sub {
			texts = product(texts, textsOf(sub))
		}
	case op == syntax.OpAlternate:
		for _, sub := range re.Sub {
			more := textsOf(sub)
			texts = append(texts, more...)
			if more == nil || len(texts) > maxTexts {
				return nil
			}
		}
	}
	return texts
}

// product has each of some texts followed by each of others. It is nil if those are too many.
func product(texts, ends []string) (out []string) {
	for i := 0; i < len(texts) && len(texts)*len(ends) <= maxTexts; i++ {
		for _, end := range ends {
			out = append(out, texts[i]+end)
		}
	}
	return out
}

func (f Field) hasOneOf(texts []string) *Condition {
	conds := make([]*Condition, len(texts))
	for i, text := range texts {
		conds[i] = f.hasLiteral([]byte(text))
	}
	return AnyOf(conds...)
}

// hasLiteral is the condition that a text has some bytes.
func (f Field) hasLiteral(literal []byte) *Condition {
	a := f.Analyzer
	if a.Parser == None {
		return nil
	}
	var conds []*Condition
	// Where words end next to other characters than these depends on what surrounds the literal.
	for piece := range bytes.FieldsFuncSeq(literal, func(r rune) bool { return r >= utf8.RuneSelf || r == escape }) {
		// Most signs may be the last ones of an escape sequence that has begun before the literal.
		from := bytes.IndexFunc(piece, func(r rune) bool { return a.separates(r) && (!a.IgnoreEscapes || r < '0' && r != '(') })
		to := bytes.LastIndexFunc(piece, a.separates)
		if from < 0 || from == to {
			conds = append(conds, f.hasParts(piece))
			continue
		}
		if q, err := NewQuery(a, All, string(piece[from+1:to])); err == nil {
			conds = append(conds, q.Condition(f.Column))
		}
		conds = append(conds, f.hasParts(piece[:from], piece[to+1:]))
	}
	return AllOf(conds...)
}

// separates reports whether an ASCII character is never a part of a word.
func (a Analyzer) separates(r rune) bool {
	r = a.normalized(r)
	return classes[r] == 0 && (a.Parser == English || !strings.ContainsRune(joiningSigns, r))
}
