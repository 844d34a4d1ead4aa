package raftfsm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/doriserr"
	"dorisgo/internal/fsutil"
	"dorisgo/meta"
)

func TestASingleNodeLeadsAtOnceAndKeepsItsState(t *testing.T) {
	dir := t.TempDir()
	n := mustOpen(t, dir, noElections)
	leads(t, n)
	res := propose(t, n, &meta.CreateDatabase{Name: "d"})
	id := n.ID()
	mustClose(t, n)

	n = mustOpen(t, dir, noElections)
	defer mustClose(t, n)
	leads(t, n)
	if n.ID() != id {
		t.Errorf("server id %s after restart, want %s", n.ID(), id)
	}
	if err := n.WaitApplied(t.Context(), res.Index); err != nil {
		t.Fatal(err)
	}
	n.View(func(s *meta.State) {
		if d := s.DatabaseByName("d"); d == nil || d.ID != res.ID {
			t.Errorf("database after restart: %+v, want id %d", d, res.ID)
		}
		if s.ClusterID() == "" {
			t.Error("the cluster has no id")
		}
	})
}

func TestSnapshotAndRestore(t *testing.T) {
	dir := t.TempDir()
	n := mustOpen(t, dir, nil)
	leads(t, n)
	propose(t, n, &meta.CreateDatabase{Name: "before"})
	if err := n.snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	propose(t, n, &meta.CreateDatabase{Name: "after"})
	want, index := snapshotOf(t, n), n.AppliedIndex()
	mustClose(t, n)

	n = mustOpen(t, dir, nil)
	defer mustClose(t, n)
	leads(t, n)
	if err := n.WaitApplied(t.Context(), index); err != nil {
		t.Fatal(err)
	}
	if got := snapshotOf(t, n); got != want {
		t.Errorf("the state after restart differs: %d bytes, want %d", len(got), len(want))
	}
}

// TestEachStartHasItsEpoch: a late attempt of an earlier incarnation is told by it.
func TestEachStartHasItsEpoch(t *testing.T) {
	dir := t.TempDir()
	for want := uint64(1); want <= 3; want++ {
		n := mustOpen(t, dir, nil)
		if got := n.BootEpoch(); got != want {
			t.Errorf("start %d has epoch %d", want, got)
		}
		mustClose(t, n)
	}
}

// TestConfigurationOfTheFounder: a file counts when the cluster is founded, and never
// again.
func TestConfigurationOfTheFounder(t *testing.T) {
	dir := t.TempDir()
	for _, step := range []struct{ file, want, set string }{{"100", "100", "200"}, {"300", "200", ""}} {
		n := mustOpen(t, dir, func(c *Config) { c.ClusterConfig = map[string]string{meta.ConfigLabelMax: step.file} })
		leads(t, n)
		n.View(func(s *meta.State) {
			if got := s.Config()[meta.ConfigLabelMax]; got != step.want || fmt.Sprint(s.Limits().LabelMax) != step.want {
				t.Errorf("with %s in the file the cluster has %s, limits %+v", step.file, got, s.Limits())
			}
		})
		if step.set != "" {
			propose(t, n, &meta.SetConfig{Key: meta.ConfigLabelMax, Value: step.set})
		}
		mustClose(t, n)
	}
}

func TestTheIndexIsKnownFromTheSnapshotAlone(t *testing.T) {
	dir := t.TempDir()
	n := mustOpen(t, dir, nil)
	leads(t, n)
	res := propose(t, n, &meta.CreateDatabase{Name: "d"})
	if err := n.snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	mustClose(t, n)
	n = mustOpen(t, dir, nil)
	defer mustClose(t, n)
	if n.AppliedIndex() < res.Index {
		t.Errorf("index %d straight after open, want at least %d", n.AppliedIndex(), res.Index)
	}
}

func TestErrorsOfTheFSMAreDecisions(t *testing.T) {
	n := mustOpen(t, t.TempDir(), nil)
	defer mustClose(t, n)
	leads(t, n)
	propose(t, n, &meta.CreateDatabase{Name: "d"})
	res, err := n.Propose(t.Context(), &meta.CreateDatabase{Name: "d"})
	if !doriserr.Is(err, doriserr.DatabaseExists) {
		t.Fatalf("error %v, want database exists", err)
	}
	if res.Index == 0 {
		t.Error("a decision has no index")
	}
}

func TestDirectoriesThatAreRefused(t *testing.T) {
	dir := t.TempDir()
	n := mustOpen(t, dir, nil)
	leads(t, n)
	mustClose(t, n)
	identity := filepath.Join(dir, identityFile)
	good, err := os.ReadFile(identity)
	if err != nil {
		t.Fatal(err)
	}
	refused := func(want string) {
		t.Helper()
		n, err := openDisk(t, dir, nil)
		if err == nil {
			mustClose(t, n)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q in it", err, want)
		}
	}
	write := func(text string) {
		if err := os.WriteFile(identity, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	fields, _, _ := strings.Cut(string(good), `,"crc"`)
	write(string(fsutil.WithChecksum([]byte(strings.Replace(fields, `"format": 3`, `"format": 4`, 1)))))
	refused("has format 4, this build knows up to 3: start a newer build")
	write(strings.Replace(fields, `"started"`, `"dropped": true, "started"`, 1) + "}") // as 0.5.0 writes it
	refused("was dropped from its cluster")
	write(strings.Replace(string(good), `"boot_epoch": 1`, `"boot_epoch": 3`, 1))
	refused("identity.json is damaged")
	write(string(good))
	if err := os.Rename(filepath.Join(dir, logFile), filepath.Join(dir, "away")); err != nil {
		t.Fatal(err)
	}
	refused("raft.db: it is missing")
	if err := os.Rename(filepath.Join(dir, "away"), filepath.Join(dir, logFile)); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(identity); err != nil {
		t.Fatal(err)
	}
	refused("identity.json is missing")
}

// TestMetadataOfAnotherCluster: a log that does not belong to its directory ends the node.
func TestMetadataOfAnotherCluster(t *testing.T) {
	dir := t.TempDir()
	n := mustOpen(t, dir, nil)
	leads(t, n)
	mustClose(t, n)
	d, err := openDirectory(dir, "")
	if err != nil {
		t.Fatal(err)
	}
	if err := d.change(func(id *identity) error { id.ClusterID = "other"; return nil }); err != nil {
		t.Fatal(err)
	}
	fatal := make(chan error, 1)
	n = mustOpen(t, dir, func(c *Config) { c.Fatal = func(err error) { fatal <- err } })
	defer mustClose(t, n)
	select {
	case err := <-fatal:
		if !strings.Contains(err.Error(), "belongs to cluster other, but the metadata belongs to cluster c") {
			t.Errorf("fatal with %v", err)
		}
	case <-time.After(time.Minute):
		t.Error("it continues with the metadata of another cluster")
	}
}

func TestTwoProcessesCannotShareADirectory(t *testing.T) {
	dir := t.TempDir()
	n := mustOpen(t, dir, nil)
	defer mustClose(t, n)
	if _, err := openDisk(t, dir, nil); err == nil || !strings.Contains(err.Error(), "is another process using it?") {
		t.Errorf("error %v", err)
	}
}

func TestWaitsHaveABound(t *testing.T) {
	n := mustOpen(t, t.TempDir(), nil)
	defer mustClose(t, n)
	leads(t, n)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := n.WaitApplied(ctx, 1<<40); !doriserr.Is(err, doriserr.Canceled) {
		t.Errorf("error %v, want canceled", err)
	}
	if len(n.fsm.waits.byIndex) != 0 {
		t.Error("a waiter that gave up is still kept")
	}
	defer func() {
		_ = n.Dropped()
		if err := n.WaitApplied(t.Context(), 1<<40); !doriserr.Is(err, doriserr.Stopping) {
			t.Errorf("error %v of a dropped node, which gets no log", err)
		}
	}()
	ctx, cancel = context.WithTimeout(t.Context(), time.Nanosecond)
	defer cancel()
	<-ctx.Done()
	if _, err := n.Propose(ctx, &meta.CreateDatabase{Name: "x"}); !doriserr.Is(err, doriserr.Timeout) {
		t.Errorf("error %v, want timeout: it was not proposed", err)
	}
}

func TestCatalogChangedIsClosedByTheNextChange(t *testing.T) {
	n := mustOpen(t, t.TempDir(), nil)
	defer mustClose(t, n)
	leads(t, n)
	ch := n.CatalogChanged()
	select {
	case <-ch:
		t.Fatal("closed before anything changed")
	default:
	}
	propose(t, n, &meta.CreateDatabase{Name: "d"})
	select {
	case <-ch:
	case <-time.After(time.Minute):
		t.Fatal("not closed by a command")
	}
}

func TestAnUnknownLogEntryStopsTheNode(t *testing.T) {
	fatal := make(chan error, 1)
	n := mustOpen(t, t.TempDir(), func(c *Config) { c.Fatal = func(err error) { fatal <- err } })
	defer mustClose(t, n)
	leads(t, n)
	before := snapshotOf(t, n)
	if err := n.raft.Apply([]byte{8, 99}, time.Minute).Error(); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-fatal:
		if !errors.Is(err, meta.ErrUnknownCommand) {
			t.Errorf("fatal with %v", err)
		}
	case <-time.After(time.Minute):
		t.Fatal("the node continues after an entry of a newer build")
	}
	if _, err := n.Propose(t.Context(), &meta.CreateDatabase{Name: "d"}); !doriserr.Is(err, doriserr.Unknown) {
		t.Errorf("a proposal after that: %v, want unknown", err)
	}
	if snapshotOf(t, n) != before {
		t.Error("something was applied after the entry that was not understood")
	}
	if n.snapshot(t.Context()) == nil {
		t.Error("a snapshot claims the entries that were not applied, so a newer build would skip them")
	}
}

// TestALaterPromiseStays: a founder that gave up may have begun again before the one that
// was promised to it takes the first promise back.
func TestALaterPromiseStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, wire := raft.NewInmemTransport("b")
		n, err := Open(Config{InMemory: true, ServerID: "b", Transport: wire, Logger: quiet(), Fatal: func(err error) { t.Error(err) }})
		if err != nil {
			t.Fatal(err)
		}
		defer mustClose(t, n)
		for _, cluster := range []string{"first", "second"} {
			if err := n.Promise(cluster, "a"); err != nil {
				t.Fatal(err)
			}
		}
		if err := n.Retract("first"); !doriserr.Is(err, doriserr.Conflict) || n.Membership().Cluster != "second" {
			t.Errorf("%v, and it is promised to %q", err, n.Membership().Cluster)
		}
		if err := n.Retract("second"); err != nil || n.Membership() != (Membership{}) {
			t.Errorf("%v, %+v", err, n.Membership())
		}
		// One that joins a cluster which exists stays with it.
		if err := n.Promise("existing", ""); err != nil {
			t.Fatal(err)
		}
		for _, founder := range []string{"", "a"} {
			if err := n.Promise("another", founder); !doriserr.Is(err, doriserr.Conflict) {
				t.Errorf("promised to another one, founded by %q: %v", founder, err)
			}
		}
	})
}

// snapshot writes a snapshot now and shortens the log.
func (n *Node) snapshot(ctx context.Context) error { return wait(ctx, n.raft.Snapshot()) }
