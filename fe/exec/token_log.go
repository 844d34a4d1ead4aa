package exec

import (
	"cmp"
	"context"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// tokenLog has the tokens of a transaction (docs/internals/protocol/groups.md#tokens-in-transactions). Its lists
// only grow, so a copy keeps a savepoint's state.
type tokenLog struct {
	// table is the one that the tokens belong to, or nil if there are none.
	table  *meta.Table
	tokens []loggedToken
	writes []loggedWrite
	// failed says that the last INSERT has failed. resent counts the last writes that a retry is yet to send again.
	failed bool
	resent int
}

type loggedToken struct {
	// name is the same for all statements of a batch, and key is that of the first one, writes[first].
	name, key uint64
	first     int
	// stored says that an earlier transaction has the token, so that its statements are not run.
	stored bool
}

// loggedWrite is an INSERT: the place of its token in the log, and its checksum.
type loggedWrite struct {
	of  int
	sum uint32
}

// maxTokens bounds the tokens of a commit, which every frontend records in one step.
const maxTokens = 8192

var errMixedTokens = doriserr.New(doriserr.Unsupported, "a transaction with a group_commit_token must begin with the INSERT that has it, "+
	"and can have no UPDATE or DELETE: to retry other transactions safely, use BEGIN WITH LABEL")

// logWrite is checkToken in a transaction. It sets st.log, which becomes the transaction's log if the statement succeeds.
func (tx *transactions) logWrite(table *meta.Table, st *statement) (*bepb.LoadReply, error) {
	t, log := tx.open, new(tx.open.log)
	if log.table == nil && !t.Empty() {
		return nil, errMixedTokens
	}
	st.log, log.table = log, cmp.Or(log.table, table)
	name := cmp.Or(st.comment, txn.TokenKey(tx.vars.Text("group_commit_token"), 1))
	w := loggedWrite{slices.IndexFunc(log.tokens, func(k loggedToken) bool { return k.name == name }), st.token.Sum + uint32(table.ID-log.table.ID)}
	repeat := &bepb.LoadReply{Label: t.label(), State: int32(txn.Prepare), Duplicate: true}
	var stored bool
	tx.srv.Catalog.View(func(state *meta.State) {
		stored, st.beginBy = state.TokenHeldBy(log.table.ID, st.token.Key) != nil, state.Clock()+txn.TokenDelayMs
	})
	if w.of < 0 {
		if len(log.tokens) == maxTokens {
			return nil, doriserr.New(doriserr.ExceededLimit, "a transaction can have %d different tokens: commit earlier, or give its statements the same token", maxTokens)
		}
		w.of, log.resent = len(log.tokens), 0
		log.tokens = append(log.tokens, loggedToken{name, st.token.Key, len(log.writes), stored})
	} else if k := log.tokens[w.of]; st.comment == 0 && st.token.Key == k.key {
		log.resent = len(log.writes) - k.first // a retry without a ROLLBACK, which has set its token again
	} else if log.failed && st.comment != 0 && !st.inheritsToken && w == log.writes[k.first] {
		return nil, doriserr.New(doriserr.TokenUsed, "Duplicate group_commit_token: after a failure, a statement that equals the first of its batch may be a retry or a new row. "+
			"Roll back, and send the batch again")
	}
	if log.resent > 0 {
		if w != log.writes[len(log.writes)-log.resent] {
			return nil, doriserr.New(doriserr.TokenUsed, "Duplicate group_commit_token: the open transaction has it with other rows. Roll back, and send the batch again")
		}
		log.resent--
		return repeat, nil
	}
	log.writes = append(log.writes, w)
	if err := t.Take(16); err != nil || !log.tokens[w.of].stored { // w takes 16 bytes
		return nil, err
	}
	return repeat, nil
}

// logOf returns the log of a statement that commits by itself.
func logOf(table *meta.Table, t txn.Token) *tokenLog {
	if t.Key == 0 {
		return &tokenLog{}
	}
	return &tokenLog{table: table, tokens: []loggedToken{{key: t.Key}}, writes: []loggedWrite{{sum: t.Sum}}}
}

// claim returns the tokens that a commit has to take, or else the answer to a commit whose tokens are all stored.
func (cl *caller) claim(ctx context.Context, log *tokenLog) (c change.Claim, repeat *bepb.LoadReply, err error) {
	if log.table == nil {
		return c, nil, nil
	}
	now, _ := cl.srv.Catalog.TableByID(log.table.ID)
	c.Table = cmp.Or(now, log.table)
	sums := make([]uint32, len(log.tokens))
	for _, w := range log.writes {
		sums[w.of] = sums[w.of]*0x9e3779b1 + w.sum // a single statement keeps its own checksum
	}
	outdated := false
	for i, k := range log.tokens {
		token, committed := txn.Token{Key: k.key, Sum: sums[i]}, false
		var stored *txn.Holder
		look := func(state *meta.State) {
			stored, c.BeginBy, err = state.CheckToken(c.Table.ID, token)
			committed = state.TokenHeldBy(c.Table.ID, k.key) != nil
		}
		cl.srv.Catalog.View(look)
		if err == nil && committed && stored == nil { // its rows are not visible yet
			if err := cl.awaitAcknowledged(ctx, c.Table); err != nil {
				return c, nil, err
			}
			cl.srv.Catalog.View(look)
		}
		if err != nil {
			return c, nil, err
		}
		outdated = outdated || k.stored != (stored != nil)
		if stored == nil {
			c.Tokens = append(c.Tokens, token)
		} else {
			repeat = repeatOf(stored, meta.OffMode)
		}
	}
	if c.Tokens == nil {
		return c, repeat, nil
	}
	if outdated {
		return c, nil, change.Lost("one of its tokens was stored or has expired while it was open")
	}
	return c, nil, nil
}

// commitChange commits a request under a lease, together with the tokens of log.
func (cl *caller) commitChange(ctx context.Context, r change.Request, log *tokenLog) (n change.Counts, reply *bepb.LoadReply, err error) {
	r.Claim, reply, err = cl.claim(ctx, log)
	if reply != nil || err != nil {
		return n, reply, err
	}
	n, reply, err = cl.srv.changes.Commit(ctx, r)
	// Another attempt may have come first, and taken the tokens or the rows' keys.
	if err != nil && log.table != nil && ctx.Err() == nil && !doriserr.Is(err, doriserr.Unknown) && cl.user.TryCatchUp(ctx) == nil {
		if _, repeat, refusal := cl.claim(ctx, log); repeat != nil || doriserr.Is(refusal, doriserr.TokenUsed) {
			return change.Counts{}, repeat, refusal
		}
	}
	return n, reply, err
}
