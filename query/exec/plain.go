package exec

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/query/duck"
	"dorisgo/storage"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablescan"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// addPlain adds all rows of some tablets to a relation. It skips nothing and reads no values from the
// cache, so that the answers of other scans can be compared with it. It does share their positions of dead rows.
func (f *fragment) addPlain(ctx context.Context, in *duck.TableInput, tablets pins) (err error) {
	cache := &tablescan.Cache{Limit: backgroundCacheBytes}
	for i := 0; i < len(tablets) && err == nil; i++ {
		if s := tablets[i]; s.NeedsFolding() {
			err = f.addRuns(ctx, in, s, tablet.WithRows(s.Rowsets), nil)
		} else {
			err = f.addWhole(ctx, in, s, cache)
		}
	}
	return err
}

func (f *fragment) addWhole(ctx context.Context, in *duck.TableInput, s *storage.Snapshot, cache *tablescan.Cache) error {
	if slices.ContainsFunc(s.Rowsets, func(rs *tablet.Rowset) bool { return rs.Kind == rowset.Inline }) {
		in.Rows = then(in.Rows, f.inlineRows(ctx, s, in.Columns))
	}
	for _, stored := range s.Rowsets {
		rs := tablescan.Rowset{Tablet: s, Rowset: stored}
		if rs.Inline() {
			f.countInline(rs)
			continue
		}
		if rs.Rows == 0 { // a scan without units cannot tell whether the file is split
			continue
		}
		scan, err := tablescan.OpenRowsets(ctx, cache, []tablescan.Rowset{rs}, tablescan.Request{Columns: in.Columns})
		if err != nil {
			return f.blame(f.pins, err)
		}
		if rs.Cold() || scan.ReadsSplit() { // the engine cannot read it
			if err := f.countWhole(ctx, in, s, stored); err != nil {
				return err
			}
			tablescan.Expect(scan.Units)
			in.Rows = then(in.Rows, f.feed(scan, tablescan.Division{Units: scan.Units, Rows: rs.Rows}).Blocks(ctx, len(in.Columns)))
			continue
		}
		if err := f.addFile(ctx, in, rs); err != nil {
			return err
		}
	}
	return nil
}

// inlineRows yields the live rows of each inline rowset as a block of cols.
func (e *Executor) inlineRows(ctx context.Context, s *storage.Snapshot, cols []value.Column) rowBlocks {
	return func(yield func(*block.Block, error) bool) {
		for rs, err := range s.Inline(ctx) {
			if err != nil {
				yield(nil, e.failed(s.TabletID, err))
				return
			}
			if rs.Rows.Rows() == 0 {
				continue
			}
			b, err := rs.Rows.Project(rs.Columns, cols)
			if !yield(b, err) || err != nil {
				return
			}
		}
	}
}
