package exec

import (
	"strconv"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
	"dorisgo/sql/insert"
)

// tokenKey returns the key of the token in a statement's comment, or else the key of the session's next token.
func (in *inserter) tokenKey(comment uint64) uint64 {
	if comment != 0 {
		return comment
	}
	return in.vars.NextToken()
}

// splitBatch numbers consecutive INSERTs that commit by themselves and have the same comment, which a driver
// copies into each statement when it splits a batch. A statement that equals the first one starts a repeat.
type splitBatch struct {
	comment   uint64
	db, table string
	first     uint32
	// count is the number of the last statement. whole is how many the batch had when it was repeated without a failure.
	count, whole int64
	failed       bool
}

// number gives st the token for its place in the batch.
func (b *splitBatch) number(h *insert.Header, st *statement) error {
	isFirst := st.token.Sum == b.first
	switch {
	case st.comment == 0 || st.comment != b.comment || h.DB != b.db || h.Table != b.table || b.failed && (isFirst || b.count == 1):
		*b = splitBatch{comment: st.comment, db: h.DB, table: h.Table, first: st.token.Sum, count: 1}
	case isFirst:
		b.count, b.whole = 1, max(b.count, b.whole)
	case b.failed:
		return doriserr.New(doriserr.TokenUsed, "Duplicate group_commit_token: an earlier statement with it has failed. Send the batch again from its first statement")
	case b.count == b.whole:
		return doriserr.New(doriserr.TokenUsed, "Duplicate group_commit_token: a statement that equals the first of its batch was taken for a repeat and not stored, "+
			"but the batch goes on. If a batch may have equal rows, send it with autocommit off, or after SET group_commit_token")
	default:
		b.count++
		st.token.Key = txn.TokenKey("\x00"+strconv.FormatUint(b.comment, 16), b.count)
	}
	return nil
}

// completeToken gives a statement its checksum, and its place in a transaction or in a split batch.
func (in *inserter) completeToken(h *insert.Header, st *statement) error {
	if t := in.txns.open; t != nil && st.token.Key == 0 && t.log.table != nil {
		st.comment = t.log.tokens[t.log.writes[len(t.log.writes)-1].of].name
		st.token.Key, st.inheritsToken = st.comment, true
	}
	if st.token.Key != 0 {
		st.token.Sum = insert.Sum(st.text, h, st.params, in.vars.NoBackslashEscapes())
	}
	if in.txns.inTransaction() {
		in.batch = splitBatch{}
		return nil
	}
	return in.batch.number(h, st)
}

// noteOutcome records how a statement has ended, since the next one may begin a retry.
func (in *inserter) noteOutcome(st *statement, err error) {
	in.batch.failed = err != nil
	if t := in.txns.open; t != nil {
		if err == nil && st.log != nil {
			t.log = *st.log
		}
		t.log.failed = err != nil
	}
}

// checkToken looks up a statement's token. It returns the answer to a repeat that need not run, and otherwise nil.
func (in *inserter) checkToken(p *insertPlan, st *statement, mode meta.CommitMode) (*bepb.LoadReply, error) {
	if st.token.Key == 0 {
		return nil, nil
	}
	if joined := in.txns.join(); joined {
		return in.txns.logWrite(p.table, st)
	}
	var stored *txn.Holder
	var err error
	in.srv.Catalog.View(func(state *meta.State) { stored, st.beginBy, err = state.CheckToken(p.table.ID, st.token) })
	if stored == nil {
		return nil, err
	}
	return repeatOf(stored, mode), nil
}

func repeatOf(stored *txn.Holder, mode meta.CommitMode) *bepb.LoadReply {
	return &bepb.LoadReply{Label: stored.Label, TxnId: stored.TxnID, State: int32(txn.Visible), Group: mode != meta.OffMode, Duplicate: true}
}

// refuseToken refuses an UPDATE or DELETE with a token, since a repeated batch would run the statement again.
func (s *Session) refuseToken(sql []byte) error {
	if t := s.txns.open; t != nil && t.log.table != nil {
		return errMixedTokens
	}
	if s.vars.Text("group_commit_token") != "" || s.hasTokenComment(sql) {
		return noToken("UPDATE and DELETE")
	}
	return nil
}

func (s *Session) hasTokenComment(sql []byte) bool {
	_, key, err := insert.CutToken(sql, s.vars.NoBackslashEscapes())
	return key != 0 || err != nil
}

// giveToken gives a LOAD DATA the session's next token. Call it before anything else can fail, or later
// statements would get other token numbers when their batch is repeated.
func (s *Session) giveToken(st *ddl.LoadData, sql []byte) error {
	if s.hasTokenComment(sql) {
		return doriserr.New(doriserr.Unsupported, "LOAD DATA takes no token from a comment: run SET group_commit_token = 'text' before it")
	}
	if token := s.vars.Text("group_commit_token"); token != "" {
		st.Settings["group_commit_token"] = token
		st.Settings["group_commit_token_number"] = strconv.FormatInt(s.vars.Int("group_commit_token_number"), 10)
		s.vars.NextToken()
	}
	return nil
}

func noToken(what string) error {
	return doriserr.New(doriserr.Unsupported, "group_commit_token is not supported for %s: run it without the comment, or after SET group_commit_token = ''", what)
}

// putToken gives a load a token, or none if t is zero.
func putToken(item *bepb.LoadItem, t txn.Token, beginBy int64) {
	item.Token, item.BeginBy = item.Token[:0], beginBy
	if t.Key != 0 {
		id := t.RequestID()
		item.Token = append(item.Token, id[:]...)
	}
}
