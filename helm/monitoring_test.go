package helm

import (
	"encoding/json"
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"dorisgo/test/effort"
)

func TestEveryQuerySelectsTheJob(t *testing.T) {
	type queries []struct{ Expr string }
	for file, unmarshal := range map[string]func([]byte, any) error{"alerts.yml": yaml.Unmarshal, "dashboard.json": json.Unmarshal} {
		text, err := Monitoring(file, "my-pod")
		if err != nil {
			t.Fatal(err)
		}
		var v struct {
			Groups, Panels []struct{ Rules, Targets queries }
		}
		if err := unmarshal([]byte(text), &v); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		selecting := 0
		for _, part := range append(v.Groups, v.Panels...) {
			for _, q := range append(part.Rules, part.Targets...) {
				if strings.Contains(q.Expr, "{job='my-pod'") {
					selecting++
				}
			}
		}
		if all := strings.Count(text, "expr"); selecting != all || all == 0 {
			t.Errorf("%s: %d of %d queries select the job", file, selecting, all)
		}
	}
}

var promtool = flag.String("promtool", "promtool", "the tool of Prometheus that evaluates the alerts")

func TestAlertsFire(t *testing.T) {
	effort.Needs(t, effort.Broad)
	if _, err := exec.LookPath(*promtool); err != nil {
		t.Skip("needs Debian's prometheus:", err)
	}
	dir := t.TempDir()
	rules, err := Monitoring("alerts.yml", "dorisgo")
	if err := errors.Join(err, os.CopyFS(dir, os.DirFS("testdata")), os.WriteFile(filepath.Join(dir, "alerts.yml"), []byte(rules), 0o600)); err != nil {
		t.Fatal(err)
	}
	backup, err := os.ReadFile("dorisgo/files/backup-alert.yaml")
	group := "groups:\n- name: backup\n  rules:\n  " + strings.NewReplacer("\n", "\n  ", "CLUSTER", "job='dorisgo'", "TIMEOUT", "300", "PAUSE", "10m").Replace(string(backup))
	if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "backup.yml"), []byte(group), 0o600)); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), *promtool, "test", "rules", filepath.Join(dir, "alerts_test.yml")).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestRefusals(t *testing.T) {
	for file, job := range map[string]string{"alerts.yml": "a'}", "../Chart.yaml": "a"} {
		if _, err := Monitoring(file, job); err == nil {
			t.Errorf("%s for job %s is served", file, job)
		}
	}
}
