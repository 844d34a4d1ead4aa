package show

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
	"dorisgo/sql/syntax"
)

// streamLoadTime bounds the questions to the BEs.
const streamLoadTime = 10 * time.Second

// showStreamLoad shows the finished Stream Loads of a database, oldest first.
// Each BE remembers its own; one that is alive and does not answer is an error,
// since its loads would be missing without a word.
func showStreamLoad(ctx context.Context, s *request, st *ddl.Show) (*Result, error) {
	db := cmp.Or(st.DB, s.user.Vars.DB)
	if _, err := s.Catalog.Database(db); err != nil {
		return nil, err
	}
	all, err := s.StreamLoads(ctx, s.user, &bepb.StreamLoadsRequest{Db: db})
	if err != nil {
		return nil, err
	}
	r := &Result{Columns: []string{"Label", "Db", "Table", "ClientIp", "Status", "Message", "Url", "TotalRows", "LoadedRows", "FilteredRows",
		"UnselectedRows", "LoadBytes", "StartTime", "FinishTime", "User", "Comment", "FirstErrorMsg"}}
	for _, l := range all {
		r.Rows = append(r.Rows, []string{l.Label, l.Db, l.Table, l.ClientIp, l.Status, l.Message, cmp.Or(l.ErrorUrl, "N/A"), itoa(l.TotalRows), itoa(l.LoadedRows),
			itoa(l.FilteredRows), itoa(l.UnselectedRows), itoa(l.LoadBytes), milliText(l.StartMs), milliText(l.FinishMs), l.User, l.Comment, cmp.Or(l.FirstError, "N/A")})
	}
	if st.Where != nil {
		anywhere(st.Where)
	}
	return r, nil
}

// showLoadWarnings shows the rows that a Stream Load filtered. Backends look the ErrorURL
// up among their loads: nobody connects to an address that a client names.
func showLoadWarnings(ctx context.Context, s *request, st *ddl.Show) (*Result, error) {
	found, err := s.StreamLoads(ctx, s.user, &bepb.StreamLoadsRequest{ErrorUrl: st.Name})
	if err != nil {
		return nil, err
	}
	if len(found) == 0 || found[0].ErrorRows == "" {
		const unknown = "no backend remembers a load with this ErrorURL that is your own, or into a table that you may load and read"
		return nil, doriserr.New(doriserr.Analysis, "%s", strings.Join(append([]string{unknown}, s.user.Warnings...), "; "))
	}
	r := &Result{Columns: []string{"JobId", "Label", "ErrorMsgDetail"}}
	for line := range strings.Lines(found[0].ErrorRows) {
		r.Rows = append(r.Rows, []string{"-1", found[0].Label, strings.TrimSpace(line)})
	}
	return r, nil
}

// StreamLoads are finished loads into the tables that the user may load. They quote only rows that the user may see.
func (s *Server) StreamLoads(ctx context.Context, user *access.User, q *bepb.StreamLoadsRequest) ([]*bepb.StreamLoadRecord, error) {
	all, err := s.streamLoads(ctx, user, q)
	for i, l := range all {
		if !user.SeesRows(l.User, meta.Scope{DB: l.Db, Table: l.Table}) {
			all[i] = withoutRows(l)
		}
	}
	mine := user.Rights()
	return slices.DeleteFunc(all, func(l *bepb.StreamLoadRecord) bool {
		return !mine.Allow(priv.Load, meta.Scope{DB: l.Db, Table: l.Table})
	}), err
}

// withheld stands for a text that may quote rows which the user must not see.
const withheld = "the details may quote rows, so they need SELECT_PRIV on the table"

func withoutRows(l *bepb.StreamLoadRecord) *bepb.StreamLoadRecord {
	l = proto.CloneOf(l)
	l.ErrorUrl, l.ErrorRows = "", "" // whoever has the URL can read the log
	if l.FirstError != "" {
		l.FirstError = withheld
	}
	if l.Message != "OK" { // a stored load has its warnings there
		l.Message = withheld
	}
	return l
}

// streamLoads asks every BE that is alive, at the same time. It warns of the dead ones, and of a broken one that fails.
func (s *Server) streamLoads(ctx context.Context, user *access.User, q *bepb.StreamLoadsRequest) ([]*bepb.StreamLoadRecord, error) {
	ctx, cancel := context.WithTimeout(ctx, streamLoadTime)
	defer cancel()
	backends := meta.Read(s.Catalog, (*meta.State).Backends)
	suspects := s.Cluster.Router.Pinged()
	lists := make([][]*bepb.StreamLoadRecord, len(backends))
	answered := make([]bool, len(backends))
	g, ctx := errgroup.WithContext(ctx)
	for i, b := range backends {
		if !b.Alive {
			continue
		}
		g.Go(func() (err error) {
			lists[i], err = s.Backends.StreamLoads(ctx, b, q)
			answered[i] = err == nil
			if err != nil && !suspects.Broken(b.ID) {
				return doriserr.New(doriserr.KindOf(err), "backend %d (%s) cannot list its Stream Loads: %s", b.ID, b.Host, whyNoList(err))
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	for i, b := range backends {
		if !answered[i] {
			user.Warn(fmt.Sprintf("backend %d does not answer, so the loads that it took are missing here", b.ID))
		}
	}
	all := slices.Concat(lists...)
	slices.SortStableFunc(all, func(a, b *bepb.StreamLoadRecord) int {
		return cmp.Or(cmp.Compare(a.StartMs, b.StartMs), cmp.Compare(a.FinishMs, b.FinishMs))
	})
	return all, nil
}

// anywhere makes a LIKE of the label without a % find the text anywhere in it,
// as Doris does.
func anywhere(f *ddl.Filter) {
	for _, arg := range f.Args {
		anywhere(arg)
	}
	if f.Op == syntax.Like && strings.EqualFold(f.Column, "label") && !strings.Contains(f.Values[0], "%") {
		f.Values[0] = "%" + f.Values[0] + "%"
	}
}

// milliText is a wall clock in Unix milliseconds with its milliseconds.
func milliText(ms int64) string { return time.UnixMilli(ms).Format("2006-01-02 15:04:05.000") }
