package plan

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// Split plans a plain scan, for clients that fetch its rows themselves. If apart is set there
// is a plan for each backend, which reads only its own tablets; otherwise there is one. Their
// requests are for Place or Request. A scan of no tablet has no plan.
func Split(view func(func(*meta.State)), q *Query, apart bool) (plans []*Plan, err error) {
	r, backends := &reader{Query: q}, map[int64]*meta.Backend{}
	var at *meta.Backend
	view(func(st *meta.State) {
		at, err = r.read(st)
		for _, b := range st.Backends() {
			backends[b.ID] = b
		}
	})
	if err != nil || len(r.tables[0]) == 0 {
		return nil, err
	}
	shares := map[int64]share{at.ID: {0: r.tables[0]}}
	if apart {
		shares = r.places([]int{0})
	}
	for _, id := range slices.Sorted(maps.Keys(shares)) {
		request := r.request(q.Statement.Whole(), id, share{0: nil})
		request.Part, request.User, request.ResultTypes = false, q.User, resultTypes(q.Statement)
		request.Tables[0].Tablets = r.near(id, shares[id][0])
		if request.Tables[0].Keys == nil { // rows that must be folded need the engine
			request.Picks = q.Statement.Picks()
		}
		plans = append(plans, &Plan{Coordinator: backends[id], Request: request})
	}
	return plans, nil
}

// near has tablets read on one backend, as far as it holds them.
func (r *reader) near(id int64, tablets []*tablet) (out []*bepb.ScanTablet) {
	for _, tb := range tablets {
		on := id
		if !tb.heldBy(id) {
			on = r.choose(tb.holders)
		}
		scan := tb.on(on)
		scan.Alternatives = false // a client that comes by itself has none
		out = append(out, scan)
	}
	return out
}

// Place plans a request of Split again, at the same versions. Its tablets stay on their
// backends where Avoid, Suspects and the current state allow it. q has no Statement.
func Place(view func(func(*meta.State)), q *Query, request *bepb.QueryRequest) (_ *Plan, err error) {
	r := &reader{Query: q}
	var at *meta.Backend
	view(func(st *meta.State) {
		r.st = st
		if err = r.find(request.Tables[0]); err == nil {
			at = r.coordinator()
		}
	})
	if err != nil {
		return nil, err
	}
	request = proto.CloneOf(request)
	request.Tables[0].Tablets = r.near(at.ID, r.tables[0])
	return &Plan{Coordinator: at, Request: Request(request, at.ID)}, nil
}

// find looks up who holds the tablets of a relation.
func (r *reader) find(in *bepb.QueryTable) error {
	t := r.st.Table(in.TableId)
	if t == nil {
		return doriserr.New(doriserr.SchemaChanged, "the table was dropped after the scan was planned")
	}
	type site struct {
		part   *meta.Partition
		tablet *meta.Tablet
	}
	sites := map[int64]site{}
	for _, p := range t.AllPartitions() {
		for _, tb := range p.Tablets {
			sites[tb.ID] = site{p, tb}
		}
	}
	r.tables = make([][]*tablet, 1)
	for _, scan := range in.Tablets {
		s, ok := sites[scan.TabletId]
		if !ok {
			return doriserr.New(doriserr.SchemaChanged, "tablet %d of table %s was dropped after the scan was planned: run it again", scan.TabletId, t.Name)
		}
		on, err := r.Holders(r.st, t, s.part, s.tablet, scan.Version)
		if err != nil {
			return err
		}
		if slices.Contains(on, scan.BackendId) {
			on = []int64{scan.BackendId}
		}
		r.tables[0] = append(r.tables[0], &tablet{part: s.part, id: scan.TabletId, version: scan.Version, holders: on})
	}
	return nil
}

// Request is what the backend at runs for a request of Split: that itself if it reads all of
// the tablets, or else one that relays the rows of the backends that do.
func Request(request *bepb.QueryRequest, at int64) *bepb.QueryRequest {
	tablets := map[int64][]*bepb.ScanTablet{}
	for _, t := range request.Tables[0].Tablets {
		tablets[t.BackendId] = append(tablets[t.BackendId], t)
	}
	if len(tablets) == 1 && tablets[at] != nil {
		return request
	}
	all := &bepb.QueryTable{}
	for _, id := range slices.Sorted(maps.Keys(tablets)) {
		part := proto.CloneOf(request)
		part.Part, part.Tables[0].Tablets = true, tablets[id]
		all.Parts = append(all.Parts, &bepb.QueryPart{BackendId: id, Query: part})
	}
	return &bepb.QueryRequest{QueryId: request.QueryId, User: request.User, Tables: []*bepb.QueryTable{all}}
}

// Tablet is one that a plain scan reads, at its visible version, and the backends that can.
type Tablet struct {
	ID, Version int64
	Backends    []*meta.Backend
}

// Tablets are those of a plain scan that its conditions leave.
func Tablets(view func(func(*meta.State)), q *Query) (out []Tablet, err error) {
	r := &reader{Query: q}
	view(func(st *meta.State) {
		if _, err = r.read(st); err != nil {
			return
		}
		for _, tb := range r.tables[0] {
			t := Tablet{ID: tb.id, Version: tb.version}
			for _, id := range tb.holders {
				t.Backends = append(t.Backends, st.Backend(id))
			}
			out = append(out, t)
		}
	})
	return out, err
}
