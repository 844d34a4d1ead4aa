package be

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/be/catalog"
	"dorisgo/be/write"
	"dorisgo/meta"
)

// TestALoadRightAfterTruncate: the backend planned it knowing none, or only the first, of
// the statement's two steps.
func TestALoadRightAfterTruncate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		f, n := oneNode(t, "c")
		defer f.close()
		defer kill(n)
		defer cancel()
		for i, way := range []string{"alone", "alone", "grouped", "grouped", "large", "large", "late catalog", "late catalog"} {
			load := normalLoad(f, string(rune('a'+i)), i, 3, io.EOF)
			raised, _ := f.Propose(ctx, &meta.RaiseTableEpoch{TableID: theTable(f).ID})
			if i%2 == 1 {
				load.Table = theTable(f)
			}
			_, err := f.Propose(ctx, &meta.TruncateTable{TableID: raised.ID, Epoch: raised.Epoch})
			if err != nil {
				t.Fatal(err)
			}
			tables, o := &write.Resolver{Catalog: n.Catalog, Sink: n.Sink, Self: n.Resolver.Self, Guard: n.Resolver.Guard}, n.Writer.Options
			o.Tables = tables
			l := write.NewWriter(o)
			switch way {
			case "late catalog":
				tables.Catalog = catalog.New()
				time.AfterFunc(time.Second, func() { tables.Catalog.Follow(ctx, n.cfg.Leader, n.ID, f.logger) })
				fallthrough
			case "alone":
				_, err = l.TxnCommit(ctx, load)
			case "grouped":
				_, err = l.GroupCommit(ctx, &write.GroupLoad{Table: load.Table, RequestID: load.RequestID, Block: load.Blocks.(*blocks).list[0]})
			case "large":
				_, err = l.GroupCommit(ctx, &write.GroupLoad{Table: load.Table, RequestID: load.RequestID, Own: load.Blocks})
			}
			if err != nil {
				t.Errorf("%s, %d steps known: %v", way, i%2, err)
			} else if ids, err := readAll(ctx, f, n); len(ids) != 3 {
				t.Errorf("%s, %d steps known: rows %v, %v", way, i%2, ids, err)
			}
			time.Sleep(time.Minute) // spare groups end
		}
	})
}
