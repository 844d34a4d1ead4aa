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
	// target is that of the statement that took them along.
	target cachedTarget
	reply  *bepb.LoadReply
	// refused is how many statements the last load had, if it had riders and was refused.
	refused int

	// rows and binding are the memory for reading one.
	rows    *block.Block
	rowsOf  *meta.Table
	binding binding
}

// rider is a statement that has been run up to its answer.
type rider struct {
	mysql.Follower
	st       statement
	res      insert.Result
	insertID uint64
}

// takeRiders appends to rows those of the statements that wait right behind st, as far as they
// go the same way.
func (s *Session) takeRiders(ctx context.Context, c *cachedTarget, st *statement, mode meta.CommitMode, rows *block.Block, conn *mysql.ResultWriter) {
	if conn == nil || !conn.Followed() || mode == meta.OffMode || st.token.Key != 0 || c.header.Select {
		return
	}
	if s.hints != nil && len(s.user.Warnings) > 0 { // riders would miss the warnings about their hints
		return
	}
	r := &s.riders
	most, room := maxRiders, min(maxRideBytes, int(c.table.Props.GroupCommitDataBytes)/2)
	if r.refused > 0 { // halving finds the statement that is to blame in a few tries
		most, r.refused = r.refused/2-1, 0
	}
	r.target = *c
	for f := range conn.Following {
		next := rider{Follower: *f}
		if len(r.list) == most || !s.readRider(ctx, &next, mode, room-rows.Bytes()) {
			break
		}
		rows.AppendBlock(r.rows)
		r.list = append(r.list, next)
	}
	*c = r.target
	if r.rows != nil && r.rows.MemSize() > maxRideBytes {
		r.rows, r.rowsOf = nil, nil
	}
}

// readRider decodes a statement into riders.rows. False leaves it to its own turn: it is for another
// table, is more than plain rows, has an error, or needs more than room bytes.
func (s *Session) readRider(ctx context.Context, next *rider, mode meta.CommitMode, room int) bool {
	if len(next.SQL)+len(next.Args.Values) > room {
		return false
	}
	r, h := &s.riders, s.riderHeader(next)
	table := r.target.table
	if h == nil || next.st.token.Key != 0 || h.Table != r.target.header.Table || h.Select || h.Replace || h.Ignore || s.mode(table, h, false) != mode {
		return false
	}
	c, err := s.plan(ctx, h)
	if err != nil || c.table != table || s.checkUpsert(c) != nil {
		return false
	}
	if r.rowsOf != table {
		r.rows, r.rowsOf = block.New(table.Types()), table
	}
	r.rows.Reset()
	next.res, err = s.decodeValues(h, &next.st, c, r.rows, false)
	if err != nil || next.res.Filtered > 0 || next.res.Upsert > 0 || r.rows.Bytes() > room {
		return false
	}
	var w output
	next.res.FirstID, err = s.fillAutoIncrement(ctx, table, r.rows, &w)
	next.st.id, next.insertID = s.newID(), w.ok.InsertID
	return err == nil
}

// riderHeader fills in next.st. The result is nil unless it is an INSERT with the hints that are in force.
func (s *Session) riderHeader(next *rider) *insert.Header {
	if p, ok := next.Statement.(*preparedInsert); ok {
		if !slices.Equal(p.hints, s.hints) {
			return nil
		}
		s.riders.binding.bind(&next.Args)
		next.st = statement{text: p.SQL, prepared: p, params: &s.riders.binding.params}
		next.st.token.Key = p.token
		return p.Header
	}
	noBackslash := s.vars.NoBackslashEscapes()
	if token.ClassifyMode(next.SQL, noBackslash) != token.Insert || !slices.Equal(hintsOf(next.SQL, noBackslash), s.hints) {
		return nil
	}
	h, err := s.parseInsert(next.SQL, &next.st)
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

// answerRiders follows a statement that ended with failure, or nil. It gives its riders the same
// outcome, and returns the error of the last statement that is answered.
func (s *Session) answerRiders(ctx context.Context, start time.Time, failure error) error {
	r := &s.riders
	if len(r.list) == 0 {
		return failure
	}
	defer r.drop()
	conn, err := s.out.conn, r.sharedBy(0, failure)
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
			s.user.NextStatement()
			w := s.out.reset(conn)
			if err = r.sharedBy(i+1, failure); err == nil {
				s.warnOfLosses(&next.res)
				rows, w.ok.InsertID = int64(next.res.Loaded), next.insertID
				err = s.answer(&r.target, &next.st, &next.res, r.reply, w)
			}
			s.rowCount = w.affected
		}
		s.audit(start, next.st.id, sql, rows, next.st.prepared != nil, err)
	}
	return err
}

// sharedBy words the failure of the statement before list[i]. Those behind it in its packet get
// no answer, which the client would take for "not run".
func (r *riders) sharedBy(i int, failure error) error {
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
