//go:build engines

package e2e

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestColdManual runs docs/cold.md against the SeaweedFS that the argument names, on three backends. A backend
// is killed while it uploads, the store stops answering, and a backend is lost with its disk.
func TestColdManual(t *testing.T) {
	certificates, s3 := ownCertificates(t), freePort(t)
	r := startRelay(t, s3)
	store := startSeaweed(t, flag.Arg(0), certificates, s3)
	t.Setenv("SSL_CERT_FILE", filepath.Join(certificates, "ca.pem"))
	c := startClusterWith(t, []string{"default_replication_num = 3"}, 3)
	s := connect(t, c.address(""))
	for _, m := range example.FindAllStringSubmatch(read(t, "../..", "docs/cold.md"), -1) {
		text := strings.ReplaceAll(m[2], "s3.us-east-1.amazonaws.com", fmt.Sprint("127.0.0.1:", r.port))
		for statement := range strings.SplitSeq(strings.TrimSuffix(text, ";\n"), ";\n") {
			if !strings.HasPrefix(statement, "CREATE RESOURCE") {
				s.run(statement)
				continue
			}
			s.refused(strings.Replace(statement, `"secret"`, `"wrong"`, 1), 0, "signature")
			inTime(t, 2*time.Minute, "SeaweedFS stores a file", func() (bool, string) {
				_, err := s.try(statement)
				return err == nil, fmt.Sprint(err)
			})
		}
	}
	s.run(`INSERT INTO logs.web SELECT seconds_add('2020-01-01 00:00:00', number), concat('request ', md5(number)) FROM numbers("number" = "259200")`)
	const (
		scan   = "SELECT count(*), sum(crc32(line)) FROM logs.web WHERE time < '2021-01-01'"
		search = "SELECT time FROM logs.web WHERE line MATCH_ALL 'e10adc3949ba59abbe56e057f20f883e'"
	)
	answers := func() string { return fmt.Sprint(s.run(scan), s.run(search)) }
	want := answers()
	awaitCold := func(after string) {
		t.Helper()
		inTime(t, 10*time.Minute, "all replicas are cold after "+after, func() (bool, string) {
			sizes := s.columnOf("SHOW TABLETS FROM logs.web PARTITIONS (p20200101000000, p20200102000000, p20200103000000) WHERE RowCount != 0", "RemoteDataSize")
			return len(sizes) >= 9 && len(sizes)%3 == 0 && !slices.Contains(sizes, "0"), fmt.Sprint(sizes)
		})
		if got := answers(); got != want {
			t.Fatalf("after %s the answers are %s, not %s", after, got, want)
		}
	}
	awaitHealthy := func() {
		t.Helper()
		inTime(t, 5*time.Minute, "each tablet has three sound replicas", func() (bool, string) {
			states := s.columnOf("ADMIN SHOW REPLICA STATUS FROM logs.web", "Status")
			tablets := slices.Compact(s.columnOf("ADMIN SHOW REPLICA STATUS FROM logs.web", "TabletId"))
			return len(states) == 3*len(tablets) && slices.Equal(slices.Compact(states), []string{"OK"}), fmt.Sprint(tablets, states)
		})
	}
	restart := func() { // which empties the caches, and removes the files that were replaced
		for _, b := range c.be {
			b.kill()
		}
		for _, b := range c.be {
			b.start()
		}
		awaitHealthy()
	}
	before := dataBytes(t, c.be[0].root)

	r.left.Store(1 << 20)
	s.run(`ALTER STORAGE POLICY after_a_week PROPERTIES ("cooldown_ttl" = "1")`)
	select {
	case <-r.stalled:
	case <-time.After(5 * time.Minute):
		t.Fatal("nothing is uploaded")
	}
	restart()
	r.resumed <- struct{}{}
	awaitCold("a kill")

	store.signal(syscall.SIGSTOP)
	restart()
	s.run("INSERT INTO logs.web VALUES ('2030-01-01', 'today')")
	if got := s.value("SELECT line FROM logs.web WHERE time > '2021-01-01' AND line != ''"); got != "today" {
		t.Errorf("a hot query gives %q", got)
	}
	start := time.Now()
	s.refused(scan, 0, "cannot read cold rows")
	if time.Since(start) > time.Minute {
		t.Errorf("a cold query has failed only after %s", time.Since(start))
	}
	lost := c.be[2]
	lost.kill()
	if err := os.RemoveAll(lost.root); err != nil {
		t.Fatal(err)
	}
	c.be[2] = startBackend(t, t.TempDir(), "be4", c.rpc)
	s.run(fmt.Sprintf(`ALTER SYSTEM DROPP BACKEND "127.0.0.1:%d"`, lost.beat))
	awaitHealthy()
	store.signal(syscall.SIGCONT)
	inTime(t, time.Minute, "the store is back", func() (bool, string) {
		_, err := s.try(scan)
		return err == nil, fmt.Sprint(err)
	})
	awaitCold("an outage and a lost backend")
	for _, b := range c.be {
		if after := dataBytes(t, b.root); after > before/4 {
			t.Errorf("%s has %d bytes of %d left", b.root, after, before)
		}
	}
}

// dataBytes is the size of the rowsets' files in a storage root.
func dataBytes(t *testing.T, root string) (n int64) {
	err := filepath.WalkDir(filepath.Join(root, "data"), func(_ string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err == nil {
			n += info.Size()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}
