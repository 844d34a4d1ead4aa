//go:build linux

package duck

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/test/effort"
)

// TestCapProcess runs queries, in a process of their own, whose texts take more than
// the process may have. No instance counts them: memory_limit does not help.
func TestCapProcess(t *testing.T) {
	effort.Needs(t, effort.Broad)
	const child = "DUCK_TEST_CAP"
	if os.Getenv(child) == "" {
		cmd := exec.Command(os.Args[0], "-test.run=^TestCapProcess$", "-test.v")
		cmd.Env = append(os.Environ(), child+"=1")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	// If the cap is broken, the queries would take all memory of the machine.
	most := uint64(memory(t, "VmData")) + 3<<30
	if err := syscall.Setrlimit(syscall.RLIMIT_DATA, &syscall.Rlimit{Cur: most, Max: most}); err != nil {
		t.Fatal(err)
	}
	d, err := Open(Options{TempDir: t.TempDir(), MemoryLimitBytes: 128 << 20})
	if err != nil {
		t.Fatal(err)
	}
	const room = 200 << 20
	limit := memory(t, "RssAnon") + room
	CapProcess(limit)
	rows := "FROM range(2048) AS t(i)"
	for _, sql := range []string{
		"SELECT sum(length(repeat(repeat('a', 1000), 12000 + i::INT))) " + rows,
		"SELECT sum(length(replace(repeat('a', 100000), 'a', repeat('b', 100000 + i::INT)))) " + rows,
		"SELECT length(string_agg(repeat(repeat('a', 1000), 1000 + i::INT), ',')) " + rows,
		"SELECT sum(length(form_decode(repeat(repeat('a', 1000), 70) || i))) " + rows,
		"SELECT length(a || a || a || a) FROM (SELECT repeat(repeat('a', 1000), 400 + i::INT) AS a " + rows + ")",
	} {
		if err := drain(t.Context(), d, sql); !doriserr.Is(err, doriserr.ExceededLimit) {
			t.Errorf("%s: %v", sql, err)
		}
		// The cap leaves out the pages of files, such as this program.
		if peak := memory(t, "VmHWM") - memory(t, "RssFile"); peak > limit+64<<20 {
			t.Fatalf("%s: the process had %d MB of %d", sql, peak>>20, limit>>20)
		}
		if got := single(t, d, &Query{SQL: "SELECT sum(length(repeat('a', 10000 + i::INT)))::BIGINT " + rows}); got != 22576128 {
			t.Fatalf("after %s: %d", sql, got)
		}
	}
	CapProcess(1)
	if err := d.Close(); err != nil {
		t.Error(err)
	}
}

// memory is a line of /proc/self/status in bytes.
func memory(t *testing.T, what string) int64 {
	b, err := os.ReadFile("/proc/self/status")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(b), what+":")
	kb, err := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return kb << 10
}
