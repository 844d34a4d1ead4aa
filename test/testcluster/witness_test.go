package testcluster

import (
	"fmt"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"dorisgo/client"
	"dorisgo/client/admin"
	"dorisgo/test/effort"
)

// oneWALCopy makes the async rows of t wait for the backend that took them.
const oneWALCopy = `ALTER TABLE t SET ("group_commit_wal_replicas" = "1")`

// TestABackendIsLostForGood goes the way of an operator.
func TestABackendIsLostForGood(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	c := startForFaults(t, 1, 3)
	s := connect(t, c, 0)
	created(s, "d", "k INT, v VARCHAR(9)", fmt.Sprintf(uniqueLayout, 3600_000))
	s.exec("INSERT INTO t VALUES (1, 'first')")
	c.awaitHealthy(t, "t", 3)
	s.exec("SET group_commit = async_mode")
	label := s.insert("INSERT INTO t VALUES (1, 'wal'), (2, 'wal')").label
	origin := c.indexOf(t, "d", label)
	id := fmt.Sprint(c.BEs[origin].Node.ID)
	if h := s.load("Label = '" + label + "'").Holders; len(h) != 2 || !strings.HasPrefix(h[0].Backend, id) || h[1].Role != "witness" {
		t.Errorf("the holders are %+v", h)
	}

	host, port, _ := net.SplitHostPort(c.FEs[0].MySQL)
	address := client.Address{Host: host, User: "root"}
	address.Port, _ = strconv.Atoi(port)
	conn, err := client.Connect(t.Context(), []client.Address{address})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	dispensable := func() bool {
		losses, safe, err := admin.CheckDrop(t.Context(), conn, id)
		if err != nil || len(losses) > 0 {
			t.Fatalf("%q would be lost: %v", losses, err)
		}
		return safe
	}
	if dispensable() {
		t.Error("a living backend is dropped without a question")
	}
	c.KillBackend(origin)
	if !poll(t, time.Minute, dispensable) {
		t.Fatal("the dead backend is still needed")
	}
	s.exec("ALTER SYSTEM DROPP BACKEND '" + id + "'")
	s.want("SHOW WARNINGS")
	s.exec("UPDATE t SET v = concat(v, '!')")
	s.want("SELECT * FROM t ORDER BY k", "1,wal!", "2,wal!")
	if l := s.load("Label = '" + label + "'"); l.state != "FINISHED" || len(l.Holders) != 2 || l.Holders[0].Copy != "gone" {
		t.Errorf("afterwards: %+v", l)
	}
}
