package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/rpc/bepb"
	"dorisgo/sql/logical"
)

// walk visits a request and all that it makes, each with its backend.
func walk(r *bepb.QueryRequest, at int64, visit func(r *bepb.QueryRequest, at int64)) {
	visit(r, at)
	for _, t := range r.Tables {
		for _, part := range t.Parts {
			walk(part.Query, part.BackendId, visit)
		}
	}
	for _, s := range r.Shared {
		walk(s.Query, at, visit)
	}
}

// number gives requests that differ only in their tablets the same fragment number.
func (p *Plan) number() {
	numbers := map[string]int32{}
	walk(p.Request, p.Coordinator.ID, func(r *bepb.QueryRequest, _ int64) {
		n, ok := numbers[statement(r)]
		if !ok {
			n = int32(len(numbers))
			numbers[statement(r)] = n
		}
		r.Fragment = n
	})
}

func statement(r *bepb.QueryRequest) string {
	if r.Files != nil {
		return "the files of " + r.Files.Function + "()" // its properties hold secrets
	}
	if r.Sql == "" {
		return "the rows of " + r.Tables[0].Name + " as they are"
	}
	return r.Sql
}

// fragment is the requests of one number.
type fragment struct {
	requests []*bepb.QueryRequest
	backends []int64
}

// Explain describes each fragment: where it runs, its statement, where its relations come
// from and, if there are profiles, what it did on each backend.
func (p *Plan) Explain(profiles []*bepb.FragmentProfile) (lines []string) {
	var all []fragment
	walk(p.Request, p.Coordinator.ID, func(r *bepb.QueryRequest, at int64) {
		if int(r.Fragment) == len(all) {
			all = append(all, fragment{})
		}
		f := &all[r.Fragment]
		f.requests, f.backends = append(f.requests, r), append(f.backends, at)
	})
	for n, f := range all {
		backends := slices.Compact(slices.Sorted(slices.Values(f.backends)))
		lines = append(lines, fmt.Sprintf("PLAN FRAGMENT %d, backends=%d", n, backends), "  "+statement(f.requests[0]))
		for i, t := range f.requests[0].Tables {
			lines = append(lines, "  "+t.Name+": "+p.source(f, i))
			if at := p.tableIndex(t.Name); at >= 0 && len(p.r.Statement.Tables[at].Domain) > 0 {
				lines = append(lines, "    needs "+p.r.Statement.Tables[at].DescribeDomain())
			}
			for _, pattern := range t.Patterns {
				lines = append(lines, fmt.Sprintf("    needs %s like %q", t.Columns[pattern.Column].Name, pattern.Like))
			}
			if t.Unfolded {
				lines = append(lines, "    preaggregation: on")
			}
			if t.Shortcut != nil {
				lines = append(lines, "    shortcut: "+describeShortcut(t))
			}
			lines = append(lines, p.describeViews(t)...)
		}
		for _, id := range backends {
			if line := profileOf(profiles, int32(n), id); line != "" {
				lines = append(lines, line)
			}
		}
	}
	return append(lines, p.r.explainProbes()...)
}

// describeViews says which materialized view a relation may use, and why not the others.
func (p *Plan) describeViews(t *bepb.QueryTable) (lines []string) {
	i := p.tableIndex(t.Name)
	if i < 0 {
		return nil
	}
	ref := &p.r.Statement.Tables[i]
	seen := func(view string) bool { return p.r.Sees == nil || p.r.Sees(ref.DB, view) }
	switch {
	case t.View != nil && seen(ref.View):
		lines = append(lines, "    materialized view: "+ref.View)
	case t.View != nil:
		lines = append(lines, "    materialized view: (hidden)")
	case ref.View != "" && seen(ref.View):
		lines = append(lines, "    materialized view "+ref.View+" is not used: the rows are not grouped where they are stored")
	}
	for _, note := range ref.ViewNotes {
		if seen(note.View) {
			lines = append(lines, fmt.Sprintf("    materialized view %s is not used: %v", note.View, note.Why))
		}
	}
	return lines
}

// tableIndex is the place of a relation among the statement's tables, -1 if it is a fragment's result.
func (p *Plan) tableIndex(name string) int {
	return slices.IndexFunc(p.r.Statement.Tables, func(ref logical.TableRef) bool { return ref.Name == name })
}

// source says where the rows of a fragment's relation come from.
func (p *Plan) source(f fragment, relation int) string {
	t := f.requests[0].Tables[relation]
	if i := slices.IndexFunc(p.Request.Shared, func(s *bepb.SharedQuery) bool { return s.Name == t.Name }); i >= 0 {
		return fmt.Sprintf("SHARED from fragment %d", p.Request.Shared[i].Query.Fragment)
	}
	i := p.tableIndex(t.Name)
	if i < 0 {
		return fmt.Sprintf("GATHER from fragment %d", t.Parts[0].Query.Fragment)
	}
	ref, names := &p.r.Statement.Tables[i], []string(nil)
	for _, c := range ref.Read() {
		names = append(names, c.Name)
	}
	s := fmt.Sprintf("TABLE %s (%s)", strings.TrimPrefix(ref.DB+"."+ref.Table.Name, "."), strings.Join(names, ", "))
	if !p.r.stored(i) {
		return s
	}
	partitions := map[int64]bool{}
	for _, tb := range p.r.tables[i] {
		partitions[tb.part.ID] = true
	}
	s += fmt.Sprintf(", partitions=%d/%d, tablets=%d/%d", len(partitions), len(ref.Table.Partitions), len(p.r.tables[i]), TabletCount(ref.Table))
	if rows := p.r.rows(i); rows > 0 {
		s += fmt.Sprintf(", about %.0f rows in %s", rows, bytesText(p.r.size(i)))
	}
	if ref.Words != nil {
		s += ", inverted index"
	}
	way := "GATHER"
	if len(f.requests) > 1 {
		way = "BROADCAST"
	}
	for _, r := range f.requests {
		if parts := r.Tables[relation].Parts; parts != nil {
			return fmt.Sprintf("%s, %s from fragment %d", s, way, parts[0].Query.Fragment)
		}
	}
	return s
}

// profileOf sums up what a fragment did on a backend, "" if nothing is known.
func profileOf(profiles []*bepb.FragmentProfile, fragment int32, backend int64) string {
	var sum bepb.FragmentProfile
	for _, p := range profiles {
		if p.Fragment != fragment || p.BackendId != backend {
			continue
		}
		sum.BackendId = backend
		sum.RowsRead += p.RowsRead
		sum.Files += p.Files
		sum.BytesRead += p.BytesRead
		sum.RowsReturned += p.RowsReturned
		sum.BytesShipped += p.BytesShipped
		sum.Partitions += p.Partitions
		sum.PartitionsSkipped += p.PartitionsSkipped
		sum.FilesSkipped += p.FilesSkipped
		sum.RowGroups += p.RowGroups
		sum.RowGroupsSkipped += p.RowGroupsSkipped
		sum.InlineRowsets += p.InlineRowsets
		sum.InlineRowsetsSkipped += p.InlineRowsetsSkipped
		sum.EngineFiles += p.EngineFiles
		sum.Summaries += p.Summaries
		sum.S3Requests += p.S3Requests
		sum.S3Bytes += p.S3Bytes
		sum.ShortcutSaved += p.ShortcutSaved
		sum.QueuedUs, sum.ElapsedUs = max(sum.QueuedUs, p.QueuedUs), max(sum.ElapsedUs, p.ElapsedUs)
	}
	if sum.BackendId == 0 {
		return ""
	}
	s3 := ""
	if sum.S3Requests > 0 {
		s3 = fmt.Sprintf(", S3Requests=%d, S3Bytes=%d", sum.S3Requests, sum.S3Bytes)
	}
	return fmt.Sprintf("  backend %d: RowsRead=%d, Files=%d, BytesRead=%d, RowsReturned=%d, BytesShipped=%d, QueueTime=%s, Time=%s, "+
		"Partitions=%d, PartitionsSkipped=%d, FilesSkipped=%d, RowGroups=%d, RowGroupsSkipped=%d, InlineRowsets=%d, InlineRowsetsSkipped=%d, EngineFiles=%d, ShortcutSaved=%d, Summaries=%d",
		backend, sum.RowsRead, sum.Files, sum.BytesRead, sum.RowsReturned, sum.BytesShipped,
		time.Duration(sum.QueuedUs)*time.Microsecond, time.Duration(sum.ElapsedUs)*time.Microsecond,
		sum.Partitions, sum.PartitionsSkipped, sum.FilesSkipped, sum.RowGroups, sum.RowGroupsSkipped, sum.InlineRowsets, sum.InlineRowsetsSkipped, sum.EngineFiles, sum.ShortcutSaved, sum.Summaries) + s3
}
