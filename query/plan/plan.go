// Package plan makes a query's plan on the FE: which tablets at which versions,
// read on which BE, what each BE computes, and which BE coordinates.
package plan

import (
	"fmt"
	"maps"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// Query is a statement to be planned.
type Query struct {
	ID        string
	Statement *translate.Translated
	// Blocks are rows of tables that no backend has, by their index in
	// Statement.Tables.
	Blocks map[int][][]byte
	// Outfile, if it is set, takes the rows on the coordinator.
	Outfile *bepb.Outfile
	// Size is how many bytes a table has, 0 if that is not known.
	Size func(table int64) int64
	// Seed spreads queries over replicas: the same seed chooses the same ones.
	Seed uint64
	// Avoid is what failed before; nil is nothing.
	Avoid *Avoid
	// Suspects are backends that are used only where nothing else is left.
	Suspects []int64
}

// Plan is a query ready to be sent.
type Plan struct {
	Coordinator *meta.Backend
	Request     *bepb.QueryRequest
	// WantsSizes says that another plan may be better, with a Query that has them.
	WantsSizes bool
}

// TabletOn is a tablet that a backend reads for the plan, nil if there is none, and its
// table.
func (p *Plan) TabletOn(backend int64) (table int64, t *bepb.ScanTablet) {
	return tabletOn(p.Request, backend)
}

func tabletOn(r *bepb.QueryRequest, backend int64) (table int64, t *bepb.ScanTablet) {
	for _, in := range r.Tables {
		for _, t := range in.Tablets {
			if t.BackendId == backend {
				return in.TableId, t
			}
		}
		for _, part := range in.Parts {
			if table, t := tabletOn(part.Query, backend); t != nil {
				return table, t
			}
		}
	}
	return 0, nil
}

// Make plans a statement in the state as it is: call it within one View, so that
// all versions are of one moment. Each tablet is read on a living backend that
// has all of its versions. A tablet that no backend can read fails the query
// with NoBackend and is named.
func Make(st *meta.State, q *Query) (*Plan, error) {
	r := &reader{st: st, Query: q}
	for i := range q.Statement.Tables {
		if err := r.table(i); err != nil {
			return nil, err
		}
	}
	at := r.coordinator()
	if at == nil {
		return nil, doriserr.New(doriserr.NoBackend, "No alive backend")
	}
	p := &Plan{Coordinator: at}
	if r.readsAll(at.ID) {
		p.Request = r.request(q.Statement.SQL, at.ID, nil)
	} else {
		p.Request = r.divided(at.ID)
	}
	p.WantsSizes = r.wantsSizes && q.Size == nil
	hints := make([]value.Column, len(q.Statement.Columns))
	for i, c := range q.Statement.Columns {
		hints[i].Type = c.Type
	}
	p.Request.ResultTypes = schema.ToPB(hints)
	p.Request.Outfile = q.Outfile
	if p.Request.Sql == "" {
		for _, part := range p.Request.Tables[0].Parts {
			part.Query.ResultTypes = p.Request.ResultTypes
		}
	}
	return p, nil
}

// request is a statement on a backend, which reads all rows of its tables but of those
// that are dealt out: only what own has of them.
func (r *reader) request(sql string, at int64, own map[int][]*tablet) *bepb.QueryRequest {
	out := &bepb.QueryRequest{QueryId: r.ID, Sql: sql}
	for i := range r.Statement.Tables {
		if !r.Statement.Tables[i].In(sql) {
			continue
		}
		if tablets, dealt := own[i]; dealt {
			t := r.relation(i)
			for _, tb := range tablets {
				t.Tablets = append(t.Tablets, tb.on(at))
			}
			out.Tables = append(out.Tables, t)
			continue
		}
		out.Tables = append(out.Tables, r.gathered(i, at))
	}
	return out
}

// relation is a table without rows.
func (r *reader) relation(i int) *bepb.QueryTable {
	ref := &r.Statement.Tables[i]
	cols := make([]value.Column, len(ref.Columns))
	for n, c := range ref.Columns {
		cols[n] = ref.Table.Columns[c].Stored()
	}
	return &bepb.QueryTable{Name: ref.Name, TableId: ref.Table.ID, Columns: schema.ToPB(cols)}
}

// gathered is a table whose rows come to one backend. Others leave out what the statement
// does not need.
func (r *reader) gathered(i int, at int64) *bepb.QueryTable {
	t := r.relation(i)
	if call := r.Statement.Tables[i].Files; call != nil {
		t.Parts = []*bepb.QueryPart{r.filePart(call, t.Columns, at)}
		return t
	}
	t.Blocks = r.Blocks[i]
	away := map[int64]*bepb.QueryTable{}
	for _, tb := range r.tables[i] {
		on := at
		if !slices.Contains(tb.holders, at) {
			on = r.choose(tb.holders)
		}
		if on == at {
			t.Tablets = append(t.Tablets, tb.on(at))
			continue
		}
		if away[on] == nil {
			away[on] = r.relation(i)
		}
		away[on].Tablets = append(away[on].Tablets, tb.on(on))
	}
	for _, id := range slices.Sorted(maps.Keys(away)) {
		q := &bepb.QueryRequest{QueryId: r.ID, Part: true, Tables: []*bepb.QueryTable{away[id]}, ResultTypes: t.Columns}
		if pushed := r.Statement.Tables[i].Pushed; pushed != "" {
			q.Sql = fmt.Sprintf("SELECT * FROM %q%s", t.Name, pushed)
		}
		t.Parts = append(t.Parts, &bepb.QueryPart{BackendId: id, Query: q})
	}
	return t
}

// divided has leaves of the statement run where the tablets are.
func (r *reader) divided(at int64) *bepb.QueryRequest {
	cut := r.Statement.Cut(r.deal)
	out := r.request(cut.SQL, at, nil)
	for _, l := range cut.Leaves {
		t := &bepb.QueryTable{Name: l.Name}
		places := r.places(l.Dealt)
		if len(places) == 0 {
			// Nothing is left of the table: a leaf without rows has columns all the same.
			places[at] = map[int][]*tablet{l.Dealt[0]: nil}
		}
		for _, id := range slices.Sorted(maps.Keys(places)) {
			q := r.request(l.SQL, id, places[id])
			q.Part = true
			t.Parts = append(t.Parts, &bepb.QueryPart{BackendId: id, Query: q})
		}
		out.Tables = append(out.Tables, t)
	}
	return out
}
