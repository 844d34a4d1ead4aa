package exec

import (
	"context"
	"net"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
)

// inserter runs INSERT and REPLACE. It keeps the plan and the buffers of one statement for the next,
// so that a small INSERT allocates almost nothing.
type inserter struct {
	*caller
	translator *translator
	reader     *reader
	loader     *loader
	txns       *transactions
	updates    *updater
	evaluator  *evaluator
	// addr is the client's address, which is stored with bad rows.
	addr net.Addr

	headers insert.Headers
	decoder insert.Decoder
	cached  insertPlan
	rows    spareBlock
	spare   *bepb.LoadItem
	riders  riders
	batch   splitBatch
	// deadline bounds the INSERTs that join groups.
	deadline sharedDeadline
}

// statement is one execution of an INSERT.
type statement struct {
	id   [16]byte
	text []byte
	// prepared and params are set for the binary protocol.
	prepared *preparedInsert
	params   *insert.Params
	// reused says that a prepared statement has a plan from an earlier execution.
	reused bool
	// assign is ON DUPLICATE KEY UPDATE.
	assign []syntax.Assignment
	// noGroup is the reason that commitMode gave.
	noGroup noGroup
	// computed says that VALUES has expressions.
	computed bool
	// kept has the numbers of the bad rows that have been stored.
	kept []int64
	// comment is the key of the token in the statement's comment, or 0. With inheritsToken, it is that of the statement before.
	comment       uint64
	inheritsToken bool
	// token is zero if the statement has none. checkToken sets beginBy, and in a transaction log.
	token   txn.Token
	beginBy int64
	log     *tokenLog

	// ctx bounds all tries to store the rows, and end releases ctx.
	ctx context.Context
	end context.CancelFunc
}

// run runs an INSERT of the text protocol, and returns the number of rows loaded.
func (in *inserter) run(ctx context.Context, id [16]byte, sql []byte, w *output) (int64, error) {
	st := &statement{id: id}
	h, err := in.parse(sql, st)
	st.token.Key = in.tokenKey(st.comment) // even a statement that fails uses up its token
	if err != nil {
		return 0, err
	}
	return in.load(ctx, h, st, w)
}

// runPrepared runs a prepared INSERT whose parameters are bound. Each prepared statement keeps a plan of its own.
func (in *inserter) runPrepared(ctx context.Context, p *preparedInsert, w *output) (int64, error) {
	st := &p.running
	*st = statement{id: in.newID(), text: p.SQL, prepared: p, params: &p.params, comment: p.token, token: txn.Token{Key: in.tokenKey(p.token)}}
	st.reused = p.ran && p.plan.target != nil
	in.cached, p.plan = p.plan, in.cached
	rows, err := in.load(ctx, p.Header, st, w)
	in.cached, p.plan = p.plan, in.cached
	p.ran = err == nil
	return rows, err
}

// parse reads a statement up to its values, and gives st the text and the token of the statement's comment.
func (in *inserter) parse(sql []byte, st *statement) (h *insert.Header, err error) {
	noBackslash := in.vars.NoBackslashEscapes()
	st.text, st.comment, err = insert.CutToken(sql, noBackslash)
	if err == nil {
		h, err = in.headers.Parse(st.text, noBackslash)
	}
	if err != nil || !h.Set {
		return h, err
	}
	st.text, err = insert.SetAsValues(st.text, h, noBackslash)
	if err != nil {
		return nil, err
	}
	return in.headers.Parse(st.text, noBackslash)
}

// withDeadline returns the context of a statement, which ends insert_timeout after the first call.
func (in *inserter) withDeadline(ctx context.Context, st *statement, mode meta.CommitMode) context.Context {
	if st.ctx == nil && mode == meta.OffMode {
		st.ctx, st.end = context.WithTimeout(ctx, in.vars.InsertTimeout())
	} else if st.ctx == nil {
		st.ctx = in.deadline.of(ctx, in.vars.InsertTimeout(), time.Now())
	}
	return st.ctx
}

// load plans a statement and stores its rows. It starts again if the table is altered or replaced meanwhile.
func (in *inserter) load(ctx context.Context, h *insert.Header, st *statement, w *output) (_ int64, err error) {
	defer func() {
		in.noteOutcome(st, err)
		if st.end != nil {
			st.end()
		}
	}()
	if err := in.completeToken(h, st); err != nil {
		return 0, err
	}
	for tries := 0; tries < planTries; {
		var rows int64
		rows, err = in.loadOnce(ctx, h, st, w)
		replaced := err != nil && in.wasReplaced(ctx, h, err)
		if !replaced && !doriserr.Is(err, doriserr.SchemaChanged) {
			return rows, err
		}
		// A try that met an ALTER does not count, since a migration may have many. insert_timeout bounds such tries.
		if !replaced {
			if now := in.loader.alteredTable(ctx, in.cached.table, err); now == nil {
				tries++
			}
		}
		// The refused load is in no group. It needs a new id, since the leader would refuse the old one again.
		in.cached = insertPlan{}
		st.id = in.newID()
	}
	return 0, err
}

// wasReplaced reports whether err refused an INSERT because another table has taken the name of its table. It reports false
// if the INSERT cannot be repeated: the refused try keeps a label, and a transaction keeps its tables.
func (in *inserter) wasReplaced(ctx context.Context, h *insert.Header, err error) bool {
	p, kind := &in.cached, doriserr.KindOf(err)
	if kind != doriserr.UnknownTable && kind != doriserr.SchemaChanged ||
		p.header != h || h.Label != "" || in.txns.open != nil || ctx.Err() != nil {
		return false
	}
	behind := in.user.TryCatchUp(ctx)
	_, now, unknown := in.srv.Catalog.BaseTable(p.db, h.Table)
	return behind == nil && unknown == nil && now.ID != p.table.ID
}

func (in *inserter) loadOnce(ctx context.Context, h *insert.Header, st *statement, w *output) (int64, error) {
	p, err := in.plan(ctx, h, st.token.Key != 0)
	if err == nil {
		err = in.txns.checkWritable()
	}
	if err == nil {
		err = in.checkOmitted(p)
	}
	if err != nil {
		return 0, err
	}
	in.srv.Admin.WarnOfEarlyExpiry(in.user, p.table)
	p.target.PassHeldBack(p.database)
	if h.Select {
		return in.insertSelect(ctx, p, st, w)
	}
	rows := in.rows.empty(p.table)
	res, from, err := in.decode(ctx, p, st, rows)
	if err == nil && res.Upsert > 0 {
		err = in.parseUpsert(p, st, res.Upsert)
	}
	if err == nil {
		err = in.prepareAlone(p, st)
	}
	if err == nil {
		err = in.checkPeriods(ctx, p, nil, nil, nil, nil)
	}
	if err != nil {
		return 0, err
	}
	return in.store(ctx, p, st, from, rows, res, w)
}

// store checks the rows of a statement. Then it applies them by key, adds them to the open transaction, or sends them to a backend.
func (in *inserter) store(ctx context.Context, p *insertPlan, st *statement, from rowSource, rows *block.Block, res insert.Result, w *output) (int64, error) {
	mode, why := in.commitMode(p.table, p.header, from)
	st.noGroup, st.computed = why, from == fromExpressions
	if err := in.checkFiltered(&res); err != nil {
		return 0, in.keepOnlyRow(ctx, p, st, mode, &res, err)
	}
	stored, err := in.checkToken(p, st, mode)
	if err != nil {
		return 0, err
	}
	if stored != nil {
		return int64(res.Loaded), in.answer(p, st, &res, stored, w)
	}
	if err := in.checkUniqueIndexes(p, st, rows); err != nil {
		return 0, err
	}
	on, looks := in.onDuplicate(p, st)
	res.FirstID, w.ok.InsertID, err = in.fillAutoIncrement(ctx, p.table, rows, looks && on == change.Refuse)
	if err != nil {
		return 0, err
	}
	if err := in.keepBadRows(ctx, p, st, mode, res.Bad); err != nil {
		return 0, err
	}
	if looks {
		return in.upsert(ctx, p, st, on, rows, &res, w)
	}
	if joined := !p.commitsAlone() && in.txns.join(); joined {
		if err := w.setFirstID(res.FirstID); err != nil {
			return 0, err
		}
		return int64(res.Loaded), in.txns.addRows(p, st, mode, rows, &res, w)
	}
	if res.Loaded == 0 && !p.header.Overwrite {
		return 0, w.OK(0, uint64(max(res.Filtered, len(in.user.Warnings))), "")
	}
	ctx = in.withDeadline(ctx, st, mode)
	if err := in.endGroups(ctx, p); err != nil {
		return 0, err
	}
	in.takeRiders(ctx, p, st, mode, rows, w.conn)
	reply, err := in.handOver(ctx, p, st, mode, rows, &res, w)
	if err == nil && p.header.Overwrite {
		err = in.srv.Admin.AwaitErasure(ctx, in.user, p.table)
	}
	if err != nil {
		return 0, err
	}
	return int64(res.Loaded), in.answer(p, st, &res, reply, w)
}
