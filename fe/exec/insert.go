package exec

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
)

// planTries is how often a statement is planned again because the table's
// schema changed on the way.
const planTries = 3

// cachedTarget keeps what was derived from the last statement's header.
type cachedTarget struct {
	header *insert.Header
	// at is the index of the catalog that table and the user's privilege were looked
	// up in, for user; in another one they are looked up again.
	at     uint64
	user   string
	db     string
	table  *meta.Table
	dbObj  *meta.Database
	target *insert.Target
	// partial is enable_unique_key_partial_update as it was for target.
	partial bool
}

// insert runs an INSERT of the text protocol. It returns the rows loaded.
func (s *Session) insert(ctx context.Context, id [16]byte, sql []byte, w *output) (int64, error) {
	st := &statement{id: id}
	h, err := s.parseInsert(sql, st)
	if st.token.Key = s.tokenKey(st.token.Key); err != nil {
		return 0, err
	}
	return s.load(ctx, h, st, w)
}

// parseInsert reads a statement up to its values, and gives st its text and the token of its comment.
func (s *Session) parseInsert(sql []byte, st *statement) (h *insert.Header, err error) {
	noBackslash := s.vars.NoBackslashEscapes()
	if st.text, st.token.Key, err = insert.CutToken(sql, noBackslash); err != nil {
		return nil, err
	}
	if h, err = s.headers.Parse(st.text, noBackslash); err != nil || !h.Set {
		return h, err
	}
	if st.text, err = insert.SetAsValues(st.text, h, noBackslash); err != nil {
		return nil, err
	}
	return s.headers.Parse(st.text, noBackslash)
}

// statement is one execution of an INSERT.
type statement struct {
	id   [16]byte
	text []byte
	// prepared and params are set for the binary protocol.
	prepared *preparedInsert
	params   *insert.Params
	// reused says that a prepared statement's plan was there already.
	reused bool
	// assign is ON DUPLICATE KEY UPDATE.
	assign []syntax.Assignment
	// kept are the numbers of the bad rows that have been stored.
	kept []int64
	// token is zero without one. checkToken sets its Sum, and beginBy.
	token   txn.Token
	beginBy int64

	// ctx bounds all tries to hand the rows over; end gives it back.
	ctx context.Context
	end context.CancelFunc
}

// insertContext is the context that ends with insert_timeout.
func (s *Session) insertContext(ctx context.Context, st *statement, mode meta.CommitMode) context.Context {
	if st.ctx == nil {
		if mode == meta.OffMode {
			st.ctx, st.end = context.WithTimeout(ctx, s.vars.InsertTimeout())
		} else {
			st.ctx = s.insertDeadline.of(ctx, s.vars.InsertTimeout(), time.Now())
		}
	}
	return st.ctx
}

// load decodes a statement's rows and hands them over, again if the table
// changed meanwhile.
func (s *Session) load(ctx context.Context, h *insert.Header, st *statement, w *output) (int64, error) {
	defer func() {
		if st.end != nil {
			st.end()
		}
	}()
	var err error
	for tries := 0; tries < planTries; {
		var rows int64
		rows, err = s.loadOnce(ctx, h, st, w)
		replaced := err != nil && s.replaced(ctx, h, err)
		if !replaced && !doriserr.Is(err, doriserr.SchemaChanged) {
			return rows, err
		}
		// However many ALTERs a migration has, the load outlasts them, within insert_timeout.
		if !replaced && s.altered(ctx, s.target.table, err) == nil {
			tries++
		}
		// The load is not in any group: the FSM refused its schema. It is a new
		// request now, since the FSM answers a repeated begin as it did before.
		s.target = cachedTarget{}
		st.id = s.newID()
	}
	return 0, err
}

func (s *Session) loadOnce(ctx context.Context, h *insert.Header, st *statement, w *output) (int64, error) {
	c, err := s.plan(ctx, h)
	if err == nil {
		err = s.checkWritable()
	}
	if err != nil {
		return 0, err
	}
	if err := s.checkUpsert(c); err != nil {
		return 0, err
	}
	s.srv.Admin.WarnOfEarlyExpiry(s.user, c.table)
	if h.Select {
		return s.insertSelect(ctx, c, st, w)
	}
	rows := s.block(c.table)
	res, expressions, err := s.decode(ctx, h, st, c, rows)
	if err == nil && res.Upsert > 0 {
		err = s.parseUpsert(c, st, res.Upsert)
	}
	if err == nil {
		err = s.prepareAlone(c, st)
	}
	if err == nil {
		err = s.checkRowPeriods(c, rows)
	}
	if err != nil {
		return 0, err
	}
	return s.store(ctx, c, st, s.mode(c.table, h, expressions), rows, res, w)
}

// checkUpsert checks the columns that an INSERT into a UNIQUE KEY table leaves out.
func (s *Session) checkUpsert(c *cachedTarget) error {
	t := c.table
	if t.Keys != meta.UniqueKeys || len(c.target.Kept()) > 0 {
		return nil
	}
	if s.hints != nil && !c.partial && slices.ContainsFunc(c.target.Omitted(), func(i int) bool { return i < len(t.Visible()) }) {
		if err := insert.RefuseMisnamedPartial(s.hints); err != nil {
			return err
		}
	}
	for _, i := range c.target.Omitted() {
		if err := t.CheckOmitted(i); err != nil && s.vars.Bool("require_sequence_in_insert") {
			return err
		}
	}
	return nil
}

// store adds a statement's rows to the open transaction, or hands them to a BE.
func (s *Session) store(ctx context.Context, c *cachedTarget, st *statement, mode meta.CommitMode, rows *block.Block, res insert.Result, w *output) (int64, error) {
	if err := s.checkFiltered(&res); err != nil {
		return 0, s.keepOnlyRow(ctx, c, st, mode, &res, err)
	}
	stored, err := s.checkToken(c, st, mode)
	if err != nil {
		return 0, err
	}
	if stored != nil {
		return int64(res.Loaded), s.answer(c, st, &res, stored, w)
	}
	if err := s.checkUniqueIndexes(c, st, rows); err != nil {
		return 0, err
	}
	if res.FirstID, err = s.fillAutoIncrement(ctx, c.table, rows, w); err != nil {
		return 0, err
	}
	if err := s.keepBadRows(ctx, c, st, mode, res.Bad); err != nil {
		return 0, err
	}
	h := c.header
	if on, looks := s.onDuplicate(c, st); looks {
		return s.upsert(ctx, c, st, on, rows, &res, w)
	}
	if !c.commitsAlone() && s.joinTransaction() {
		if err := s.generated(res.FirstID, w); err != nil {
			return 0, err
		}
		return int64(res.Loaded), s.addToTransaction(c, h.Label, mode, rows, &res, w)
	}
	if res.Loaded == 0 && !h.Overwrite {
		return 0, w.OK(0, uint64(max(res.Filtered, len(s.user.Warnings))), "")
	}
	ctx = s.insertContext(ctx, st, mode)
	if err := s.endGroups(ctx, c); err != nil {
		return 0, err
	}
	s.takeRiders(ctx, c, st, mode, rows, w.conn)
	reply, err := s.handOver(ctx, c, st, mode, rows, &res, w)
	if err != nil {
		return 0, err
	}
	return int64(res.Loaded), s.answer(c, st, &res, reply, w)
}

// handOver sends rows to a BE as one load. If that is refused with riders, the statement tries alone.
func (s *Session) handOver(ctx context.Context, c *cachedTarget, st *statement, mode meta.CommitMode, rows *block.Block, res *insert.Result, w *output) (*bepb.LoadReply, error) {
	h, item := c.header, s.item(st.id, rows)
	item.Partitions, item.Temporary, item.Overwrite = h.Partitions, h.Temporary, s.overwriteOf(h, c.table)
	item.TableId, item.SchemaVersion, item.Mode = c.table.ID, c.table.SchemaVersion, int32(mode)
	item.Rows, item.Filtered, item.Label = int64(rows.Rows()), int64(res.Filtered), h.Label
	if item.Partial = s.partialUpdate(c); item.Partial != nil { // it waits for earlier async rows
		var end context.CancelFunc
		ctx, end = w.UntilGone(ctx)
		defer end()
	}
	putToken(item, st.token, st.beginBy)
	if mode == meta.OffMode && item.Label == "" {
		item.Label = txn.InsertLabel(st.id)
	}
	reply, err := s.send(ctx, c.table, item)
	if err == nil {
		s.riders.reply = reply
		return reply, nil
	}
	s.spare = nil // it may still be on its way
	refused := s.riders.dismiss(err)
	if refused && ctx.Err() == nil {
		rows.Truncate(res.Loaded)
		st.id = s.newID()
		return s.handOver(ctx, c, st, mode, rows, res, w)
	}
	return nil, s.insertError(err, c, st)
}

// plan finds the table and maps the statement's columns; the same header costs
// a few comparisons while nothing changes in the metadata, and little more
// while the table does not. Without a leader loads continue: what they name is checked
// again by those who take them.
func (s *Session) plan(ctx context.Context, h *insert.Header) (*cachedTarget, error) {
	if err := s.srv.Catalog.TryCatchUp(ctx); err != nil {
		return nil, err
	}
	dbName := cmp.Or(h.DB, s.vars.DB)
	c := &s.target
	partial := s.vars.Bool("enable_unique_key_partial_update")
	if c.partial != partial || h.Overwrite {
		c.header = nil
	}
	at := s.srv.Catalog.Snapshot().Index
	if c.header == h && c.at == at && c.db == dbName && c.user == s.vars.User {
		return c, c.target.Begin(time.Now(), s.vars.Location(), s.vars.InsertStrict())
	}
	if err := s.user.Check("INSERT", meta.Scope{DB: dbName, Table: h.Table}); err != nil {
		return nil, err
	}
	db, t, err := s.srv.Catalog.BaseTable(dbName, h.Table)
	if err != nil {
		return nil, err
	}
	now, loc, strict := time.Now(), s.vars.Location(), s.vars.InsertStrict()
	if c.header == h && c.table == t {
		c.at, c.user, c.db, c.dbObj = at, s.vars.User, dbName, db
		return c, c.target.Begin(now, loc, strict)
	}
	newTarget := insert.NewTarget
	if partial {
		newTarget = insert.NewPartialTarget
	}
	into := t
	if h.Temporary {
		into = t.Temporaries()
	}
	target, err := newTarget(into, h.Columns, now, loc, strict)
	if o := s.overwriteOf(h, t); err == nil && o != nil && !o.NewPartitions {
		err = target.IntoPresent(h.Partitions)
	} else if err == nil {
		err = target.Into(h.Partitions)
	}
	if err != nil {
		return nil, err
	}
	*c = cachedTarget{header: h, at: at, user: s.vars.User, db: dbName, table: t, dbObj: db, target: target, partial: partial}
	return c, nil
}

// spareItem is what a session hands its loads over in.
type spareItem struct {
	item bepb.LoadItem
	id   [16]byte
}

// item is a load of the rows. A load that was answered has left, or was copied,
// so the next one uses its memory again.
func (s *Session) item(id [16]byte, rows *block.Block) *bepb.LoadItem {
	const keep = 1 << 20
	if s.spare == nil || cap(s.spare.item.Block) > keep {
		s.spare = &spareItem{}
	}
	s.spare.id = id
	item := &s.spare.item
	item.Partitions, item.Temporary, item.Overwrite = nil, false, nil
	item.RequestId, item.Block, item.Bytes = s.spare.id[:], block.AppendEncoded(item.Block[:0], rows), int64(rows.Bytes())
	return item
}

// block is the session's empty block for a table.
func (s *Session) block(t *meta.Table) *block.Block {
	const keep = 1 << 20
	if s.rowsOf == t && s.rows.MemSize() <= keep {
		s.rows.Reset()
		return s.rows
	}
	s.rows, s.rowsOf = block.New(t.Types()), t
	return s.rows
}

// decode reads the rows. Values that are expressions make the statement a
// normal load.
func (s *Session) decode(ctx context.Context, h *insert.Header, st *statement, c *cachedTarget, rows *block.Block) (insert.Result, bool, error) {
	res, err := s.decodeValues(h, st, c, rows, false)
	if _, ok := errors.AsType[*insert.ExpressionError](err); ok {
		s.warnOfDivision(st.text)
		s.decoder.LastInsertID = s.vars.Int("last_insert_id")
		s.decoder.Compute = func(exprs []insert.Deferred, now time.Time) ([]*block.Column, error) {
			values, err := s.compute(s.insertContext(ctx, st, meta.OffMode), exprs, now)
			return values, dispatch.NotStored(err)
		}
		res, err = s.decodeValues(h, st, c, rows, true)
		s.decoder.Compute = nil
		return res, true, err
	}
	return res, false, err
}

// decodeValues is one try of decode.
func (s *Session) decodeValues(h *insert.Header, st *statement, c *cachedTarget, rows *block.Block, expressions bool) (insert.Result, error) {
	d := &s.decoder
	if d.Dump == nil {
		d.Dump = func() bool { return s.vars.LoadsDump() }
	}
	d.NoBackslashEscapes, d.Rejected, d.Expressions = s.vars.NoBackslashEscapes(), s.srv.rejectedOf(c.table), expressions
	if st.params != nil {
		return d.Binary(st.text, h.ValuesPos, st.params, c.target, rows)
	}
	return d.Text(st.text, h.ValuesPos, c.target, rows)
}

// checkFiltered applies insert_max_filter_ratio, and warns of what a statement loses.
func (s *Session) checkFiltered(res *insert.Result) error {
	if res.Filtered == 0 {
		s.warnOfLosses(res)
		return nil
	}
	total := res.Loaded + res.Filtered
	ratio := s.vars.MaxFilterRatio()
	if res.Bad != nil {
		if err := s.checkKept(res); err != nil {
			return err
		}
		ratio = s.vars.Float("insert_max_filter_ratio")
	}
	// By division both sides are the double nearest to the same number when the
	// ratio is just reached; a product can lie below it.
	if float64(res.Filtered)/float64(total) <= ratio {
		s.warnOfLosses(res)
		return nil
	}
	return doriserr.New(doriserr.DataQuality, "Insert has too many filtered data %d/%d insert_max_filter_ratio is %f. first_error_msg: %s",
		res.Filtered, total, ratio, res.FirstError)
}

// mode is how a statement is committed: what turns group commit off silently
// makes it a normal load.
func (s *Session) mode(t *meta.Table, h *insert.Header, expressions bool) meta.CommitMode {
	alone := h.Label != "" || len(h.Partitions) > 0 || h.Overwrite || expressions || s.vars.Bool("enable_unique_key_partial_update")
	m := t.Props.CommitModeOf(s.vars.GroupCommit(), alone)
	if m == meta.AsyncMode && s.srv.Limits().WaitGroups {
		return meta.SyncMode
	}
	return m
}

// send gives a load to a backend. One that is a transaction of its own waits to become visible.
func (s *Session) send(ctx context.Context, t *meta.Table, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	if item.VisibleMs = 0; meta.CommitMode(item.Mode) == meta.OffMode {
		item.VisibleMs = s.vars.Int("insert_visible_timeout_ms")
	}
	return s.srv.Dispatch.Load(ctx, t, item)
}

// insertError words the failure of a load.
func (s *Session) insertError(err error, c *cachedTarget, st *statement) error {
	if st.prepared == nil {
		return err
	}
	switch doriserr.KindOf(err) {
	case doriserr.Internal, doriserr.DataQuality, doriserr.NoBackend, doriserr.FewReplicas:
		return doriserr.New(doriserr.GroupCommitInsert, "group commit insert failed. db: %s, table: %s, query: %s, status: %s",
			c.db, c.table.Name, queryID(st.id), err)
	}
	return err
}

// answer writes the OK packet with the label. It need not wait until this FE shows the rows, since
// every read catches up first.
func (s *Session) answer(c *cachedTarget, st *statement, res *insert.Result, reply *bepb.LoadReply, w *output) error {
	s.written.Add(reply)
	s.warnOfLateSwitch(c, reply)
	s.warnOfReloadedHistory(c)
	if !reply.Duplicate { // the ids that a repeat drew belong to no row
		if err := s.generated(res.FirstID, w); err != nil {
			return err
		}
	}
	status := "PREPARE"
	if !reply.Group {
		status = txn.State(reply.State).String()
	}
	last := s.vars.LastInsert
	if last == nil {
		last = &session.InsertInfo{}
		s.vars.LastInsert = last
	}
	*last = session.InsertInfo{
		TxnID: reply.TxnId, Label: reply.Label, Database: c.db, Table: c.table.Name, Status: status,
		LoadedRows: int64(res.Loaded), FilteredRows: int64(res.Filtered), FirstErrorMsg: res.FirstError,
	}
	b := append(w.ok.Info, "{'label':'"...)
	b = append(b, reply.Label...)
	b = append(b, "', 'status':'"...)
	b = append(b, status...)
	b = append(b, "', 'txnId':'"...)
	b = strconv.AppendInt(b, reply.TxnId, 10)
	b = append(b, '\'')
	if res.Filtered > 0 && res.FirstError != "" {
		b = append(b, ", 'first_error_msg':'"...)
		b = append(b, res.FirstError...)
		b = append(b, '\'')
	}
	if reply.Group || st.prepared != nil {
		b = append(b, ", 'query_id':'"...)
		b = appendQueryID(b, st.id)
		b = append(b, '\'')
	}
	if st.token.Key != 0 {
		b = append(b, ", 'token':'true'"...) // some clients drop comments
	}
	if reply.Duplicate {
		b = append(b, ", 'duplicate':'true'"...)
	}
	if st.reused {
		b = append(b, ", 'reuse_group_commit_plan':'true'"...)
	}
	w.ok.Info = append(b, '}')
	return w.OK(uint64(res.Loaded), uint64(max(res.Filtered, len(s.user.Warnings))), "")
}

// altered is the table as it is now, if err refused rows because its columns have changed since
// t. Otherwise it is nil.
func (s *Session) altered(ctx context.Context, t *meta.Table, err error) (now *meta.Table) {
	if t == nil || !doriserr.Is(err, doriserr.SchemaChanged) || ctx.Err() != nil || s.user.TryCatchUp(ctx) != nil {
		return nil
	}
	s.srv.Catalog.View(func(st *meta.State) { now = st.Table(t.ID) })
	if now == nil || now.SchemaVersion <= t.SchemaVersion {
		return nil
	}
	return now
}

// replaced reports whether err refused an INSERT because its table is gone, and another one has
// the name. A label would still be that of the refused try, and a transaction holds on to its tables.
func (s *Session) replaced(ctx context.Context, h *insert.Header, err error) bool {
	c := &s.target
	if kind := doriserr.KindOf(err); kind != doriserr.UnknownTable && kind != doriserr.SchemaChanged ||
		c.header != h || h.Label != "" || s.txn != nil || ctx.Err() != nil || s.user.TryCatchUp(ctx) != nil {
		return false
	}
	_, now, unknown := s.srv.Catalog.BaseTable(c.db, h.Table)
	return unknown == nil && now.ID != c.table.ID
}
