// Package plan makes a query's plan on the FE: which tablets at which versions,
// read on which BE, what each BE computes, and which BE coordinates.
package plan

import (
	"maps"
	"slices"

	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/logical"
	"dorisgo/sql/partition"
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
	// Rows is how many rows a table has, 0 if that is not known. It is called only if the
	// plan depends on it, and outside of the view.
	Rows func(table int64) int64
	// GatherLimit bounds the bytes that the coordinator is expected to gather; 0 is none.
	GatherLimit int64
	// User is who takes a slot in the coordinator's queue.
	User string
	// Background says that no client waits for the result.
	Background bool
	// Profile has the result end with the profiles of all fragments.
	Profile bool
	// Sees reports whether Explain may name a materialized view. If it is nil, all are named.
	Sees func(db, view string) bool
	// Seed spreads queries over replicas: the same seed chooses the same ones.
	Seed uint64
	// Avoid is what failed before.
	Avoid Avoid
	// Suspects are backends that are used only where nothing better is left.
	Suspects router.Suspects
	// Near are preferred among equally sound backends.
	Near router.Near
	// Run fetches the values of runtime filters, outside of the view. If it is nil, they are planned but not applied.
	Run Runner
}

// Plan is a query ready to be sent.
type Plan struct {
	Coordinator *meta.Backend
	Request     *bepb.QueryRequest

	r *reader
}

// TabletOn is a tablet that a backend reads for the plan, nil if there is none, and its
// table.
func (p *Plan) TabletOn(backend int64) (table int64, t *bepb.ScanTablet) {
	walk(p.Request, p.Coordinator.ID, func(r *bepb.QueryRequest, at int64) {
		for _, in := range r.Tables {
			if t == nil && at == backend && len(in.Tablets) > 0 {
				table, t = in.TableId, in.Tablets[0]
			}
		}
	})
	return table, t
}

// Make plans a statement. It takes all versions from one call of view, and
// does the work that may take long afterwards: a view holds up all commits. Each tablet is
// read on a live backend that has all of its versions. A tablet that no backend can read
// fails the query with NoBackend and is named.
func Make(view func(func(*meta.State)), q *Query) (_ *Plan, err error) {
	r := &reader{Query: q, written: q.Statement.Tables, gathers: map[string]float64{}}
	view(func(st *meta.State) {
		r.level = st.FeatureLevel()
		r.coordinating, err = r.read(st)
	})
	if err != nil {
		return nil, err
	}
	r.at = r.coordinating.ID
	if r.outgrowsZone() {
		anywhere := *q
		anywhere.Near = router.Near{}
		return Make(view, &anywhere)
	}
	r.filter()
	root := q.Statement.Whole()
	if !r.readsAll(r.at) {
		root = q.Statement.Cut(r.deal)
	}
	p, err := r.plan(root)
	if err != nil {
		return nil, err
	}
	p.Request.ResultTypes = resultTypes(q.Statement)
	p.Request.Outfile = q.Outfile
	if root == q.Statement.Whole() {
		p.Request.PicksWithinDomains = q.Statement.PicksWithinDomain()
		if first := q.Statement.SortedPicks(); first.GetKey() >= 0 || r.level >= unsortedPicksLevel {
			p.Request.SortedPicks = first
		}
	}
	if p.Request.Sql == "" {
		for _, part := range p.Request.Tables[0].Parts {
			part.Query.ResultTypes = p.Request.ResultTypes
			part.Query.PicksWithinDomains = q.Statement.PicksWithinDomain()
		}
	}
	if err := p.check(); err != nil {
		return nil, err
	}
	return p, nil
}

// plan has the coordinator run a fragment as a statement.
func (r *reader) plan(root *logical.Fragment) (*Plan, error) {
	p := &Plan{Coordinator: r.coordinating, Request: r.request(root, r.at, nil), r: r}
	heavy, err := r.admit()
	if err != nil {
		return nil, err
	}
	p.Request.Part, p.Request.Shared, p.Request.User, p.Request.Heavy = false, r.shared, r.User, heavy
	p.number()
	return p, nil
}

// check refuses a plan that a backend of an older release may not understand.
func (p *Plan) check() error { return Added.Check(p.r.Statement.Calls, p.r.level) }

// resultTypes are what the translation knows of the result's types.
func resultTypes(tr *translate.Translated) []*bepb.ColumnDesc {
	hints := make([]value.Column, len(tr.Columns))
	for i, c := range tr.Columns {
		hints[i].Type = c.Type
	}
	return schema.ToPB(hints)
}

// share is the tablets that one backend reads of the tables that are dealt out.
type share map[int][]*tablet

// request builds a fragment for the backend at. Of the tables in own it reads only those
// tablets, of the others all rows.
func (r *reader) request(f *logical.Fragment, at int64, own share) *bepb.QueryRequest {
	out := &bepb.QueryRequest{
		QueryId: r.ID, Sql: f.SQL, SqlWithinDomains: f.WithinDomain, CountsWithinDomains: f.CountsWithinDomain,
		Unjoined: f.Unjoined, Blocking: f.Blocking && !f.Bulky, Part: true, Profile: r.Profile, Background: r.Background,
	}
	for _, i := range f.Tables {
		if tablets, dealt := own[i]; dealt {
			out.Tables = append(out.Tables, r.relation(i, tablets, at))
		} else {
			out.Tables = append(out.Tables, r.gathered(i, at))
		}
		if t := out.Tables[len(out.Tables)-1]; t.Parts == nil {
			t.View = f.Views[i]
		}
	}
	for _, in := range f.Inputs {
		out.Tables = append(out.Tables, r.input(in))
		if in.Bulky {
			r.gatherLeaf(in)
		}
	}
	return out
}

// input is the result of a fragment as a relation.
func (r *reader) input(f *logical.Fragment) *bepb.QueryTable {
	if f.Distributed != nil {
		return &bepb.QueryTable{Name: f.Name, Parts: r.parts(f, r.places(f.Distributed))}
	}
	if !slices.ContainsFunc(r.shared, func(s *bepb.SharedQuery) bool { return s.Name == f.Name }) {
		q := r.request(f, r.at, nil) // which first adds those that it needs itself
		r.shared = append(r.shared, &bepb.SharedQuery{Name: f.Name, Query: q})
	}
	return &bepb.QueryTable{Name: f.Name}
}

// parts are a leaf on each of its backends.
func (r *reader) parts(f *logical.Fragment, places map[int64]share) (out []*bepb.QueryPart) {
	for _, id := range slices.Sorted(maps.Keys(places)) {
		out = append(out, &bepb.QueryPart{BackendId: id, Query: r.request(f, id, places[id])})
	}
	return out
}

// relation is some tablets of table i, read on one backend.
func (r *reader) relation(i int, tablets []*tablet, at int64) *bepb.QueryTable {
	ref := &r.Statement.Tables[i]
	t := &bepb.QueryTable{Name: ref.Name, TableId: ref.Table.ID, Columns: schema.ToPB(ref.Stored()), Blocks: r.Blocks[i], Words: schema.WordsToPB(ref.Words)}
	if keys := foldKeys(ref.Table); keys != nil {
		t.Keys = schema.ToPB(keys)
		t.Unfolded = ref.Unfolded && (r.level >= checkedSumsLevel || !slices.ContainsFunc(ref.Read(), isSum))
	}
	t.Plain, t.Shortcut, t.Patterns = ref.Plain, ref.Shortcut, ref.Patterns
	t.Prefilter, t.NullTested = ref.Prefilter, ref.NullTested
	t.Domains, t.PathTests = ref.PathDomains()
	for n, c := range ref.Columns {
		if s, ok := ref.Domain[c]; ok && !ref.Plain {
			t.Domains = append(t.Domains, schema.SetToPB(n, s))
		}
	}
	var keys []byte // in one piece, since a table may have thousands of partitions
	keep := func(key string) []byte {
		keys = append(keys, key...)
		return keys[len(keys)-len(key):]
	}
	t.Tablets = slices.Grow(t.Tablets, len(tablets))
	for _, tb := range tablets {
		scan := tb.on(at)
		if t.Shortcut != nil && t.Shortcut.PartitionedBy != nil {
			hull := partition.Hull(tb.part)
			scan.FromKey, scan.ToKey = keep(hull.From), keep(hull.To)
		}
		t.Tablets = append(t.Tablets, scan)
	}
	return t
}

// checkedSumsLevel is the feature level from which all backends fold a tablet anyway if a sum may be out of range.
const checkedSumsLevel = 8

func isSum(c value.Column) bool { return c.Aggregation == value.Sum }

// foldKeys are the keys of an AGGREGATE KEY table, which a scan reads whether the statement
// names them or not. All rows of a key are in one tablet, so each backend folds its own, and
// the rest of the plan sees an ordinary table.
func foldKeys(t *meta.Table) (keys []value.Column) {
	for i := 0; t.Keys == meta.AggregateKeys && i < len(t.Columns) && t.Columns[i].Key; i++ {
		keys = append(keys, t.Columns[i].Stored())
	}
	return keys
}

// gathered is a table whose rows come to one backend. Others leave out what the statement
// does not need.
func (r *reader) gathered(i int, at int64) *bepb.QueryTable {
	here := make([]*tablet, 0, len(r.tables[i]))
	away := map[int64]share{}
	for _, tb := range r.tables[i] {
		if tb.heldBy(at) {
			here = append(here, tb)
			continue
		}
		id := r.choose(tb.holders)
		away[id] = share{i: append(away[id][i], tb)}
	}
	t := r.relation(i, here, at)
	if call := r.Statement.Tables[i].Files; call != nil && r.Blocks[i] == nil {
		t.Parts = []*bepb.QueryPart{r.filePart(call, t.Columns, at)}
	}
	if len(away) == 0 {
		return t
	}
	t.Parts = r.parts(r.scan(i), away)
	for _, part := range t.Parts {
		part.Query.ResultTypes = t.Columns
	}
	if at == r.at {
		r.gather(i, 1)
	}
	return t
}
