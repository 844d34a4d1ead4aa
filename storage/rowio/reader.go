package rowio

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"iter"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/internal/filesum"
	"dorisgo/storage/mend"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// Reader reads rowsets as they are stored, dead rows included. Only Store and DB are needed by the
// methods that are given their rowsets. The zero Reader is an empty tablet.
type Reader struct {
	Store *Store
	// DB has the inline rows and the key index.
	DB pebble.Reader
	// Rowsets are the tablet at Version, in version order. They must not be changed.
	Rowsets []*tablet.Rowset
	Version int64
	// Deletes are the predicates of later DELETEs that hide rows, by rowset. It is nil if there are none.
	Deletes map[*tablet.Rowset][]block.Predicate
	// Index is the key index of a UNIQUE tablet. Last is the last version that has changed it, and may be above Version.
	Index pk.Index
	Last  int64
	// Fetch, if it is set, is how an Answer first tries to read a file. It may decline, before any call of Put.
	Fetch func(context.Context, Fetch) (done bool, err error)
}

// Unique reports whether the tablet has a key index.
func (r *Reader) Unique() bool { return len(r.Rowsets) > 0 && pk.Unique(r.Rowsets[0].Columns) }

func (r *Reader) aggregated() bool {
	return len(r.Rowsets) > 0 && value.Aggregated(r.Rowsets[0].Columns)
}

// NeedsFolding reports whether an AGGREGATE tablet may have several rows of a key. It stores the rows
// of loads as they came, and readers and merges fold those of each key into one.
func (r *Reader) NeedsFolding() bool {
	if !r.aggregated() {
		return false
	}
	filled := tablet.WithRows(r.Rowsets)
	return len(filled) > 1 || len(filled) == 1 && filled[0].NeedsFolding()
}

// IndexView opens the key index at Version.
func (r *Reader) IndexView() (*pk.View, error) { return r.Index.View(r.DB, min(r.Version, r.Last)) }

// File is that of a rowset. Readers must also leave out the rows at its Live.DeadPositions.
func (r *Reader) File(rs *tablet.Rowset) rowfile.File {
	f := r.Store.File(rs)
	f.Without = r.Deletes[rs]
	return f
}

// Read yields some columns of all rows of a rowset, in order.
func (r *Reader) Read(ctx context.Context, rs *tablet.Rowset, cols []value.Column) rowfile.Blocks {
	if rs.Kind == rowset.File {
		return r.Store.Codec.Read(ctx, r.Store.File(rs), cols)
	}
	return func(yield func(*block.Block, error) bool) {
		var b *block.Block
		err := r.eachInline(ctx, []*tablet.Rowset{rs}, func(_ *tablet.Rowset, data []byte) (err error) {
			b, err = decodeInline(rs, data)
			return err
		})
		if err == nil {
			b, err = b.Project(rs.Columns, cols)
		}
		yield(b, err)
	}
}

// each visits blocks until the first error.
func each(blocks rowfile.Blocks, visit func(*block.Block) error) error {
	for b, err := range blocks {
		if err == nil {
			err = visit(b)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

var errStopped = errors.New("the reader has stopped")

// sequence yields what walk emits, and then its error, if any.
func sequence[T any](walk func(emit func(T) error) error) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var stopped error
		err := walk(func(item T) error {
			if !yield(item, nil) {
				stopped = errStopped
			}
			return stopped
		})
		if err != nil && stopped == nil {
			yield(*new(T), err)
		}
	}
}

// ReadInline is Read for many inline rowsets. A block has several, since most are tiny, and is valid only until the next.
func (r *Reader) ReadInline(ctx context.Context, rowsets []*tablet.Rowset, cols []value.Column) rowfile.Blocks {
	const enough = 256 << 10 // bytes
	return sequence(func(emit func(*block.Block) error) error {
		out := block.New(value.Types(cols))
		err := r.eachInline(ctx, rowsets, func(rs *tablet.Rowset, data []byte) error {
			if err := appendKept(out, rs, data, keepAll(rs, cols)); err != nil || out.Bytes() < enough {
				return err
			}
			defer out.Reset()
			return emit(out)
		})
		if err != nil {
			return err
		}
		return emit(out)
	})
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

// InlineData are the stored bytes of an inline rowset.
func (r *Reader) InlineData(ctx context.Context, rs *tablet.Rowset) (out []byte, err error) {
	err = r.eachInline(ctx, []*tablet.Rowset{rs}, func(_ *tablet.Rowset, data []byte) error {
		out = bytes.Clone(data)
		return nil
	})
	return out, err
}

// RunsOf prepares rowsets for a fold. It leaves out the rows that Deletes hide.
func (r *Reader) RunsOf(ctx context.Context, rowsets []*tablet.Rowset) (runs []rowfile.Run, _ error) {
	inline := map[*tablet.Rowset]*block.Block{}
	err := r.eachInline(ctx, rowsets, func(rs *tablet.Rowset, data []byte) (err error) {
		inline[rs], err = r.decodeUndeleted(rs, data)
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, rs := range rowsets {
		run := rowfile.Run{Rows: inline[rs], Columns: rs.Columns, Bytes: rs.Bytes, Rank: cmp.Or(rs.CountsAs, rs.End)}
		if rs.Kind == rowset.File {
			run.File = r.File(rs)
		}
		runs = append(runs, run)
	}
	return runs, nil
}

// eachInline visits the data of those rowsets that are inline, in their order, until the first error.
func (r *Reader) eachInline(ctx context.Context, rowsets []*tablet.Rowset, visit func(*tablet.Rowset, []byte) error) (err error) {
	if len(rowsets) == 0 {
		return nil
	}
	prefix := record.Key(record.KeyData, rowsets[0].TabletID)
	it, err := r.DB.NewIterWithContext(ctx, &pebble.IterOptions{LowerBound: prefix, UpperBound: record.PrefixEnd(prefix)})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, it.Close()) }()
	for _, rs := range rowsets {
		if rs.Kind != rowset.Inline {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		k := record.DataKey(rs.TabletID, rs.TxnID, rs.ID)
		// The second seek finds the block mended, if it can be: see disk.Root.checkTable.
		found := it.SeekGE(k) || pebble.IsCorruptionError(it.Error()) && it.SeekGE(k)
		if !found || string(it.Key()) != string(k) {
			if err := it.Error(); mend.IOError(err) {
				return damaged(rs, filesum.Unreadable)
			} else if err != nil {
				return err
			}
			return damaged(rs, "missing")
		}
		data, err := it.ValueAndErr()
		if err != nil {
			return err
		}
		if int64(len(data)) != rs.Bytes || rowset.Checksum(data) != rs.Checksum {
			return damaged(rs, "damaged")
		}
		if err := visit(rs, data); err != nil {
			return err
		}
	}
	return nil
}

func decodeInline(rs *tablet.Rowset, data []byte) (*block.Block, error) {
	b := block.New(value.Types(rs.Columns))
	if _, err := block.DecodeAppend(b, data); err != nil {
		return nil, damaged(rs, "unreadable: "+err.Error())
	}
	return b, nil
}

func (r *Reader) decodeUndeleted(rs *tablet.Rowset, data []byte) (*block.Block, error) {
	b, err := decodeInline(rs, data)
	if err != nil || len(r.Deletes[rs]) == 0 {
		return b, err
	}
	return b.Without(rs.Columns, r.Deletes[rs])
}
