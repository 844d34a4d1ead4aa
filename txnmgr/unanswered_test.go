package txnmgr

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// TestAnUnansweredCommitIsPublished: it reaches the log after its caller has left, and no other commit follows.
func TestAnUnansweredCommitIsPublished(t *testing.T) {
	for _, kind := range []string{"commit", "second phase by id", "second phase by label"} {
		for late, within := range map[time.Duration]time.Duration{0: 10 * time.Millisecond, time.Minute: time.Second} {
			t.Run(fmt.Sprint(kind, " after ", late), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					c := newCluster(t, 1)
					table, label := c.table("t1"), fmt.Sprintf("l%d", c.AppliedIndex())
					commit := c.begin("t1")
					var command meta.Command = commit
					finish := &meta.FinishTwoPhase{DBID: table.DBID, TxnID: commit.TxnID, Commit: true}
					if kind == "second phase by label" {
						finish.TxnID, finish.Label = 0, label
					}
					if kind != "commit" {
						commit.TwoPhase, command = true, finish
						c.do(commit)
					}
					c.refuse = func(proposed meta.Command) error {
						if proposed == command {
							return doriserr.New(doriserr.Unknown, "the caller has left")
						}
						return nil
					}
					m := c.manager()
					defer lead(m, 1)()
					synctest.Wait()
					var err error
					if kind == "commit" {
						_, err = m.Commit(t.Context(), commit, time.Minute)
					} else {
						_, err = m.Finish(t.Context(), finish, time.Minute)
					}
					if !doriserr.Is(err, doriserr.Unknown) {
						t.Fatalf("error %v, want Unknown", err)
					}
					synctest.Wait()
					time.Sleep(late)
					c.do(command)
					time.Sleep(within)
					synctest.Wait()
					if got := c.be(onlyID(c)).published[table.Partitions[0].ID]; got != 2 {
						t.Errorf("version %d is published after %v, want 2", got, within)
					}
				})
			})
		}
	}
}
