// Package helm has the chart's alerts and dashboard for those who do without Kubernetes.
// Their home is the chart, which cannot read files outside of its directory.
package helm

import (
	_ "embed"
	"errors"
	"regexp"
	"strings"
)

var (
	//go:embed dorisgo/files/alerts.yaml
	alerts string
	//go:embed dorisgo/files/dashboard.json
	dashboard string

	jobName = regexp.MustCompile(`^\w[\w./-]*$`)
	pod     = regexp.MustCompile(`\bpod\b`)
)

// Monitoring returns alerts.yml or dashboard.json for the cluster that is one job of
// Prometheus.
func Monitoring(file, job string) (string, error) {
	var text string
	switch {
	case len(job) > 100 || !jobName.MatchString(job):
		return "", errors.New("the name of a job has only letters, digits and _ . / -")
	case file == "alerts.yml":
		text = "groups:\n- name: 'TITLE'\n  rules:\n  " + strings.ReplaceAll(strings.TrimSpace(alerts), "\n", "\n  ") + "\n"
	case file == "dashboard.json":
		text = dashboard
	default:
		return "", errors.New("the files are alerts.yml and dashboard.json")
	}
	return strings.NewReplacer("CLUSTER", "job='"+job+"'", "TITLE", job).Replace(pod.ReplaceAllString(text, "instance")), nil
}
