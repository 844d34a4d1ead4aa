package cluster

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// TestRepeatedTemplate applies renderings as Argo CD does. The chart's test then logs in over TLS with the first secrets.
func TestRepeatedTemplate(t *testing.T) {
	const other = "rendered-dorisgo"
	const selector = "app.kubernetes.io/instance=" + other
	release(t) // for its namespace
	t.Cleanup(func() {
		_, err := try(context.Background(), "kubectl", "delete", "all,secret,configmap,pdb,networkpolicy,role,rolebinding,serviceaccount", "-l", selector)
		report(t, err)
	})
	// The nodes get by with emptyDirs, since a test cluster has few volumes.
	const disk = `[{"name":"disk0","emptyDir":{}},{"name":"files","emptyDir":{}}]`
	claims := regexp.MustCompile(`\n  volumeClaimTemplates:(\n    .*)+`)
	apply := func(args ...string) {
		args = append([]string{"template", other, chart, "--values", "testdata/values.yaml", "--set-json", "fe.extraVolumes=" + disk + ",be.extraVolumes=" + disk,
			"--set", "fe.replicas=1,be.replicas=1,tls.enabled=true,fe.config.require_secure_transport=true"}, args...)
		file := filepath.Join(t.TempDir(), "objects.yaml")
		report(t, os.WriteFile(file, []byte(claims.ReplaceAllString(run(t, "helm", args...), "")), 0o600))
		run(t, "kubectl", "apply", "-f", file)
	}
	sync := func(round string) (secrets string) {
		apply("--skip-tests", "--set", "jobs.podLabels.round="+round)
		run(t, "kubectl", "wait", "--for=condition=Complete", "job", "-l", selector, "--timeout="+maxWait.String())
		for _, role := range []string{"fe", "be"} {
			run(t, "kubectl", "rollout", "status", "statefulset/"+other+"-"+role, "--timeout="+maxWait.String())
		}
		return run(t, "kubectl", "get", "secret", other, other+"-tls", "-o", "jsonpath={.items[*].data}")
	}
	first := sync("first")
	for _, round := range []string{"first", "second"} {
		again := sync(round)
		if again != first {
			t.Errorf("the secrets have changed from %s to %s", first, again)
		}
	}
	apply("--show-only", "templates/tests/row.yaml")
	run(t, "kubectl", "wait", "--for=jsonpath={.status.phase}=Succeeded", "pod/"+other+"-test", "--timeout="+maxWait.String())
}
