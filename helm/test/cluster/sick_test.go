package cluster

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
	"testing"
	"time"
)

// upgradeBesideSickPods breaks fe-0 and be-0, starts an upgrade, and returns once that waits for both.
func upgradeBesideSickPods(t *testing.T, db *sql.DB, whenSick func()) {
	t.Helper()
	for _, role := range []string{"fe", "be"} {
		pod := "pod/" + name + "-" + role + "-0"
		run(t, "kubectl", "set", "image", pod, role+"=Invalid")
		run(t, "kubectl", "wait", "--for=condition=Ready=false", pod, "--timeout="+maxWait.String())
	}
	whenSick()
	run(t, "helm", "upgrade", name, chart, "--reuse-values", "--set", "fe.podLabels.revision=next,be.podLabels.revision=next")
	awaitAdvice(t, db, "fe-0", "be-0", "fe-2 --now", "be-2 --now")
}

// awaitAdvice waits until the status advises deleting each of the pods.
func awaitAdvice(t *testing.T, db *sql.DB, pods ...string) {
	t.Helper()
	until(t, "the status does not say what to do", func(ctx context.Context) error {
		problems, err := rows(ctx, db, "SHOW PROC '/cluster_health/problems' WHERE Kind = 'upgrade'")
		for _, pod := range pods {
			if err == nil && !strings.Contains(fmt.Sprint(problems), "kubectl delete pod "+name+"-"+pod) {
				err = fmt.Errorf("%s is not in %v", pod, problems)
			}
		}
		return err
	})
}

// TestUpgradeBesideSickPods: loads go on while the upgrade waits, and the status' advice lets it finish.
func TestUpgradeBesideSickPods(t *testing.T) {
	db := release(t)
	var l *load
	upgradeBesideSickPods(t, db, func() { l = begin(t, db) })
	time.Sleep(45 * time.Second) // longer than any other stop may take
	l.goesOn()
	awaitAdvice(t, db, "fe-2 --now", "be-2 --now")
	for _, pod := range []string{name + "-fe-0", name + "-be-0"} {
		deletePod(t, pod)
		run(t, "kubectl", "wait", "--for=create", "pod/"+pod)
		if run(t, "kubectl", "get", "pod", pod, "-o", "jsonpath={.metadata.labels.revision}") != "next" {
			t.Errorf("%s has come back with its old revision", pod)
		}
	}
	ready(t)
	awaitHealthy(t, db)
	l.planned()
}

// TestWaitingPodsStopWhenAsked: an operator can accept the outage, stop all backends, or uninstall.
func TestWaitingPodsStopWhenAsked(t *testing.T) {
	db := release(t)
	upgradeBesideSickPods(t, db, func() {})
	deletePod(t, name+"-be-2", "--now")
	awaitAdvice(t, db, "be-1 --now")
	run(t, "kubectl", "scale", "statefulset", name+"-be", "--replicas=0")
	run(t, "kubectl", "wait", "--for=delete", "pod", "-l", "app.kubernetes.io/component=be", "--timeout=2m")
	run(t, "helm", "uninstall", name)
	run(t, "kubectl", "wait", "--for=delete", "pod", "-l", "app.kubernetes.io/component=fe", "--timeout=2m")
	upgrade(t)
}
