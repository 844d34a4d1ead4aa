package version

import (
	"flag"
	"os"
	"regexp"
	"testing"
)

var update = flag.Bool("update", false, "write the version into the chart")

func TestChartIsCurrent(t *testing.T) {
	const path = "../../helm/dorisgo/Chart.yaml"
	if !regexp.MustCompile(`^\d+\.\d+\.\d+(-[0-9a-z.]+)?$`).MatchString(Version) {
		t.Fatalf("Helm and the packages need a version like 1.2.3 or 1.2.3-rc.1, not %q", Version)
	}
	chart, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want := regexp.MustCompile(`(?m)^(version|appVersion): .*`).ReplaceAll(chart, []byte("$1: "+Version))
	if *update {
		if err := os.WriteFile(path, want, 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(chart) != string(want) {
		t.Errorf("the chart is not at version %s; run go test ./internal/version -update", Version)
	}
}
