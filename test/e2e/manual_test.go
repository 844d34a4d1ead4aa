package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// guides are the pages whose examples run on a standalone, in an order in which a reader may meet them.
// examples/pages.sh runs those that need a cluster.
var guides = []string{
	"README.md", "docs/group-commit.md", "docs/insert.md", "docs/stream-load.md", "docs/contract.md", "docs/changes.md",
	"docs/table-models.md", "docs/tables.md", "docs/partitions.md", "docs/types.md", "docs/search.md", "docs/materialized-views.md",
	"docs/lakehouse.md", "docs/security.md", "docs/backup.md", "docs/direct-writes.md", "docs/change-feeds.md", "docs/time-series.md",
	"docs/time-zones.md", "docs/from-doris.md", "docs/prometheus.md", "docs/table-design.md", "docs/logs.md", "docs/production.md",
	"docs/services.md", "docs/functions.md",
}

// example is a block of SQL or shell commands and, if the page shows it, what they print.
var example = regexp.MustCompile("(?ms)^```(sql|sh)\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?")

// TestManual runs the examples of all guides in one database, so that none needs a name that another
// has taken. The README's run twice, as by a reader who starts over. In what a page shows as output,
// … stands for any text.
func TestManual(t *testing.T) {
	t.Parallel()
	a := newAloneAt(t, "standalone", t.TempDir(), filepath.Join(t.TempDir(), "dorisgo-data"), noFaults)
	a.start()
	// A busy machine may need longer for a commit than a reader waits by default.
	connect(t, a.address("")).run("SET GLOBAL read_own_writes_timeout_ms = 60000")
	// The examples name the default ports.
	tool := fmt.Sprintf(`dorisgo() { %q "$@" --host 127.0.0.1 --port %d; }; `, binary, a.mysql)
	ports := strings.NewReplacer("127.0.0.1:8030", fmt.Sprint("127.0.0.1:", a.feHTTP))
	database := "" // until the README has made it
	for i, page := range append([]string{"README.md"}, guides...) {
		examples := example.FindAllStringSubmatch(read(t, "../..", page), -1)
		if len(examples) == 0 {
			t.Errorf("%s has no examples", page)
		}
		for _, m := range examples {
			language, text, shown := m[1], m[2], strings.TrimSpace(m[3])
			if text == "dorisgo standalone\n" {
				continue
			}
			c := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", tool+ports.Replace(text))
			if language == "sql" {
				c = exec.CommandContext(t.Context(), "bash", "-c", tool+"dorisgo sql "+database)
				if i == 0 {
					text = strings.ReplaceAll(text, ";\n", "; SHOW WARNINGS;\n")
				}
				c.Stdin = strings.NewReader(text)
			}
			c.Dir = filepath.Dir(a.dir)
			out, err := c.CombinedOutput()
			got := strings.TrimSpace(string(out))
			want := regexp.MustCompile("(?s)^" + strings.ReplaceAll(regexp.QuoteMeta(shown), "…", ".*") + "$")
			switch {
			case err != nil, strings.Contains(got, `"Status": "Fail"`): // curl exits with 0
				t.Fatalf("%s:\n%sfails (%v):\n%s", page, text, err, got)
			case shown != "" && !want.MatchString(got):
				t.Errorf("%s:\n%sprints\n%s\nand the page shows\n%s", page, text, got, shown)
			case i == 0 && strings.Contains(strings.ToLower(got), "warning"):
				t.Errorf("%s:\n%sgreets a newcomer with a warning:\n%s", page, text, got)
			}
		}
		database = "-D db"
	}
}
