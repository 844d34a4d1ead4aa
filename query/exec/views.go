package exec

import (
	"context"
	"maps"
	"slices"

	"dorisgo/query/duck"
	"dorisgo/query/exec/summary"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/syntax"
	"dorisgo/storage/tablescan"
	"dorisgo/value/domain"
)

// minScanRows is the size of the smallest scan for which summaries make up for the longer SQL.
const minScanRows = 50_000

// addRows is addScan, but reads the summaries of a materialized view in place of their files if that is faster.
func (f *fragment) addRows(ctx context.Context, in *duck.TableInput, scan *tablescan.Scan, view *bepb.ViewMatch) error {
	if view == nil || f.Summaries == nil {
		return f.addScan(ctx, in, scan)
	}
	s, err := f.withSummaries(ctx, scan, view)
	if err != nil {
		return f.blame(f.pins, err)
	}
	if s == nil {
		return f.addScan(ctx, in, scan)
	}
	for i, b := range in.Blocks {
		in.Blocks[i], err = b.Project(in.Columns, s.rest.Columns)
		if err != nil {
			return err
		}
	}
	in.Columns = s.rest.Columns
	f.unfiltered = f.unfiltered || scan.Words != nil // the scan of the summaries has no searches
	for _, e := range view.Edits {
		f.edits = append(f.edits, syntax.Edit{Pos: int(e.Pos), End: int(e.End), Text: e.Text})
	}
	f.profile.own.Summaries += int64(len(s.summaries.Rowsets()))
	err = f.addScan(ctx, in, s.rest.Scan)
	for _, part := range []estimated{s.summaries, s.ends} {
		if part.division.Units != nil {
			tablescan.Expect(part.division.Units)
			in.Feed = in.Feed.Then(f.feed(part.Scan, part.division))
		}
	}
	return err
}

// summarized is a scan in three parts, which have the columns of the partial aggregates too.
type summarized struct {
	// ends reads summarized files for the slots of time that the query covers only in part. rest reads the rowsets without a summary.
	summaries, ends, rest estimated
}

type estimated struct {
	*tablescan.Scan
	division tablescan.Division
}

// withSummaries returns nil unless summaries at least halve the rows to read: the rewritten aggregates cost more for each row.
func (f *fragment) withSummaries(ctx context.Context, scan *tablescan.Scan, view *bepb.ViewMatch) (*summarized, error) {
	whole, err := scan.Undivided(ctx)
	if err != nil || whole.Rows < minScanRows && !f.Summaries.Eager {
		return nil, err
	}
	set := f.Summaries.Open(view.Key, scan.Rowsets())
	f.summaries = append(f.summaries, set)
	if len(set.Of) == 0 {
		return nil, nil
	}
	s, err := f.splitScan(ctx, scan, view, set)
	if err != nil {
		return nil, err
	}
	if left := s.summaries.division.Rows + s.ends.division.Rows + s.rest.division.Rows; 2*left > whole.Rows && !f.Summaries.Eager {
		return nil, nil
	}
	s.rest.Unlisted = append(s.rest.Unlisted, scan.Unlisted...)
	return s, nil
}

func (f *fragment) splitScan(ctx context.Context, scan *tablescan.Scan, view *bepb.ViewMatch, set *summary.Set) (_ *summarized, err error) {
	var summaries, files, rest []tablescan.Rowset
	for _, rs := range scan.Rowsets() {
		if own := set.Of[rs.Rowset]; own != nil {
			summaries, files = append(summaries, tablescan.Rowset{Tablet: rs.Tablet, Rowset: own}), append(files, rs)
		} else {
			rest = append(rest, rs)
		}
	}
	// To the table's own rowsets, the partials are columns that were added later.
	ofRows := scan.Request
	ofRows.Columns = slices.Clip(ofRows.Columns)
	for _, i := range view.Partials {
		ofRows.Columns = append(ofRows.Columns, set.Partials[i])
	}
	ofSummaries := tablescan.Request{Columns: slices.Clone(ofRows.Columns), Domain: ofRows.Domain}
	for i := range ofSummaries.Columns {
		ofSummaries.Columns[i].Default = nil
	}
	open := func(rowsets []tablescan.Rowset, r tablescan.Request) (part estimated) {
		if err == nil {
			part.Scan, err = tablescan.OpenRowsets(ctx, &f.Cache, rowsets, r)
		}
		if err == nil {
			part.division, err = part.Undivided(ctx)
		}
		return part
	}
	s := &summarized{rest: open(rest, ofRows)}
	if view.Times != nil {
		times := schema.SetFromPB(view.Times, scan.Columns)
		s.ends = open(files, restricted(ofRows, view.Times.Column, times.Complement()))
		ofSummaries = restricted(ofSummaries, view.Times.Column, times)
	}
	s.summaries = open(summaries, ofSummaries)
	return s, err
}

func restricted(r tablescan.Request, column int32, to domain.Set) tablescan.Request {
	r.Domain = maps.Collect(maps.All(r.Domain))
	r.Domain.Restrict(int(column), to)
	return r
}
