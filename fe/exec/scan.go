package exec

import (
	"context"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/query/plan"
	"dorisgo/query/scan"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/logical"
	"dorisgo/sql/token"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// maxTicketBytes bounds all tickets of a scan together, each of which contains the statement. The tickets go out in
// one message, and gRPC clients take 4 MiB by default. A larger scan runs as an ordinary query.
const maxTicketBytes = 2 << 20

// split answers a plain scan with tickets in place of rows, if the client takes tickets. ctx has the deadline.
func (sel *selector) split(ctx context.Context, id [16]byte, tr *translate.Translated, w *output) (done bool, err error) {
	to, ok := w.to.(result.Splitter)
	// A profile follows the rows, which would bypass this frontend.
	if !ok || !tr.PlainScan() || tr.Volatile() || countSchemaTables(tr) > 0 || tr.Hidden || sel.vars.Bool("enable_profile") {
		return false, nil
	}
	// Doris' connectors name tablets, and have split the table already. Spark's fails on the
	// empty batch that its driver makes up between two endpoints, if no row follows.
	apart := tr.Tables[0].Tablets == nil && sel.vars.Bool("enable_parallel_result_sink")
	err = sel.reader.withQueryForClient(ctx, id, tr, func(r *dispatch.Query) error {
		plans, given, err := sel.srv.Dispatch.Split(ctx, r, apart)
		if len(plans) == 0 || err != nil {
			return err
		}
		cols := resultColumns(tr, given)
		parts, err := sel.tickets(ctx, &tr.Tables[0], cols, plans)
		size := 0
		for _, p := range parts {
			size += len(p.Ticket)
		}
		done = size <= maxTicketBytes
		if !done || err != nil {
			return err
		}
		return to.Parts(cols, parts)
	})
	return done || err != nil, err
}

func (sel *selector) tickets(ctx context.Context, ref *logical.TableRef, cols []result.Column, plans []*plan.Plan) ([]result.Part, error) {
	user := sel.srv.Catalog.Snapshot().User(sel.vars.User)
	if user == nil {
		return nil, doriserr.New(doriserr.AccessDenied, "Access denied for user '%s': it was dropped", sel.vars.User)
	}
	deadline, _ := ctx.Deadline()
	expires := scan.Expires(time.Now(), deadline)
	t := &bepb.ScanTicket{Db: ref.DB, Table: ref.Table.Name, ExpiresMs: expires.UnixMilli(), DeadlineMs: deadline.UnixMilli()}
	for _, c := range cols {
		desc := schema.ToPB([]value.Column{{Name: strings.ToValidUTF8(c.Name, "\uFFFD"), Type: c.ArrowType(), Nullable: true}})[0]
		t.Columns = append(t.Columns, &bepb.ScanColumn{Desc: desc, Db: c.Schema, Table: c.Table})
	}
	parts := make([]result.Part, len(plans))
	for i, p := range plans {
		t.Query = p.Request
		ticket, err := scan.Seal(sel.srv.Dispatch.Self.ScanKeys(), t, user)
		if err != nil {
			return nil, err
		}
		parts[i] = result.Part{Ticket: ticket, Expires: expires, Backend: p.Coordinator}
		if sel.srv.Dispatch.Self.HasToken() { // or else backends lack the key
			parts[i].Port = sel.srv.Dispatch.Router.Flight(p.Coordinator.ID)
		}
	}
	return parts, nil
}

// Tablets returns the tablets that a user's plain scan of a table would read. It runs nothing.
func (s *Server) Tablets(ctx context.Context, user, remoteHost string, table meta.Scope, sql []byte) (_ []plan.Tablet, err error) {
	tl := &translator{caller: s.newCaller(user, remoteHost)}
	tl.vars.DB, tl.noBackslash = table.DB, tl.vars.NoBackslashEscapes()
	sql, _, _ = token.Normalize(sql, tl.noBackslash)
	start := time.Now()
	defer func() { tl.record(tl.newID(), &AuditEntry{Time: start, Statement: sql, Err: err, Unread: err != nil}) }()
	if token.ClassifyMode(sql, tl.vars.NoBackslashEscapes()) != token.Query {
		return nil, doriserr.New(doriserr.Analysis, "Select statement needed, but found [%.1000s ]", sql)
	}
	notPlain := doriserr.New(doriserr.Analysis, "only support single table filter-prune-scan, but found [ %.1000s]", sql)
	env := tl.user.Env()
	env.Files = func(*logical.FileCall) error { return notPlain }
	tr, err := tl.translate(ctx, sql, nil, env)
	switch {
	case err != nil:
		return nil, err
	case len(tr.Tables) != 1:
		return nil, doriserr.New(doriserr.Analysis, "Select statement must have only one table")
	case !tr.PlainScan() || countSchemaTables(tr) > 0:
		return nil, notPlain
	case tr.Tables[0].DB != table.DB || tr.Tables[0].Table.Name != table.Table:
		return nil, doriserr.New(doriserr.Analysis, "requested database and table must consistent with sql: request [ %s.%s]and sql [%s.%s]",
			table.DB, table.Table, tr.Tables[0].DB, tr.Tables[0].Table.Name)
	}
	return plan.Tablets(s.Catalog.View, &plan.Query{Statement: tr})
}
