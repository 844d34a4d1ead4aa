package helm

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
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

func TestRefusals(t *testing.T) {
	for file, job := range map[string]string{"alerts.yml": "a'}", "../Chart.yaml": "a"} {
		if _, err := Monitoring(file, job); err == nil {
			t.Errorf("%s for job %s is served", file, job)
		}
	}
}
