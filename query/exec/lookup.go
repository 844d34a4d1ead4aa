package exec

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/storage"
	"dorisgo/storage/pk"
)

// Lookup reads rows by key. It takes no slot in the queue, and does not change r.
func (e *Executor) Lookup(ctx context.Context, r *bepb.LookupRequest) (reply *bepb.LookupReply, err error) {
	defer doriserr.Catch(cmp.Or(e.Logger, slog.Default()), &err)
	reply = &bepb.LookupReply{Reads: make([]*bepb.LookupRows, len(r.Reads))}
	room := r.MostBytes
	for i, read := range r.Reads {
		if reply.Reads[i], err = e.lookupTable(ctx, read, int(min(room, read.MostBytes))); err != nil {
			return nil, err
		}
		room -= int64(len(reply.Reads[i].Blocks))
	}
	return reply, nil
}

// lookupBlocks hold the rows of a tablet until they are encoded, up to keptLookupBytes each.
var lookupBlocks = sync.Pool{New: func() any { return new(block.Block) }}

const keptLookupBytes = 64 << 10

func (e *Executor) lookupTable(ctx context.Context, r *bepb.TableLookup, room int) (*bepb.LookupRows, error) {
	var blocks []byte
	cols, left := schema.FromPB(r.Columns), r.MostRows
	spare := lookupBlocks.Get().(*block.Block)
	defer func() {
		if spare.MemSize() <= keptLookupBytes {
			lookupBlocks.Put(spare)
		}
	}()
	for _, t := range r.Tablets {
		at := t.Tablet
		l := storage.Lookup{PartitionID: at.PartitionId, TabletID: at.TabletId, Version: at.Version, Columns: cols, MaxBytes: max(1, room-len(blocks)), Spare: spare}
		rows, err := storage.WhenPublished(ctx, e.Storage, storage.PublishWait(at.Alternatives), func() (*block.Block, error) {
			return e.lookupTablet(ctx, l, r, t.Keys, left)
		})
		switch {
		case doriserr.Is(err, doriserr.ExceededLimit), err == nil && int64(rows.Rows()) > left:
			return &bepb.LookupRows{TooLarge: true}, nil
		case err != nil:
			return nil, e.failed(at.TabletId, err)
		case rows.Rows() > 0:
			blocks = slices.Grow(blocks, rows.Bytes()+2*len(cols))
			blocks, left = block.AppendEncoded(blocks, rows), left-int64(rows.Rows())
		}
	}
	return &bepb.LookupRows{Blocks: blocks}, nil
}

// lookupTablet returns more than most rows if there are more.
func (e *Executor) lookupTablet(ctx context.Context, l storage.Lookup, r *bepb.TableLookup, keys [][]byte, most int64) (*block.Block, error) {
	if len(keys) > 0 {
		rows, _, err := e.Storage.RowsByKey(ctx, l, keys)
		return rows, err
	}
	limit := most + 1
	if r.Limit > 0 {
		limit = min(limit, r.Limit)
	}
	return e.Storage.RowsInRange(ctx, l, pk.Range{From: r.From, To: r.To, Descending: r.Descending}, int(limit))
}
