package write

import (
	"context"
	"encoding/binary"
	"hash/maphash"
	"strings"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// maxCheckedKeys bounds the memory of distinctKeys to about that of a client's transaction.
const maxCheckedKeys = 10_000_000

// HowToReplace ends the errors of writes that a PRIMARY KEY refuses.
const HowToReplace = `to let rows replace each other, give the table the property "on_duplicate_key" = "replace"`

// commitNewKeys is TxnCommit for rows whose keys must be new. The load's transaction is a table lease, so that no other
// writer can take one of the keys between the check and the commit.
func (w *Writer) commitNewKeys(ctx context.Context, n *TxnLoad, rows groupcommit.Stream) (TxnResult, error) {
	start := time.Now()
	begin := asLease(beginRequest(n.Table, n.RequestID, n.Label, leaseTime, txn.BackendStreaming))
	tx, err := w.Sink.Begin(ctx, begin)
	if err != nil {
		return TxnResult{}, err // a transaction that was begun nevertheless expires
	}
	res, r := TxnResult{TxnID: tx.ID, BeginTime: time.Since(start)}, &Round{w: w, table: n.Table}
	out, err := w.drive(ctx, tx, commitOptions{wait: w.PublishWait, freesLabel: true}, func(error) (p payload, err error) {
		p.written, err = w.underLease(ctx, begin, tx, r, func() (*sink.Written, error) {
			written, err := w.Sink.WriteStream(ctx, tx, r.table, r.absentKeys(distinctKeys(r.table, w.prepareRows(tx, r.table, nil, 0, rows))))
			if err == nil {
				p.filtered, err = n.Written()
			}
			return written, err
		})
		return p, err
	})
	res.Visible = out.State == txn.Visible
	return res, err
}

// absentKeys fails a stream at a key that the table has.
func (r *Round) absentKeys(rows groupcommit.Stream) groupcommit.Stream {
	return func(ctx context.Context) (*block.Block, error) {
		b, err := rows(ctx)
		if err != nil {
			return nil, err
		}
		return b, r.eachStored(b, func(b *block.Block, t sink.TabletRows, keys [][]byte) error {
			reply, err := r.w.hasKeys(ctx, t, r.versions, keys, nil)
			for i, found := range reply.GetFound() {
				if found {
					return DuplicateKey(r.table, b, int(t.Rows[i]))
				}
			}
			return err
		})
	}
}

// distinctKeys fails a stream at a key that it has had before. It keeps 80 bits of each key's hash, with which
// fewer than one in ten billion of the largest streams fails wrongly.
func distinctKeys(t *meta.Table, rows groupcommit.Stream) groupcommit.Stream {
	seen, columns := map[[10]byte]struct{}{}, t.KeyColumns()
	seeds := [...]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}
	var key []byte
	return func(ctx context.Context) (*block.Block, error) {
		b, err := rows(ctx)
		if err != nil {
			return nil, err
		}
		if len(seen)+b.Rows() > maxCheckedKeys {
			return nil, doriserr.New(doriserr.Unsupported, "the PRIMARY KEY of table %s can be checked for at most %d rows at a time: send fewer, or, %s", t.Name, maxCheckedKeys, HowToReplace)
		}
		for row := range b.Rows() {
			var hash [10]byte
			key = b.AppendKey(key[:0], columns, row)
			binary.LittleEndian.PutUint64(hash[:], maphash.Bytes(seeds[0], key))
			binary.LittleEndian.PutUint16(hash[8:], uint16(maphash.Bytes(seeds[1], key)))
			if _, ok := seen[hash]; ok {
				return nil, DuplicateKey(t, b, row)
			}
			seen[hash] = struct{}{}
		}
		return b, nil
	}
}

// DuplicateKey returns MySQL's error for a row whose key is taken.
func DuplicateKey(t *meta.Table, b *block.Block, row int) error {
	var parts []string
	for _, i := range t.KeyColumns() {
		c := b.Col(i)
		parts = append(parts, token.Shown(value.AppendText(nil, c.Type(), c.Raw(row))))
	}
	return doriserr.New(doriserr.DuplicateEntry, "Duplicate entry '%s' for key 'PRIMARY': %s", strings.Join(parts, "-"), HowToReplace)
}
