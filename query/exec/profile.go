package exec

import (
	"context"
	"sync"

	"google.golang.org/protobuf/proto"

	"dorisgo/block"
	"dorisgo/query/duck"
	"dorisgo/rpc/bepb"
	"dorisgo/storage"
	"dorisgo/storage/cold"
	"dorisgo/storage/tablescan"
	"dorisgo/storage/tablet"
)

// profile collects the counters of a request and of the requests that it made.
type profile struct {
	own      bepb.FragmentProfile
	counters tablescan.Counters
	traffic  cold.Traffic

	mu     sync.Mutex
	others []*bepb.FragmentProfile
}

// returning wraps send to count the rows.
func (p *profile) returning(send sender) sender {
	return func(c *bepb.QueryChunk) error {
		if c.Block != nil {
			n, err := block.DecodeRows(c.Block)
			if err != nil {
				return err
			}
			p.own.RowsReturned += int64(n)
		}
		return send(c)
	}
}

// receiving wraps take for another request's result, and keeps the profiles at its end.
func (p *profile) receiving(r *bepb.QueryRequest, remote bool, take sender) sender {
	shipped := 0
	return func(c *bepb.QueryChunk) error {
		if c.Profiles == nil {
			shipped += proto.Size(c)
			return take(c)
		}
		if remote {
			c.Profiles[0].BytesShipped = int64(shipped + proto.Size(r))
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.others = append(p.others, c.Profiles...)
		return nil
	}
}

// counts reports whether the reads are counted, for a profile or a bill.
func (f *fragment) counts() bool { return f.request.Profile || !f.request.Background }

// countWhole counts the rowsets that are read without the statement's scan, and without the engine.
func (f *fragment) countWhole(ctx context.Context, in *duck.TableInput, s *storage.Snapshot, rowsets ...*tablet.Rowset) error {
	if !f.counts() {
		return nil
	}
	for _, stored := range rowsets {
		rs := tablescan.Rowset{Tablet: s, Rowset: stored}
		if rs.Inline() {
			f.countInline(rs)
			continue
		}
		layout, err := f.Cache.Layout(ctx, rs)
		if err != nil {
			return f.blame(f.pins, err)
		}
		f.profile.counters.NoteColumns(rs, layout, in.Columns)
	}
	return nil
}

// countInline counts an inline rowset that is decoded whole.
func (f *fragment) countInline(rs tablescan.Rowset) {
	if f.counts() {
		f.profile.counters.NoteInline(rs)
	}
}

// countReads sums up what the request has read of its tablets, and what it has not.
func (f *fragment) countReads(ctx context.Context) error {
	sum, err := f.profile.counters.Totals(ctx, &f.Cache, f.pins)
	if err != nil {
		return f.blame(f.pins, err)
	}
	partitions := map[int64]bool{}
	for _, t := range f.request.Tables {
		for _, tablet := range t.Tablets {
			partitions[tablet.PartitionId] = true
		}
	}
	p := &f.profile.own
	p.RowsRead, p.BytesRead = sum.Rows, sum.Bytes
	p.S3Requests, p.S3Bytes = f.profile.traffic.Requests.Load(), f.profile.traffic.Bytes.Load()
	p.Partitions, p.PartitionsSkipped = int64(len(sum.Partitions)), int64(len(partitions)-len(sum.Partitions))
	p.Files, p.FilesSkipped = sum.Files.Read, sum.Files.Skipped
	p.RowGroups, p.RowGroupsSkipped = sum.RowGroups.Read, sum.RowGroups.Skipped
	p.InlineRowsets, p.InlineRowsetsSkipped = sum.Inline.Read, sum.Inline.Skipped
	return nil
}

// chunk ends a result; the request's own profile comes first.
func (p *profile) chunk() *bepb.QueryChunk {
	return &bepb.QueryChunk{Profiles: append([]*bepb.FragmentProfile{&p.own}, p.others...)}
}
