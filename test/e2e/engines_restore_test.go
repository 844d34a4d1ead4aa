//go:build engines

package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

const smallDiskBytes = 256 << 20

// smallCluster has one backend with a disk of smallDiskBytes, and the resource, policy and repository of the manual.
type smallCluster struct {
	*session
	t       *testing.T
	backend *backend
}

// documented is the first statement of a page that begins with some words.
func documented(t *testing.T, page, words string) string {
	m := regexp.MustCompile(`(?m)^ *(` + words + `[^;]*);`).FindStringSubmatch(read(t, "../..", page))
	if m == nil {
		t.Fatalf("%s has no %s", page, words)
	}
	return m[1]
}

func startSmallCluster(t *testing.T, endpoint string) *smallCluster {
	disk := t.TempDir()
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", fmt.Sprint("size=", smallDiskBytes), "tmpfs", disk).CombinedOutput(); err != nil {
		t.Fatalf("the test needs a mount namespace of its own: %v: %s", err, out)
	}
	t.Cleanup(func() { exec.Command("umount", "--lazy", disk).Run() })
	c := startCluster(t, 0)
	// The default reserve is larger than this disk.
	b := newBackend(t, t.TempDir(), "be", filepath.Join(disk, "root"), c.rpc, "storage_flood_stage_left_capacity_bytes = 16777216")
	b.start()
	s := connect(t, c.address(""))
	local := strings.NewReplacer("s3.us-east-1.amazonaws.com", endpoint, "s3.eu-west-1.amazonaws.com", endpoint, `"…",`, `"key",`, `"…")`, `"secret")`)
	inTime(t, 2*time.Minute, "SeaweedFS stores a file", func() (bool, string) {
		_, err := s.try(local.Replace(documented(t, "docs/cold.md", "CREATE RESOURCE")))
		return err == nil, fmt.Sprint(err)
	})
	s.run(documented(t, "docs/cold.md", "CREATE STORAGE POLICY"))
	s.run(`ALTER STORAGE POLICY after_a_week PROPERTIES ("cooldown_ttl" = "1")`) // or rows would cool only ten minutes after their load, restored ones too
	s.run(local.Replace(documented(t, "docs/backup.md", "CREATE REPOSITORY")))
	return &smallCluster{s, t, b}
}

// awaitRoom waits until all rows are cold. A restart then frees their files, which would take five minutes otherwise.
func (c *smallCluster) awaitRoom(rows int) (coldBytes int) {
	sum := func(column string) (total int) {
		for _, text := range c.columnOf("SHOW TABLETS FROM logs.web WHERE RemoteDataSize > 0 AND LocalDataSize < 1000000", column) {
			n, _ := strconv.Atoi(text)
			total += n
		}
		return total
	}
	inTime(c.t, 5*time.Minute, "all rows are cold", func() (bool, string) {
		cold := sum("RowCount")
		return cold == rows, fmt.Sprint(cold, " of ", rows)
	})
	coldBytes = sum("RemoteDataSize")
	c.backend.stop()
	c.backend.start()
	return coldBytes
}

// job runs a BACKUP or RESTORE, and waits until it has succeeded.
func (c *smallCluster) job(statement string) {
	c.t.Helper()
	c.run(statement)
	show := "SHOW " + strings.Fields(statement)[0] + " FROM logs ORDER BY JobId DESC LIMIT 1"
	inTime(c.t, 10*time.Minute, statement, func() (bool, string) {
		state := c.columnOf(show, "State")[0]
		return state == "FINISHED" || state == "CANCELLED", state
	})
	if status := c.columnOf(show, "Status")[0]; !strings.Contains(status, "[OK]") {
		c.t.Fatalf("%s: %s", statement, status)
	}
}

// TestColdTableLargerThanTheDisk cools and backs up a table of three times the disk, and restores it in
// another cluster. The argument names SeaweedFS.
func TestColdTableLargerThanTheDisk(t *testing.T) {
	certificates, s3 := ownCertificates(t), freePort(t)
	startSeaweed(t, flag.Arg(0), certificates, s3)
	t.Setenv("SSL_CERT_FILE", filepath.Join(certificates, "ca.pem"))
	endpoint := fmt.Sprint("127.0.0.1:", s3)
	c := startSmallCluster(t, endpoint)
	for _, words := range []string{"CREATE DATABASE", "CREATE TABLE", "ALTER TABLE"} {
		c.run(documented(t, "docs/cold.md", words))
	}
	const (
		dailyRows = 80_000
		scan      = "SELECT date(time), count(*), sum(crc32(line)) FROM logs.web GROUP BY 1 ORDER BY 1"
	)
	var days, size int
	for size < 3*smallDiskBytes {
		var noise []string
		for i := range 36 {
			noise = append(noise, fmt.Sprintf("md5(concat(number, '-%d-%d'))", days, i))
		}
		c.run(fmt.Sprintf(`INSERT INTO logs.web SELECT seconds_add('2020-01-01 00:00:00', %d + number), concat('request ', %s) FROM numbers("number" = "%d")`,
			days*86400, strings.Join(noise, ", "), dailyRows))
		days++
		size = c.awaitRoom(days * dailyRows)
	}
	t.Logf("%d days have %d MiB in S3, and the disk has %d MiB", days, size>>20, smallDiskBytes>>20)
	want := fmt.Sprint(c.run(scan))
	c.job(documented(t, "docs/cold.md", "BACKUP SNAPSHOT"))
	c.backend.stop()

	c = startSmallCluster(t, endpoint)
	var saved map[string][]string
	if err := json.Unmarshal([]byte(c.columnOf(documented(t, "docs/cold.md", "SHOW SNAPSHOT"), "Details")[0]), &saved); err != nil {
		t.Fatal(err)
	}
	restore, rows := documented(t, "docs/cold.md", "RESTORE SNAPSHOT"), 0
	whole, _, _ := strings.Cut(restore, " ON ")
	if _, err := c.try(whole); err == nil || !strings.Contains(err.Error(), "would fill the disks") {
		t.Fatalf("%s: %v, want a refusal for lack of space", whole, err)
	}
	for batch := range slices.Chunk(saved["web"], 2) {
		c.job(regexp.MustCompile(`p\d+, p\d+`).ReplaceAllString(restore, strings.Join(batch, ", ")))
		rows += len(batch) * dailyRows
		c.awaitRoom(rows)
	}
	if got := fmt.Sprint(c.run(scan)); got != want {
		t.Errorf("the restored table has %s, not %s", got, want)
	}
}
