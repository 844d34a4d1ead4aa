package testcluster

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/meta"
)

// Statements that read and write keep running while a backend joins and another one leaves, and a
// partial update stays open for as long as the moves let it. test/sim has the other loads.
func TestStatementsBesideMoves(t *testing.T) {
	t.Parallel()
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprint(replicas, " replicas"), func(t *testing.T) {
			c := start(t, 1, 3)
			s := connect(t, c, 0)
			rest := fmt.Sprintf(props, 6, replicas, 100)
			created(s, "d", "id INT, n INT NOT NULL, m INT", "UNIQUE KEY(id) "+rest)
			s.exec("CREATE TABLE appended (id INT) " + rest)
			s.exec("CREATE TABLE replaced (id INT) " + rest)
			s.exec(`INSERT INTO t SELECT number, 0, 0 FROM numbers("number" = "60")`)
			ctx, stop := context.WithCancel(t.Context())
			var writers sync.WaitGroup
			defer writers.Wait()
			defer stop()
			var runs [3]int
			for i, statement := range []string{"UPDATE t SET n = n + 1", "INSERT INTO appended SELECT id FROM t", "INSERT OVERWRITE TABLE replaced SELECT id FROM t"} {
				writer := connect(t, c, 0)
				writer.exec("USE d")
				writers.Go(func() {
					for ; runs[i] == 0 || ctx.Err() == nil; runs[i]++ {
						if err := writer.try(statement); err != nil {
							t.Errorf("%s: %v", statement, err)
							return
						}
						time.Sleep(50 * time.Millisecond)
					}
				})
			}
			if err := c.addBackend(t.Context()); err != nil {
				t.Fatal(err)
			}
			added, leaving := c.BEs[3].Node.ID, c.BEs[0].Node.ID
			c.awaitMoves(t, "the new backend has replicas", func(st *meta.State) bool { return st.ReplicasOn(added) >= 2*replicas })
			body, send := io.Pipe()
			defer send.Close()
			load := c.streamLoader(t, 1)
			writers.Go(func() { load(body, "partial_columns", "true", "columns", "id,m") })
			fmt.Fprint(send, "0\t1\n")
			s.exec(fmt.Sprintf(`ALTER SYSTEM DECOMMISSION BACKEND "%d"`, leaving))
			c.awaitMoves(t, "only the table of the open load is left", func(st *meta.State) bool {
				return st.ReplicasOn(leaving) == len(slices.DeleteFunc(slices.Clone(st.TableByName(st.DatabaseByName("d").ID, "t").Partitions[0].Tablets), func(x *meta.Tablet) bool {
					return !slices.ContainsFunc(x.Replicas, func(r meta.Replica) bool { return r.BackendID == leaving })
				}))
			})
			var rows strings.Builder
			for id := range 60 {
				fmt.Fprintf(&rows, "%d\t1\n", id)
			}
			fmt.Fprint(send, rows.String())
			send.Close()
			c.awaitMoves(t, "the backend is empty", func(st *meta.State) bool { return st.ReplicasOn(leaving) == 0 })
			stop()
			writers.Wait()
			s.want("SELECT sum(n), sum(m), (SELECT count(*) FROM appended), (SELECT count(*) FROM replaced) FROM t", fmt.Sprintf("%d,60,%d,60", 60*runs[0], 60*runs[1]))
		})
	}
}

func (c *Cluster) awaitMoves(t *testing.T, what string, done func(*meta.State) bool) {
	t.Helper()
	if !poll(t, 2*time.Minute, func() (ok bool) {
		c.FEs[0].Node.Raft.View(func(st *meta.State) { ok = done(st) })
		return ok
	}) {
		t.Fatalf("it is not so that %s", what)
	}
}
