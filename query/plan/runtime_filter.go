package plan

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/logical"
	"dorisgo/sql/partition"
	"dorisgo/value/domain"
)

// Runner runs a plan with a small result, and returns its rows and profiles.
type Runner func(*Plan) (*block.Block, []*bepb.FragmentProfile, error)

const (
	// maxProbes bounds the queries that fetch the values of one statement's runtime filters.
	maxProbes = 8
	// A probe may read one row for every probePayOff rows of the table that it filters. Up to fewRows cost
	// no more than the query itself, and so need only be fewer than half of that table's.
	probePayOff = 32
	fewRows     = 10_000
	// A table without conditions usually has all keys of the other. One of up to listRows may be a list of wanted keys.
	listRows = 256
)

// probe is a query for the values of runtime filters.
type probe struct {
	plan     *Plan
	profiles []*bepb.FragmentProfile
	// values is nil if it has not run, or has failed.
	values *block.Column
	// effects say what became of each filter.
	effects []string
}

// filter applies the runtime filters that are worth their queries. The cheapest come first, so that a
// filter passes along a chain of joins. One whose query fails is left out: the statement may not need that value.
func (r *reader) filter() {
	filters := slices.DeleteFunc(r.Statement.RuntimeFilters(), func(f *logical.RuntimeFilter) bool { return !r.mayFilter(f) })
	if len(filters) == 0 {
		return
	}
	slices.SortStableFunc(filters, func(a, b *logical.RuntimeFilter) int { return cmp.Compare(r.probeRows(a), r.probeRows(b)) })
	r.ownTables()
	narrowed := map[int]bool{}
	for _, f := range filters {
		restricted := !f.Direct || narrowed[f.Reads[0]] || r.Statement.Tables[f.Reads[0]].Pushed != ""
		if !r.worthProbing(f, restricted) {
			continue
		}
		if p := r.probeFor(f); p != nil {
			p.effects = append(p.effects, r.apply(f, p.values))
			narrowed[f.Table] = narrowed[f.Table] || restricted
		}
	}
}

// ownTables lets the reader change the statement's tables, which a later plan reads at other versions.
func (r *reader) ownTables() {
	r.Query = new(*r.Query)
	r.Statement = new(*r.Statement)
	r.Statement.Tables = slices.Clone(r.Statement.Tables)
}

func (r *reader) mayFilter(f *logical.RuntimeFilter) bool {
	ref := &r.Statement.Tables[f.Table]
	_, listed := ref.Domain.Discrete(f.Column)
	// The summaries of a materialized view may lack the column.
	return len(r.tables[f.Table]) > 0 && !listed && ref.View == "" && !slices.ContainsFunc(f.Reads, func(i int) bool { return !r.stored(i) })
}

// probeRows is about how many rows the query of a filter reads.
func (r *reader) probeRows(f *logical.RuntimeFilter) (rows float64) {
	for _, i := range f.Reads {
		s := r.Statement.Tables[i].Shortcut
		if stopsEarly := s != nil && len(s.GetSummary().GetKeys()) == 0; f.Direct || !stopsEarly {
			rows += min(r.storedRows(i), namedKeys(&r.Statement.Tables[i]))
		}
	}
	return rows
}

// namedKeys is how many keys of a UNIQUE KEY table its domain allows, which the scan looks up. It is infinite unless they are listed.
func namedKeys(ref *logical.TableRef) float64 {
	keys := 1.0
	for _, column := range ref.Table.KeyColumns() {
		set, listed := ref.Domain.Discrete(column)
		if !listed {
			return math.Inf(1)
		}
		keys *= float64(len(set.Ranges))
	}
	if ref.Table.Keys != meta.UniqueKeys {
		return math.Inf(1)
	}
	return keys
}

// worthProbing takes a table whose size is not reported yet for one that suits.
func (r *reader) worthProbing(f *logical.RuntimeFilter, restricted bool) bool {
	cost, saved := r.probeRows(f), r.storedRows(f.Table)
	switch {
	case len(r.tables[f.Table]) == 0, !restricted && cost > listRows:
		return false
	case cost <= fewRows:
		return saved == 0 || 2*cost < saved
	}
	return probePayOff*cost <= saved
}

// probeFor plans the query of a filter and runs it, unless another filter has the same. It returns nil if that is not possible.
func (r *reader) probeFor(f *logical.RuntimeFilter) *probe {
	values := f.Values()
	if values == nil {
		return nil
	}
	if i := slices.IndexFunc(r.probes, func(p *probe) bool { return p.plan.Request.Sql == values.SQL }); i >= 0 {
		return r.probes[i]
	}
	if len(r.probes) == maxProbes {
		return nil
	}
	own := &reader{Query: r.Query, tables: slices.Clone(r.tables), written: r.written, level: r.level, at: r.at, coordinating: r.coordinating, gathers: map[string]float64{}}
	own.ownTables()
	if f.Direct { // the statement may choose other first rows
		ref := &own.Statement.Tables[f.Reads[0]]
		ref.Shortcut, ref.First = nil, ""
	}
	plan, err := own.plan(values)
	if err != nil || plan.check() != nil {
		return nil
	}
	p := &probe{plan: plan}
	r.probes = append(r.probes, p)
	if r.Run == nil {
		return p
	}
	rows, profiles, err := r.Run(plan)
	if err == nil {
		p.values, p.profiles = rows.Col(0), profiles
	}
	return p
}

// apply narrows a table by the values of a filter, and says what became of it.
func (r *reader) apply(f *logical.RuntimeFilter, values *block.Column) string {
	ref := &r.Statement.Tables[f.Table]
	name := ref.Name + "." + ref.Table.Columns[f.Column].Name
	switch {
	case r.Run == nil:
		return "for " + name
	case values == nil:
		return "for " + name + " is not used: its query has failed"
	}
	set, ok := f.Solve(values)
	if !ok {
		return "for " + name + " is not used: its values are too many or too long"
	}
	ref.Domain = maps.Collect(maps.All(ref.Domain))
	ref.Domain.Restrict(f.Column, set)
	r.tables[f.Table] = pruned(ref.Table, r.tables[f.Table], ref.Domain)
	return fmt.Sprintf("for %s in %s", name, set)
}

// pruned returns the tablets that may have rows within a domain.
func pruned(t *meta.Table, tablets []*tablet, within domain.Columns) []*tablet {
	var parts []*meta.Partition
	for _, tb := range tablets {
		parts = append(parts, tb.part)
	}
	kept, buckets := map[*meta.Partition]bool{}, bucketsWithin(t, within)
	for _, part := range partition.Prune(t, slices.Compact(parts), within) {
		kept[part] = true
	}
	return slices.DeleteFunc(slices.Clone(tablets), func(tb *tablet) bool { return !kept[tb.part] || !buckets(tb.part, tb.slot.bucket) })
}

// explainProbes describes each probe: its filters, and its plan.
func (r *reader) explainProbes() (lines []string) {
	for _, p := range r.probes {
		for _, effect := range p.effects {
			lines = append(lines, "RUNTIME FILTER "+effect)
		}
		for _, line := range p.plan.Explain(p.profiles) {
			lines = append(lines, "  "+line)
		}
	}
	return lines
}
