package storage

import (
	"context"
	"errors"
	"iter"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// writeMerged writes the file of a flush or compaction: the inputs' rows that are alive
// at the visible version. The inputs are all inline or all files.
func (e *Engine) writeMerged(ctx context.Context, t *tabletState, inputs []*tablet.Rowset, out *tablet.Rowset) (sums []byte, err error) {
	switch {
	case value.Aggregated(out.Columns):
		return e.writeFolded(ctx, t, inputs, out)
	case pk.Unique(out.Columns):
		return e.writeLive(ctx, t, inputs, out)
	default:
		return e.writeUndeleted(ctx, t, inputs, out)
	}
}

// writeKept writes what filters keep of the inputs. That is so many rows of cols.
func (e *Engine) writeKept(ctx context.Context, db pebble.Reader, t *tabletState, inputs []*tablet.Rowset, out *tablet.Rowset,
	cols []value.Column, rows int64, filterOf func(*tablet.Rowset) rowfile.Filter,
) (sums []byte, err error) {
	spec := &rowfile.Spec{Columns: cols, SortKey: rowset.KeyColumns(out.Columns)}
	if inputs[0].Kind == rowset.Inline {
		spec.Blocks = keptInline(ctx, db, inputs, value.Types(spec.Columns), false, filterOf)
	} else {
		for _, in := range inputs {
			spec.Inputs = append(spec.Inputs, rowfile.Input{File: fileOf(t, in), Keep: filterOf(in)})
		}
	}
	if rows < out.Rows {
		out.Rows, out.Bytes = rows, int64(float64(out.Bytes)*float64(rows)/float64(out.Rows))
	}
	return e.writeFile(ctx, t, &out.Record, spec)
}

// keptInline yields several rowsets in one block, since most are tiny. With reuse, a block is valid
// only until the next.
func keptInline(ctx context.Context, db pebble.Reader, inputs []*tablet.Rowset, types []value.Type, reuse bool,
	filterOf func(*tablet.Rowset) rowfile.Filter,
) iter.Seq2[*block.Block, error] {
	const enough = 256 << 10 // bytes
	return func(yield func(*block.Block, error) bool) {
		var failed error
		out, wanted := block.New(types), true
		err := inlineData(ctx, db, inputs, func(rs *tablet.Rowset, data []byte) bool {
			if failed = appendKept(out, rs, data, filterOf(rs)); failed == nil && out.Bytes() >= enough {
				if wanted = yield(out, nil); reuse {
					out.Reset()
				} else {
					out = block.New(types)
				}
			}
			return wanted && failed == nil
		})
		if wanted {
			yield(out, errors.Join(err, failed))
		}
	}
}

func appendKept(out *block.Block, rs *tablet.Rowset, data []byte, keep rowfile.Filter) error {
	if keep == nil {
		_, err := block.DecodeAppend(out, data)
		return err
	}
	b, err := decodeInline(rs, data)
	if err == nil {
		b, err = keep(b, 0)
	}
	if err == nil {
		out.AppendBlock(b)
	}
	return err
}
