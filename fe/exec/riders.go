package exec

import (
	"context"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/insert"
	"dorisgo/sql/token"
)

const (
	// maxRiders is how many statements may join the load of the one before them.
	maxRiders = 1023
	// maxRideBytes bounds the rows of such a load.
	maxRideBytes = 1 << 20
)

// riders are INSERTs that have arrived behind the present one, and whose rows are in its load
// (docs/internals/protocol/groups.md#riders). A load is stored whole or not at all, so no statement
// takes effect without those before it.
type riders struct {
	list []rider
	// plan belongs to the statement that took the riders along.
	plan  insertPlan
	reply *bepb.LoadReply
	// refused is how many statements the last load had, if it had riders and was refused.
	refused int

	// rows and params are reused to read each rider.
	rows   spareBlock
	params insert.Params
}

// rider holds a statement that has run, and only waits for its answer.
type rider struct {
	mysql.Follower
	st       statement
	res      insert.Result
	insertID uint64
}

// takeRiders appends to rows the rows of the statements that wait right behind st, as far as they can join its load.
func (in *inserter) takeRiders(ctx context.Context, p *insertPlan, st *statement, mode meta.CommitMode, rows *block.Block, conn *mysql.ResultWriter) {
	if conn == nil || !conn.Followed() || mode == meta.OffMode || st.token.Key != 0 || p.header.Select {
		return
	}
	if in.hints != nil && len(in.user.Warnings) > 0 { // riders would miss the warnings about their hints
		return
	}
	r := &in.riders
	most, room := maxRiders, min(maxRideBytes, int(p.table.Props.GroupCommitDataBytes)/2)
	if r.refused > 0 { // halving finds the statement that is to blame in a few tries
		most, r.refused = r.refused/2-1, 0
	}
	r.plan = *p
	for f := range conn.Following {
		next := rider{Follower: *f}
		if rides := len(r.list) != most && in.readRider(ctx, &next, mode, room-rows.Bytes()); !rides {
			break
		}
		rows.AppendBlock(r.rows.Block)
		r.list = append(r.list, next)
	}
	*p = r.plan
	if r.rows.Block != nil && r.rows.MemSize() > keptBytes {
		r.rows = spareBlock{}
	}
}

// readRider decodes a statement into riders.rows. It returns false, and leaves the statement to its own turn, if the
// statement is for another table, is more than plain rows, must look for its keys, has an error, or needs more than room bytes.
func (in *inserter) readRider(ctx context.Context, next *rider, mode meta.CommitMode, room int) bool {
	if len(next.SQL)+len(next.Args.Values) > room {
		return false
	}
	r, h := &in.riders, in.riderHeader(next)
	table := r.plan.table
	if h == nil || next.st.comment != 0 || h.Table != r.plan.header.Table || h.Select || h.Replace || h.Ignore {
		return false
	}
	if own, _ := in.commitMode(table, h, fromLiterals); own != mode {
		return false
	}
	p, err := in.plan(ctx, h, false)
	if err != nil || p.table != table || in.checkOmitted(p) != nil {
		return false
	}
	if _, looks := in.onDuplicate(p, &next.st); looks {
		return false
	}
	next.res, err = in.decodeValues(p, &next.st, r.rows.empty(table), false)
	if err != nil || next.res.Filtered > 0 || next.res.Upsert > 0 || r.rows.Bytes() > room {
		return false
	}
	next.res.FirstID, next.insertID, err = in.fillAutoIncrement(ctx, table, r.rows.Block, false)
	next.st.id = in.newID()
	return err == nil
}

// riderHeader fills in next.st and returns its header, or nil unless the statement is an INSERT with the hints that are in force.
func (in *inserter) riderHeader(next *rider) *insert.Header {
	if p, ok := next.Statement.(*preparedInsert); ok {
		if !slices.Equal(p.hints, in.hints) || p.warning != "" {
			return nil
		}
		next.Args.Bind(&in.riders.params)
		next.st = statement{text: p.SQL, prepared: p, params: &in.riders.params}
		next.st.comment = p.token
		return p.Header
	}
	noBackslash := in.vars.NoBackslashEscapes()
	if token.ClassifyMode(next.SQL, noBackslash) != token.Insert || !slices.Equal(hintsOf(next.SQL, noBackslash), in.hints) {
		return nil
	}
	h, err := in.parse(next.SQL, &next.st)
	if err != nil {
		return nil
	}
	return h
}

// dismiss gives the riders their own turns if err says that their load was not stored, and reports
// whether it did. Any one of them may be the reason.
func (r *riders) dismiss(err error) bool {
	if len(r.list) == 0 || !doriserr.Decided(err) {
		return false
	}
	r.refused = len(r.list) + 1
	r.drop()
	return true
}

// drop lets go of the packets that the riders point into.
func (r *riders) drop() {
	clear(r.list)
	r.list = r.list[:0]
}

// answerRiders gives the riders the outcome of the statement that took them along: failure, or success if
// failure is nil. It returns the error of the last statement that it answers.
func (in *inserter) answerRiders(start time.Time, failure error, w *output) error {
	r := &in.riders
	if len(r.list) == 0 {
		return failure
	}
	defer r.drop()
	conn, err := w.conn, r.errorBefore(0, failure)
	for i := range r.list {
		next := &r.list[i]
		rows, sql := int64(0), next.SQL
		if p := next.st.prepared; p != nil {
			sql, next.st.reused, p.ran = p.SQL, p.ran, failure == nil
		}
		if err == nil || !next.SharesPacket() {
			if err := conn.Advance(&next.Follower, err); err != nil {
				return err
			}
			in.user.NextStatement()
			w.reset(conn)
			err = r.errorBefore(i+1, failure)
			if err == nil {
				in.warnOfLosses(&next.res)
				rows, w.ok.InsertID = int64(next.res.Loaded), next.insertID
				err = in.answer(&r.plan, &next.st, &next.res, r.reply, w)
			}
		}
		in.audit(start, next.st.id, sql, rows, next.st.prepared != nil, err)
	}
	return err
}

// errorBefore returns the error for the statement before list[i]. The error mentions the later statements of the same
// packet, since those get no answer, and the client would take them for not run.
func (r *riders) errorBefore(i int, failure error) error {
	if failure == nil {
		return nil
	}
	n := slices.IndexFunc(r.list[i:], func(next rider) bool { return !next.SharesPacket() })
	if n < 0 {
		n = len(r.list) - i
	}
	if n == 0 {
		return failure
	}
	return doriserr.New(doriserr.KindOf(failure), "%s. It was loaded together with the next %d of the packet's statements: all of them are stored, or none", failure, n)
}
