package exec

import (
	"cmp"
	"context"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
)

// computedAtOnce is the number of expressions in one SELECT. Planning a wider one takes
// longer for each of them.
const computedAtOnce = 250

// compute evaluates expressions of VALUES as a SELECT would.
func (s *Session) compute(ctx context.Context, exprs []insert.Deferred, now time.Time) (values []*block.Column, err error) {
	env, taken := s.env(), 0
	env.Now = now.In(s.vars.Location())
	defer func() { s.info.Budget.Give(taken) }()
	for len(values) < len(exprs) {
		text, some, err := s.parseValues(exprs[len(values):])
		if err != nil {
			return nil, err
		}
		env.Instants = make([]bool, len(some))
		for i := range some {
			env.Instants[i] = exprs[len(values)+i].Instant
		}
		tr, err := s.translateTree(ctx, text, selectOf(some...), env)
		if err != nil {
			return nil, err
		}
		out := &rowBuffer{maxRows: 1, maxBytes: change.MaxBytes - taken, budget: s.info.Budget}
		if tr.Constant != nil {
			out.rows = block.New(tr.Constant.Types())
			err = out.block(tr.Constant)
		} else {
			err = s.readForWrite(ctx, s.newID(), tr, out.sink())
		}
		if taken += out.taken; err != nil {
			return nil, err
		}
		if out.rows.Rows() != 1 {
			return nil, doriserr.New(doriserr.Parse, "an expression in VALUES is not a single value")
		}
		for i := range some {
			values = append(values, out.rows.Col(i))
		}
	}
	return values, nil
}

// parseValues parses the first expressions, as many as one SELECT takes, and returns them with
// their text.
func (s *Session) parseValues(exprs []insert.Deferred) (text []byte, some []syntax.Expr, _ error) {
	for i := 0; i < min(len(exprs), computedAtOnce) && len(text) < syntax.MaxTokens; i++ {
		e, err := syntax.ParseExpr(string(exprs[i].SQL), s.vars.NoBackslashEscapes())
		if err := cmp.Or(s.checkModes(exprs[i].SQL, nil), err); err != nil {
			return nil, nil, err
		}
		text, some = append(text, exprs[i].SQL...), append(some, e)
	}
	return text, some, nil
}
