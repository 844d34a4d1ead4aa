package groupcommit

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const hourMs = 3_600_000

// TestFlush: the group with the rows is committed, and the empty one after it stays open for the next writer.
func TestFlush(t *testing.T) {
	bubble(t, func(t *testing.T) {
		p := startPaced(t, nil)
		defer p.end()
		tb := tableWithInterval(1, hourMs)
		first := p.mustAdd(newLoad(tb, true, 0, 1))
		if empty := p.Flush(t.Context(), 1, first.TxnID-1); len(empty) > 0 || !p.f.open(first.TxnID) {
			t.Errorf("a reader of earlier groups hears of %q, or has a later one sealed", empty)
		}
		if empty := p.Flush(t.Context(), 1, first.TxnID); len(empty) > 0 || p.f.open(first.TxnID) {
			t.Errorf("%q are empty, or the group with a row is open", empty)
		}
		start := time.Now()
		empty := p.Flush(t.Context(), 1, first.TxnID+1)
		next := p.mustAdd(newLoad(tb, true, 1, 1))
		if !slices.Equal(empty, []string{next.Label}) || time.Since(start) > 0 {
			t.Errorf("%q were empty, and the next load joined %s after %s", empty, next.Label, time.Since(start))
		}

		// That load has had the third group begun, which takes 2 ms.
		p.with(func() { p.takes["Commit"] = time.Second })
		start = time.Now()
		empty = p.Flush(t.Context(), 1, next.TxnID+1)
		took := time.Since(start)
		if third := p.mustAdd(newLoad(tb, true, 2, 1)); !slices.Equal(empty, []string{third.Label}) || took != flushWait {
			t.Errorf("beside a slow commit, %q were empty after %s, and the next load joined %s", empty, took, third.Label)
		}
	})
}

// TestFlushOfManyTables: their seals are rationed, and none is forgotten.
func TestFlushOfManyTables(t *testing.T) {
	bubble(t, func(t *testing.T) {
		const tables = 100
		p := startPaced(t, nil)
		defer p.end()
		var acks []Ack
		for i := range int64(tables) {
			acks = append(acks, p.mustAdd(newLoad(tableWithInterval(i+1, hourMs), true, i, 1)))
		}
		for i, ack := range acks {
			go p.Flush(t.Context(), int64(i+1), ack.TxnID)
		}
		time.Sleep(tables * sealSpacing)
		synctest.Wait()
		if n := p.seals(SealReader); n != tables {
			t.Errorf("%d groups of %d were committed", n, tables)
		}
	})
}

// TestFlushAfterARestart: the group of a WAL is not empty, whether that was read or not.
func TestFlushAfterARestart(t *testing.T) {
	bubble(t, func(t *testing.T) {
		fs, f := vfs.NewMem(), newFSM(t)
		n := start(t, fs, f, nil)
		ack := n.mustAdd(newLoad(tableWithInterval(1, hourMs), true, 0, 1))
		n.die()
		n = unscanned(t, fs, f.newIncarnation, nil)
		defer n.end()
		before := n.Flush(t.Context(), 1, ack.TxnID)
		if err := n.Recover(t.Context()); err != nil {
			t.Fatal(err)
		}
		if after := n.Flush(t.Context(), 1, ack.TxnID); len(before)+len(after) > 0 {
			t.Errorf("%q are empty before the scan, and %q after it", before, after)
		}
	})
}
