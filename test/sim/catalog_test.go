package sim

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"
)

// influx sends a line to an HTTP port, and returns the status of the answer.
func (cl *client) influx(addr, db, user, line string) int {
	r, err := http.NewRequestWithContext(cl.c.t.Context(), http.MethodPost, "http://"+addr+"/write?db="+db+"&u="+user, strings.NewReader(line))
	if err != nil {
		return 0
	}
	answer, err := cl.http.Do(r)
	if err != nil {
		return 0
	}
	defer answer.Body.Close()
	return answer.StatusCode
}

func TestABackendThatWasCutOffCatchesUp(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		admin, away := c.client(), c.be[0]
		tables := []string{"live", "next", "wider", "secret"}
		for _, table := range tables {
			admin.mustExec(fmt.Sprintf("CREATE TABLE d.%s (a BIGINT, z BIGINT) DUPLICATE KEY(a) DISTRIBUTED BY HASH(a) %s)", table, c.tableProperties()))
		}
		for _, user := range []string{"dropped", "revoked", "renewed"} {
			admin.mustExec("CREATE USER " + user)
			admin.mustExec("GRANT LOAD_PRIV ON *.* TO " + user)
		}
		c.isolate(away)
		c.until(time.Minute, "the backend counts as dead", func() bool { return c.dead(away) })
		for _, statement := range []string{
			"ALTER TABLE d.live REPLACE WITH TABLE next", "ALTER TABLE d.wider ADD COLUMN b BIGINT AFTER a",
			"DROP USER dropped", "REVOKE LOAD_PRIV ON *.* FROM revoked", "ALTER USER renewed IDENTIFIED BY 'other'",
		} {
			admin.mustExec(statement)
		}
		var loads sync.WaitGroup
		send := func(table, user string, m mode, timeout, want string) {
			cl, login := c.client(), "Basic "+base64.StdEncoding.EncodeToString([]byte(user+":"))
			loads.Go(func() {
				reply, err := cl.put(away, table+"/_stream_load", map[string]string{"Authorization": login, "format": "json", "group_commit": string(m), "timeout": timeout}, `{"a": 1, "b": 2, "z": 3}`, 0)
				if !strings.Contains(reply.Status+reply.Message, want) {
					c.t.Errorf("%s loads %s in %s: %+v, %v", user, table, m, reply, err)
				}
			})
		}
		for _, m := range []mode{async, synced, ungroup} {
			send("live", "root", m, "60", "Success")
			send("wider", "root", m, "60", "Success")
			send("live", "root", m, "2", "lost contact with the leader")
			for _, user := range []string{"dropped", "revoked", "renewed"} {
				send("secret", user, m, "60", "denied")
			}
		}
		loads.Go(func() {
			if status := c.client().influx(away.addr(beHTTPPort), "other", "renewed", "cpu load=1"); status != http.StatusUnauthorized {
				c.t.Errorf("a direct write with an old password gets %d", status)
			}
		})
		loads.Go(func() {
			login := "Basic " + base64.StdEncoding.EncodeToString([]byte("renewed:"))
			reply, err := c.client().put(away, "_stream_load_2pc", map[string]string{"Authorization": login, "label": "l", "txn_operation": "abort"}, "", 0)
			if answer := fmt.Sprint(reply, err); !strings.Contains(answer, "denied") {
				c.t.Errorf("a second phase with an old password gets %s", answer)
			}
		})
		time.Sleep(8 * time.Second)
		c.mend()
		loads.Wait()
		c.until(time.Minute, "the rows follow the new definitions", func() bool {
			var rows [][]row
			for _, table := range tables {
				rows = append(rows, c.rows(table, func(string, ...any) {})) // a replica may still lag
			}
			return fmt.Sprint(rows) == "[[[1 3] [1 3] [1 3]] [] [[1 2] [1 2] [1 2]] []]"
		})
	})
}

func TestAsyncLoadsGoOnDuringAnElection(t *testing.T) {
	s := defaults
	s.interval = "10000"
	simulate(t, s, func(c *cluster) {
		cl := c.client()
		cl.mustSend(&load{mode: async, stream: true, at: c.be[0]})
		c.leader().powerOff()
		for range 35 {
			time.Sleep(200 * time.Millisecond)
			start := time.Now()
			cl.mustSend(&load{mode: async, stream: true, at: c.be[0]})
			if took := time.Since(start); took > 100*time.Millisecond {
				c.t.Errorf("a load has waited for %s", took)
			}
		}
	})
}

// A broken connection fails the statement's call at once, while the backend still has its lease.
func TestAStatementOutlastsTheLease(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		admin, away := c.client(), c.be[0]
		admin.mustExec(fmt.Sprintf("CREATE TABLE d.wider (a BIGINT, z BIGINT) DUPLICATE KEY(a) DISTRIBUTED BY HASH(a) %s)", c.tableProperties()))
		admin.mustExec("TRUNCATE TABLE d.wider") // opens the connection
		time.Sleep(2 * time.Second)
		c.isolate(away)
		time.AfterFunc(500*time.Millisecond, func() { c.reset(away) })
		admin.mustExec("ALTER TABLE d.wider ADD COLUMN b BIGINT AFTER a")
		time.AfterFunc(time.Second, c.mend)
		if reply, err := c.client().put(away, "wider/_stream_load", map[string]string{"format": "json"}, `{"a": 1, "b": 2, "z": 3}`, 0); reply.Status != "Success" {
			c.t.Errorf("the load gets %+v, %v", reply, err)
		}
		c.until(time.Minute, "the row has the new column", func() bool {
			return fmt.Sprint(c.rows("wider", func(string, ...any) {})) == "[[1 2]]"
		})
	})
}
