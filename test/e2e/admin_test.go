package e2e

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"dorisgo/internal/filestore/s3test"
	"dorisgo/test/effort"
)

// TestAdmin runs testdata/admin.txt, a day with a cluster of three frontends and two
// backends. "run" runs commands once, "until" until they print what is expected. The file
// has the names and default ports of machines for the addresses of the test, #1 for the
// first id that was printed, and dots for sizes, times and versions. Commands run in the
// directory with the configuration of the frontends and of be1, and with its storage in be.
func TestAdmin(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	// Leadership is to move only on request. A still longer timer would delay the first election.
	fes, be1 := startFrontends(t, 3, noFaults, "election_timeout_ms=2000")
	be2 := startBackend(t, t.TempDir(), "be2", fes[0].rpc)
	dir := filepath.Dir(be1.root)
	n := &names{}
	n.port(int(netip.MustParseAddrPort(s3test.Start(t, nil).Endpoint).Port()), "s3:9000")
	for i, f := range fes {
		n.port(f.raft, fmt.Sprintf("fe%d:9010", i+1))
		n.port(f.mysql, fmt.Sprintf("fe%d:9030", i+1))
		n.port(f.http, fmt.Sprintf("fe%d:8030", i+1))
		n.port(f.rpc, fmt.Sprintf("fe%d:9020", i+1))
	}
	for i, b := range []*backend{be1, be2} {
		n.port(b.beat, fmt.Sprintf("be%d:9050", i+1))
		n.port(b.http, fmt.Sprintf("be%d:8040", i+1))
	}
	transfer := "" // the last one: a busy machine may have lost the leader since
	datadriven.RunTest(t, "testdata/admin.txt", func(t *testing.T, d *datadriven.TestData) string {
		if m := transferPattern.FindString(d.Input); m != "" {
			transfer = m
		}
		switch d.Cmd {
		case "stop":
			for i, f := range fes {
				if d.HasArg("fe" + strconv.Itoa(i+1)) {
					f.stop()
				}
			}
			return ""
		case "load":
			r, err := streamLoad(t.Context(), be1.http, "shop", "orders", strings.NewReader(d.Input), "label", "by_hand", "two_phase_commit", "true", "column_separator", ",")
			if err != nil {
				t.Fatal(err)
			}
			return r.Status + "\n"
		case "run":
			return n.hide(shell(t, dir, n.seek(d.Input)))
		}
		maxWait := 60 * time.Second
		if flag.Lookup("rewrite").Value.String() == "true" {
			maxWait = 10 * time.Second // until the cluster has converged
		}
		for deadline := time.Now().Add(maxWait); ; time.Sleep(200 * time.Millisecond) {
			ids := len(n.ids)
			out := n.hide(shell(t, dir, n.seek(d.Input)))
			if out == d.Expected || time.Now().After(deadline) {
				return out
			}
			n.ids = n.ids[:ids]
			shell(t, dir, n.seek(transfer+" -H fe1:9030"))
		}
	})
	if code := be2.wait(stopTime); code == 0 {
		t.Error("be2 was decommissioned, and has ended with success")
	}
	be1.endExpected = true // it was dropped last, and ends if a frontend is left to tell it
}

// shell runs commands in a directory. dorisgo is the one that is tested.
func shell(tb testing.TB, dir, text string) string {
	tb.Helper()
	c := exec.Command("sh", "-c", text)
	c.Dir, c.Env = dir, append(os.Environ(), "PATH="+filepath.Dir(binary)+":"+os.Getenv("PATH"))
	var out, errs bytes.Buffer
	c.Stdout, c.Stderr = &out, &errs
	err := c.Run()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		return fmt.Sprintf("%s%sexit code %d\n", out.String(), errs.String(), failed.ExitCode())
	}
	if err != nil {
		tb.Fatal(err)
	}
	return out.String()
}

// names are those of what differs from run to run.
type names struct {
	ports [][2]string
	ids   []string
}

func (n *names) port(port int, name string) {
	n.ports = append(n.ports, [2]string{strconv.Itoa(port), name})
}

var (
	transferPattern = regexp.MustCompile(`dorisgo fe transfer \S+`)
	idPattern       = regexp.MustCompile(`(?m)^( +"(?:\w+_)?(?:uu)?id": )"?([0-9a-f-]+)"?(,?)$`)
	volatilePattern = regexp.MustCompile(`(?m)("(?:\w*bytes|disk_used_percent|\w+_index|last_term|start|end|LoadTimeMs)": |^id: )(?:[0-9.]+|null)|(wal/)[\w/.]+|(group_commit_)[0-9a-f]{8}\w+|("(?:version|replaced_files)": )"[^"]*"|"?\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d(?:Z|[+-]\d\d:\d\d)?"?`)
)

// seek puts what the test has in place of the names.
func (n *names) seek(text string) string {
	for _, p := range n.ports {
		text = strings.ReplaceAll(text, p[1], "127.0.0.1:"+p[0])
	}
	for i := len(n.ids) - 1; i >= 0; i-- {
		text = strings.ReplaceAll(text, fmt.Sprintf("#%d", i+1), n.ids[i])
	}
	return text
}

// hide is the opposite.
func (n *names) hide(text string) string {
	text = idPattern.ReplaceAllStringFunc(text, func(s string) string {
		m := idPattern.FindStringSubmatch(s)
		for i, id := range n.ids {
			if id == m[2] {
				return fmt.Sprintf("%s#%d%s", m[1], i+1, m[3])
			}
		}
		n.ids = append(n.ids, m[2])
		return fmt.Sprintf("%s#%d%s", m[1], len(n.ids), m[3])
	})
	for _, p := range n.ports {
		_, port, _ := strings.Cut(p[1], ":")
		text = strings.ReplaceAll(strings.ReplaceAll(text, "127.0.0.1:"+p[0], p[1]), p[0], port)
	}
	return volatilePattern.ReplaceAllString(text, "$1$2$3$4…")
}
