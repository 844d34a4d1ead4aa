package raftfsm

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// slowLog takes a millisecond for each write.
type slowLog struct{ store }

func (l slowLog) StoreLogs(entries []*raft.Log) error {
	time.Sleep(time.Millisecond)
	return l.store.StoreLogs(entries)
}

// Commands that come while an entry is under way share the next one, and each gets its own
// answer.
func TestCommandsShareEntries(t *testing.T) {
	const commands = 50
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 1, func(c *Config) {
			c.Memory = &Memory{Log: slowLog{raft.NewInmemStore()}, Snapshots: raft.NewInmemSnapshotStore()}
		})
		defer g.close(t)
		time.Sleep(time.Second)
		n, before := g.nodes[0], g.nodes[0].LastIndex()
		var wg sync.WaitGroup
		for id := range int64(commands + 1) {
			wg.Go(func() {
				_, err := n.Propose(t.Context(), &meta.AbortTxn{TxnID: id})
				if err == nil || !strings.Contains(err.Error(), fmt.Sprintf("[%d] not found", id)) {
					t.Errorf("the abort of %d got %v", id, err)
				}
			})
			synctest.Wait()
		}
		wg.Wait()
		if got := n.LastIndex() - before; got != 2 {
			t.Errorf("%d entries, want 2", got)
		}
	})
}

// Behind an entry that is under way, four commands of half the limit each wait, and the caller of a fifth gives up.
func TestSharedEntriesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, 1, func(c *Config) {
			c.Memory = &Memory{Log: slowLog{raft.NewInmemStore()}, Snapshots: raft.NewInmemSnapshotStore()}
		})
		defer g.close(t)
		time.Sleep(time.Second)
		n, before := g.nodes[0], g.nodes[0].LastIndex()
		hasty, giveUp := context.WithCancel(t.Context())
		var wg sync.WaitGroup
		for id, ctx := range append(slices.Repeat([]context.Context{t.Context()}, 5), hasty) {
			wg.Go(func() {
				_, err := n.Propose(ctx, &meta.AbortTxn{TxnID: int64(id), Reason: strings.Repeat("x", maxSharedBytes/2)})
				if doriserr.Is(err, doriserr.Unknown) != (ctx == hasty) {
					t.Errorf("the abort of %d got %v", id, err)
				}
			})
			synctest.Wait()
		}
		giveUp()
		wg.Wait()
		time.Sleep(10 * time.Millisecond)
		if got := n.LastIndex() - before; got != 3 {
			t.Errorf("%d entries, want 3", got)
		}
	})
}

// A begin follows a command in its entry, whatever becomes of that command. It gets no entry of its own.
func TestABeginSharesAnEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := raft.NewInmemStore()
		g := newGroup(t, 1, func(c *Config) {
			c.Memory = &Memory{Log: log, Snapshots: raft.NewInmemSnapshotStore()}
		})
		defer g.close(t)
		time.Sleep(time.Second)
		n, before := g.nodes[0], g.nodes[0].LastIndex()
		_, err := n.ProposeAndBegin(t.Context(), &meta.AbortTxn{TxnID: 7}, &meta.BeginTxn{Label: "next"})
		if err == nil || !strings.Contains(err.Error(), "[7] not found") {
			t.Errorf("the abort got %v", err)
		}
		synctest.Wait()
		var entry raft.Log
		if err := log.GetLog(before+1, &entry); err != nil {
			t.Fatal(err)
		}
		commands, err := meta.DecodeEntry(entry.Data)
		if len(commands) != 2 || n.LastIndex() != before+1 || meta.CommandName(commands[0]) != "abort_txn" {
			t.Errorf("%d entries, and the first has %v, %v", n.LastIndex()-before, commands, err)
		}
	})
}
