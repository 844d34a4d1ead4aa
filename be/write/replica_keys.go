package write

import (
	"context"
	"slices"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

const (
	// keysBytes bounds the keys in one request to a replica, and keysWait bounds the time of that request.
	keysBytes = 1 << 20
	keysWait  = 30 * time.Second
)

// keysByTablet calls do with the keys of b's rows, each time for as many rows of one tablet as fit into a request.
func keysByTablet(t *meta.Table, epoch uint64, b *block.Block, do func(part sink.TabletRows, keys [][]byte) error) error {
	tablets, err := sink.Distribute(t, epoch, b)
	if err != nil {
		return err
	}
	columns := t.KeyColumns()
	for _, part := range tablets {
		for rest := part.Rows; len(rest) > 0; {
			var keys [][]byte
			for size := 0; size < keysBytes && len(keys) < len(rest); size += len(keys[len(keys)-1]) {
				keys = append(keys, b.AppendKey(nil, columns, int(rest[len(keys)])))
			}
			part.Rows, rest = rest[:len(keys)], rest[len(keys):]
			if err := do(part, keys); err != nil {
				return err
			}
		}
	}
	return nil
}

// askReplicas sends a request to the replicas of a tablet until one answers. It tries this backend first, and suspects last.
func askReplicas[Q, R any](ctx context.Context, w *Writer, t *meta.Tablet, ask func(context.Context, int64, *Q) (*R, error), request *Q) (reply *R, err error) {
	rank := func(r meta.Replica) int {
		if r.BackendID == w.BackendID {
			return -1
		}
		return int(w.Suspicion(r.BackendID))
	}
	for _, replica := range slices.SortedStableFunc(slices.Values(t.Replicas), func(a, b meta.Replica) int { return rank(a) - rank(b) }) {
		if replica.Cloning {
			continue
		}
		call, cancel := context.WithTimeout(ctx, keysWait)
		reply, err = ask(call, replica.BackendID, request)
		cancel()
		if err == nil || ctx.Err() != nil {
			return reply, ctx.Err()
		}
	}
	return nil, doriserr.New(doriserr.FewReplicas, "no replica of tablet %d can look up the keys of the load: %v", t.ID, err)
}

// hasKeys asks a replica of a tablet which keys it has, in the version of its partition or a later one. The reply
// also has the sizes of the stored values of the columns in measure.
func (w *Writer) hasKeys(ctx context.Context, t sink.TabletRows, versions map[int64]int64, keys [][]byte, measure []*bepb.ColumnDesc) (*bepb.HasKeysReply, error) {
	r := &bepb.HasKeysRequest{PartitionId: t.PartitionID, TabletId: t.Tablet.ID, LeastVersion: versions[t.PartitionID], Keys: keys, Measure: measure}
	return askReplicas(ctx, w, t.Tablet, w.HasKeys, r)
}
