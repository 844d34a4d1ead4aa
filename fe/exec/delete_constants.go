package exec

import (
	"context"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/query/plan"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// looser are the words that bind less tightly than a comparison's operand, and perRow the
// functions that have no one value.
var (
	looser = strings.Fields("AND OR XOR NOT IS IN LIKE REGEXP RLIKE BETWEEN")
	perRow = strings.Fields("RAND RANDOM UUID UUID_NUMERIC SLEEP")
)

// withLiterals is a condition in which each constant operand after a comparison or BETWEEN, such
// as curdate() or @v, is its value. What it cannot evaluate stays.
func (s *Session) withLiterals(ctx context.Context, cond string) []byte {
	src := []byte(cond)
	var tokens []token.Token
	l := token.Lexer{Src: src}
	for t := l.Next(); t.Kind != token.EOF; t = l.Next() {
		tokens = append(tokens, t)
	}
	text := func(i int) string { return strings.ToUpper(cond[tokens[i].Pos:tokens[i].End]) }
	compares := func(i int) bool { return strings.Trim(text(i), "=<>!") == "" }
	var out []byte
	done, between := 0, false
	for i := 0; i < len(tokens); i++ {
		if !compares(i) && text(i) != "BETWEEN" && (!between || text(i) != "AND") {
			continue
		}
		between = text(i) == "BETWEEN"
		end, constant := i+1, true
		for depth := 0; end < len(tokens); end++ {
			word := text(end)
			if depth == 0 && (word == ")" || compares(end) || strings.Trim(word, "&|") == "" || slices.Contains(looser, word)) {
				break
			}
			switch word {
			case "(":
				depth++
			case ")":
				depth--
			}
			constant = constant && !slices.Contains(perRow, word)
		}
		if end == i+1 || !constant {
			continue
		}
		from, to := tokens[i+1].Pos, tokens[end-1].End
		if literal := s.literalOf(ctx, cond[from:to]); literal != nil {
			out, done = append(append(append(append(out, src[done:from]...), ' '), literal...), ' '), to
		}
		i = end - 1
	}
	return append(out, src[done:]...)
}

// literalOf spells the value of an expression without columns or tables; nil if it is none, or NULL.
func (s *Session) literalOf(ctx context.Context, expr string) []byte {
	tr, err := s.translate(ctx, []byte("SELECT ("+expr+")"), s.env())
	if err != nil || !tr.NoTable {
		return nil
	}
	var v oneValue
	if tr.Constant != nil {
		err = v.block(tr.Constant)
	} else {
		err = s.srv.read(ctx, &reading{Query: plan.Query{ID: queryID(s.newID()), Statement: tr}}, &v)
	}
	if err != nil {
		return nil
	}
	return v.literal
}

// oneValue takes the result of a SELECT of one expression.
type oneValue struct{ literal []byte }

func (*oneValue) columns(*bepb.QueryChunk) error { return nil }

func (*oneValue) end() error { return nil }

func (v *oneValue) block(b *block.Block) error {
	if b.Rows() != 1 || b.Col(0).IsNull(0) {
		return nil
	}
	t := b.Col(0).Type()
	v.literal = value.AppendText(nil, t, b.Col(0).Raw(0))
	if t.IsVar() || t.Kind == value.Date || t.Kind == value.DateTime || t.Kind == value.Time {
		v.literal = token.AppendString(nil, v.literal, false)
	}
	return nil
}
