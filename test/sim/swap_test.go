package sim

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
)

// createPlain makes a table whose rows become visible at once.
func (cl *client) createPlain(table string) error {
	return cl.exec("CREATE TABLE d." + table + ` (a BIGINT, z BIGINT) DUPLICATE KEY(a) DISTRIBUTED BY HASH(a) BUCKETS 1 PROPERTIES ("group_commit_interval_ms" = "auto")`)
}

// wasWritten reports whether the leader knows of a commit in a table.
func (c *cluster) wasWritten(name string) (written bool) {
	c.view(func(st *meta.State) {
		if t := st.TableByName(st.DatabaseByName("d").ID, name); t != nil {
			version, _ := st.PartitionVersion(t.Partitions[0].ID)
			written = version.Visible > 1
		}
	})
	return written
}

// swapTables swaps two empty tables, and then writes through each frontend. The retired table must stay empty.
func swapTables(ctx context.Context, a actor) {
	c, cl := a.table.c, a.client
	live := fmt.Sprint("live", a.rng.Uint32())
	next := live + "_next"
	defer func() { _ = cl.exec(fmt.Sprintf("DROP TABLE IF EXISTS d.%s, d.%s FORCE", live, next)) }() // leftovers do no harm
	if cl.createPlain(live) != nil || cl.createPlain(next) != nil || !retry.Sleep(ctx, upTo(a.rng, 10*time.Second)) {
		return
	}
	err := cl.exec(fmt.Sprintf("ALTER TABLE d.%s REPLACE WITH TABLE %s", live, next))
	c.note(a.table.name, "%s, acknowledged %t: %s", a.feature, err == nil, live)
	if err != nil {
		return
	}
	var inserts sync.WaitGroup
	for _, n := range c.fe {
		writer, m := c.clientOf(n), oneOf(a.rng, synced, ungroup)
		inserts.Go(func() {
			defer writer.close()
			if writer.exec("SET group_commit = "+string(m)) == nil {
				c.note(a.table.name, "an INSERT into %s through %s: %s", live, n.name, describe(writer.exec("INSERT INTO d."+live+" VALUES (1, 1)")))
			}
		})
	}
	inserts.Wait()
	if c.wasWritten(next) {
		c.problem("an INSERT into %s is in the table that was swapped away before it", live)
	}
}

// The backends that a frontend still reaches have a catalog as old as its own.
func TestACutOffFrontendTakesNoLoad(t *testing.T) {
	for name, cutOff := range map[string]func(*cluster) []*node{
		"a follower with its zone": func(c *cluster) []*node { return c.inZone(c.followers()[0].zone) },
		"the leader with its zone": func(c *cluster) []*node { return c.inZone(c.leader().zone) },
		"a follower alone":         func(c *cluster) []*node { return c.followers()[:1] },
	} {
		t.Run(name, func(t *testing.T) {
			s := lasting
			s.zones = "abc"
			simulate(t, s, func(c *cluster) { c.loadBehindACut(cutOff(c)) })
		})
	}
}

// loadBehindACut sends loads to the frontend among some nodes, which have missed changes of tables and users, and then restores their links.
func (c *cluster) loadBehindACut(away []*node) {
	stale := away[0]
	rest := slices.DeleteFunc(c.nodes(), func(n *node) bool { return slices.Contains(away, n) })
	admin := c.clientOf(rest[0])
	for _, table := range []string{"live", "next", "secret", "kept"} {
		if err := admin.createPlain(table); err != nil {
			c.t.Fatal(err)
		}
	}
	admin.mustExec("INSERT INTO d.kept VALUES (1, 1)")
	changes := map[string]string{
		"dropped": "DROP USER dropped", "revoked": "REVOKE LOAD_PRIV, DROP_PRIV ON *.* FROM revoked",
		"renewed": "ALTER USER renewed IDENTIFIED BY 'other'", "locked": "ALTER USER locked ACCOUNT_LOCK",
	}
	for user := range changes {
		admin.mustExec("CREATE USER " + user)
		admin.mustExec("GRANT LOAD_PRIV, DROP_PRIV ON *.* TO " + user)
	}
	early := c.clientOf(stale)
	early.mustExec("DO 1")
	prepared, err := early.conn.PrepareContext(c.users.ctx, "INSERT INTO d.live VALUES (?, 1)")
	if err != nil {
		c.t.Fatal(err)
	}
	defer prepared.Close()

	for _, n := range away {
		c.breakLinks("silent", n, rest...)
	}
	admin.mustExec("ALTER TABLE d.live REPLACE WITH TABLE next")
	for _, statement := range changes {
		admin.mustExec(statement)
	}

	var loads sync.WaitGroup
	var stored atomic.Int32
	send := func(user, way string, try func(*client) error) {
		cl := c.clientOf(stale)
		cl.user = user
		cl.http.CheckRedirect = nil // the redirect has a ticket
		loads.Go(func() {
			if err := try(cl); err == nil && user == "root" {
				stored.Add(1)
			} else if err == nil || !strings.Contains(err.Error(), "denied") && !strings.Contains(err.Error(), "locked") && user != "root" {
				c.problem("%s by %s: %s", way, user, describe(err))
			}
		})
	}
	loadAs := func(user, table string) {
		login := "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"))
		for _, m := range []mode{async, synced, ungroup} {
			send(user, "an INSERT in "+string(m), func(cl *client) error {
				return errors.Join(cl.exec("SET group_commit = "+string(m)), cl.exec("INSERT INTO d."+table+" VALUES (1, 1)"))
			})
			send(user, "a Stream Load in "+string(m), func(cl *client) error {
				reply, err := cl.put(nil, table+"/_stream_load", map[string]string{"Authorization": login, "group_commit": string(m)}, "1\t1", 0)
				if err == nil && reply.Status != "Success" {
					err = errors.New(reply.Message)
				}
				return err
			})
		}
	}
	loadAs("root", "live")
	send("root", "a prepared INSERT", func(*client) error {
		_, err := prepared.ExecContext(c.users.ctx, 1)
		return err
	})
	for user := range changes {
		loadAs(user, "secret")
		send(user, "a TRUNCATE", func(cl *client) error { return cl.exec("TRUNCATE TABLE d.kept") })
		cl := c.client()
		loads.Go(func() {
			if status := cl.influx(stale.addr(feHTTPPort), "d", user, "secret a=1i"); status != http.StatusUnauthorized && status != http.StatusForbidden {
				c.problem("a direct write by %s gets %d", user, status)
			}
		})
	}
	hasty := c.clientOf(stale)
	hasty.mustExec("SET insert_timeout = 2")
	if err := hasty.exec("INSERT INTO d.live VALUES (1, 1)"); !refused(err) || !strings.Contains(err.Error(), "connect to another frontend") {
		c.problem("an INSERT that cannot wait is %s", describe(err))
	}
	c.mend()
	loads.Wait()
	if stored.Load() < 4 {
		c.problem("only %d loads have waited for the links", stored.Load())
	}
	c.awaitRows("live", int(stored.Load()))
	c.awaitRows("kept", 1)
	if c.wasWritten("next") || c.wasWritten("secret") {
		c.problem("rows are in the retired table, or from a user who may not load")
	}
}

func TestInsertsGoOnDuringAnElection(t *testing.T) {
	s := defaults
	s.interval = "10000"
	simulate(t, s, func(c *cluster) {
		follower := c.followers()[0]
		c.clientOf(follower).mustSend(&load{mode: async})
		c.fe[slices.IndexFunc(c.fe, func(n *node) bool { return n != follower && n != c.leader() })].kill()
		c.leader().kill() // so the election lasts
		time.Sleep(2 * time.Second)
		cl, start := c.clientOf(follower), time.Now()
		cl.mustSend(&load{mode: async})
		if took := time.Since(start); took > 100*time.Millisecond {
			c.problem("an INSERT has waited for %s, although the backends have leases", took)
		}
		time.Sleep(5 * time.Second)
		time.AfterFunc(10*time.Second, c.heal)
		cl.mustSend(&load{mode: async})
	})
}
