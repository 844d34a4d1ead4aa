package exec

import (
	"cmp"
	"context"
	"log/slog"

	"dorisgo/block"
	"dorisgo/query/duck"
	"dorisgo/query/exec/shortcut"
	"dorisgo/rpc/bepb"
	"dorisgo/storage/tablescan"
	"dorisgo/value"
)

// addByShortcut is addTablets for a relation with a shortcut, which pins only the tablets that it needs.
func (f *fragment) addByShortcut(ctx context.Context, in *duck.TableInput, t *bepb.QueryTable) error {
	defer duck.Measure(ctx)()
	scan, err := f.openScan(ctx, t, nil)
	if err != nil {
		return err
	}
	taken, err := shortcut.Take(ctx, shortcut.Source{
		Table: t, Scan: scan, Pin: f.pinAll, Logger: cmp.Or(f.Logger, slog.Default()), Measure: duck.Measure,
		Filter: func(ctx context.Context, cols []value.Column, rows *block.Block) (*block.Block, error) {
			return f.filter(ctx, t.Shortcut.Filter, duck.TableInput{Name: t.Name, Columns: cols, Blocks: []*block.Block{rows}, Prefiltered: true})
		},
	})
	if err != nil {
		return f.blame(f.pins, err)
	}
	f.profile.own.ShortcutSaved += int64(taken.Saved)
	if taken.Rows.Rows() > 0 {
		in.Blocks = append(in.Blocks, taken.Rows)
	}
	if taken.InOrder {
		d := tablescan.Division{Units: scan.Units}
		for _, u := range d.Units {
			d.Rows += int64(u.Rows)
		}
		tablescan.Expect(d.Units)
		in.Feed, scan.Units = f.feed(scan, d), nil
	}
	return f.addRows(ctx, in, scan, t.View)
}

// filter returns the result of a SELECT * of a few rows.
func (e *Executor) filter(ctx context.Context, sql string, in duck.TableInput) (*block.Block, error) {
	q := &duck.Query{SQL: sql, Tables: []duck.TableInput{in}, Types: value.Types(in.Columns), Unjoined: true}
	passed := block.New(q.Types)
	return passed, e.compute(ctx, q, nil, func(c *bepb.QueryChunk) (err error) {
		if c.Block != nil {
			_, err = block.DecodeAppend(passed, c.Block)
		}
		return err
	})
}
