package sim

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"dorisgo/rpc/fepb"
)

// A write gets id 1 and stalls before it begins, and another client inserts that id. Neither row may replace the other.
func TestAStalledWriteKeepsNoIDThatWasTaken(t *testing.T) {
	insert := func(mode, statement string) func(*client, string) error {
		return func(cl *client, table string) error {
			return cl.execAll([]string{"SET group_commit = " + mode, fmt.Sprintf(statement, table)})
		}
	}
	stream := func(mode string) func(*client, string) error {
		return func(cl *client, table string) error {
			reply, err := cl.put(nil, table+"/_stream_load", map[string]string{"group_commit": mode, "columns": "v"}, "1\n", 0)
			if err == nil && reply.Status != "Success" {
				err = errors.New(reply.Message)
			}
			return err
		}
	}
	const plain = "INSERT INTO d.%s (v) VALUES (1)"
	simulate(t, defaults, func(c *cluster) {
		follower := c.others(c.leader())[0] // the leader asks no other node for ids
		for i, tc := range []struct {
			name, interval string
			write          func(*client, string) error
			// again says that the write is stored with another id. Otherwise it must fail.
			again bool
			// rival is the verb of the other client's statement.
			rival string
		}{
			{"an INSERT", "auto", insert("off_mode", plain), true, "INSERT"},
			{"an INSERT in a draft group", "auto", insert("sync_mode", plain), true, "INSERT"},
			{"an INSERT in a sync group", "100", insert("sync_mode", plain), true, "INSERT"},
			{"an async INSERT", "100", insert("async_mode", plain), true, "INSERT"},
			{"an INSERT before an INSERT IGNORE", "auto", insert("off_mode", plain), true, "INSERT IGNORE"},
			{"an INSERT before a REPLACE", "100", insert("async_mode", plain), true, "REPLACE"},
			{"an upsert", "auto", insert("off_mode", "REPLACE INTO d.%s (v) VALUES (1)"), false, "INSERT"},
			{"a load", "auto", stream("off_mode"), false, "INSERT"},
			{"an async load", "100", stream("async_mode"), false, "INSERT"},
		} {
			table, rival := fmt.Sprint("numbered", i), c.clientOf(c.leader())
			rival.mustExec(fmt.Sprintf(`CREATE TABLE d.%s (id BIGINT AUTO_INCREMENT PRIMARY KEY, v BIGINT)
				PROPERTIES ("store_row_column" = "true", "group_commit_interval_ms" = "%s")`, table, tc.interval))
			time.Sleep(time.Second) // for all nodes to hear of it
			stall := c.before(1, event{kind: reply, name: fepb.Frontend_TakeIDs_FullMethodName}, func(o *op) { o.delay = 3 * time.Second })
			var failure error
			var stalled sync.WaitGroup
			stalled.Go(func() { failure = tc.write(c.clientOf(follower), table) })
			stall.wait()
			rival.mustExec(fmt.Sprintf("%s INTO d.%s VALUES (1, 2)", tc.rival, table))
			stalled.Wait()
			time.Sleep(time.Second)
			if (failure == nil) != tc.again {
				c.problem("%s: %v", tc.name, failure)
			}
			for id, want := range map[int]string{1: "2", 2: map[bool]string{true: "1"}[tc.again]} {
				if row, err := rival.query(fmt.Sprintf("SELECT v FROM d.%s WHERE id = %d", table, id)); err != nil || row["v"] != want {
					c.problem("%s: row %d is %v, want %q: %v", tc.name, id, row, want, err)
				}
			}
		}
	})
}
