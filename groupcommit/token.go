package groupcommit

import (
	"errors"
	"slices"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta/txn"
	"dorisgo/value"
)

// maxTokens seals a group: every frontend applies its commit in one step, in which
// nothing else is decided.
const maxTokens = 8192

// TokensTaken is how a Sink's Commit refuses tokens that other transactions have. The
// transaction stays open, and can be committed without those loads.
type TokensTaken struct {
	Holders []txn.Holder
	// Removals may have taken rows of derived tokens out of the table.
	Removals []*txn.Removal
}

// Error implements error.
func (e *TokensTaken) Error() string { return txn.ErrTokensTaken.Error() }

// Unwrap makes it a decision.
func (e *TokensTaken) Unwrap() error { return txn.ErrTokensTaken }

// Admits refuses a load with a token that had to be in a transaction by the FSM time
// beginBy, unless that is 0: its token may be stored and forgotten by now.
func (t *Txn) Admits(beginBy int64) error {
	if beginBy == 0 || t.BeginFSM <= beginBy {
		return nil
	}
	return doriserr.New(doriserr.ExceededLimit, "the load was held up for more than %d s and was not stored: send it again, with the same token if it has one", txn.TokenDelayMs/1000)
}

// tokens are the loads with a token among a group's rows.
type tokens struct {
	// loads are in the order of their rows.
	loads []tokenLoad
	// omitted has the repeats that were left out, without Tokens.
	omitted txn.Claim
	// given says that a client gave one of the tokens.
	given bool
}

type tokenLoad struct {
	token       txn.Token
	first, rows int
}

// add notes a load, unless it has no token.
func (k *tokens) add(t txn.Token, first, rows int) {
	if t != (txn.Token{}) {
		k.loads, k.given = append(k.loads, tokenLoad{t, first, rows}), k.given || !t.Derived
	}
}

func (k *tokens) addParts(parts []Part, first int) {
	for _, p := range parts {
		k.add(p.Token, first, p.Rows)
		first += p.Rows
	}
}

// without returns the tokens and the numbers of the rows, of total, that remain when some loads are cut out. cut may
// spare some rows of such a load, which then keeps its token.
func (k *tokens) without(total int, cut func(tokenLoad) (_ bool, spared []int32)) (next tokens, keep []int32) {
	from := 0 // the rows before it are in keep, or cut out
	keepUpTo := func(end int) {
		for ; from < end; from++ {
			keep = append(keep, int32(from))
		}
	}
	for _, l := range k.loads {
		keepUpTo(l.first)
		isCut, spared := cut(l)
		if !isCut {
			next.add(l.token, len(keep), l.rows)
			continue
		}
		from += l.rows
		if len(spared) > 0 {
			next.add(l.token, len(keep), len(spared))
			keep = append(keep, spared...)
		}
	}
	keepUpTo(total)
	return next, keep
}

// mergeRepeats keeps only one of a group's tries of each derived token: the first of those that have the most rows. It returns what is left of blk.
func (g *group) mergeRepeats(k *tokens, blk *block.Block) *block.Block {
	if len(k.loads) < 2 {
		return blk
	}
	best := make(map[txn.Token]tokenLoad, len(k.loads))
	for _, l := range k.loads {
		if other, known := best[l.token.Request()]; !known || l.token.Sum < other.token.Sum {
			best[l.token.Request()] = l
		}
	}
	isRepeat := func(l tokenLoad) bool { return l.token.Derived && l != best[l.token.Request()] }
	if !slices.ContainsFunc(k.loads, isRepeat) {
		return blk
	}
	next, keep := k.without(blk.Rows(), func(l tokenLoad) (bool, []int32) { return isRepeat(l), nil })
	g.t.m.counters.LeftOut.Add(int64(len(k.loads) - len(next.loads)))
	*k = next
	return blk.Gather(keep)
}

// claim is what the commit says, nil if no load had a token.
func (k *tokens) claim() *txn.Claim {
	if len(k.loads) == 0 && k.omitted.Repeats == 0 {
		return nil
	}
	c := k.omitted
	for _, l := range k.loads {
		c.Add(l.token)
	}
	return &c
}

// leaveOut takes the loads that err names, if it is a TokensTaken, out of k and out of the
// total rows in blk, and returns the others. It spares the rows that the table has lost since. blk has the columns have.
// ok is false, and nothing has changed, if there are no such loads, or if blk is nil and some rows may remain.
func (g *group) leaveOut(err error, k *tokens, blk *block.Block, have []value.Column, total int) (rest *block.Block, rows int, ok bool) {
	taken, ok := errors.AsType[*TokensTaken](err)
	if !ok {
		return nil, 0, false
	}
	holders := make(map[uint64]*txn.Holder, len(taken.Holders))
	for i := range taken.Holders {
		holders[taken.Holders[i].Key] = &taken.Holders[i]
	}
	omitted := k.omitted
	omitted.Holders = slices.Clip(omitted.Holders)
	next, keep := k.without(total, func(l tokenLoad) (bool, []int32) {
		h := holders[l.token.Key]
		if h == nil {
			return false, nil
		}
		lost := g.lostRows(l, h, taken.Removals, blk, have)
		if len(lost) > 0 {
			omitted.Restore(h, taken.Removals)
		} else {
			omitted.LeaveOut(h)
		}
		return true, lost
	})
	next.omitted = omitted
	if len(keep) == total && len(omitted.Holders) == len(k.omitted.Holders) || blk == nil && len(keep) > 0 {
		return nil, 0, false
	}
	g.t.m.counters.LeftOut.Add(int64(len(k.loads) - len(next.loads)))
	*k = next
	for key, h := range holders {
		if g.left == nil {
			g.left = map[uint64]*txn.Holder{}
		}
		g.left[key] = h
	}
	if blk != nil {
		rest = blk.Gather(keep)
	}
	return rest, len(keep), true
}
