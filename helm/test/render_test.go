package helmtest

import (
	"fmt"
	"os"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"
)

const chartDir = "../dorisgo"

func loadChart(t *testing.T) *chart.Chart {
	t.Helper()
	c, err := loader.Load(chartDir)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// release is where a chart is rendered for, cluster what is there already.
type release struct {
	name, namespace string
	cluster         cluster
	// offline hides the cluster, as helm template does.
	offline bool
}

// render is helm install, or helm upgrade if the cluster has something.
func (r release) render(t *testing.T, c *chart.Chart, values string) (map[string]string, error) {
	t.Helper()
	given := map[string]any{}
	if err := yaml.Unmarshal([]byte(values), &given); err != nil {
		t.Fatal(err)
	}
	all, err := util.ToRenderValues(c, given, common.ReleaseOptions{Name: r.name, Namespace: r.namespace, Revision: 1, IsInstall: true}, nil)
	if err != nil {
		return nil, err
	}
	if r.offline {
		return engine.Render(c, all)
	}
	return engine.RenderWithClientProvider(c, all, r.cluster)
}

// objects renders and decodes everything but the notes.
func (r release) objects(t *testing.T, c *chart.Chart, values string) *objects {
	t.Helper()
	files, err := r.render(t, c, values)
	if err != nil {
		t.Fatal(err)
	}
	o := &objects{}
	for name, text := range files {
		if path.Ext(name) == ".yaml" {
			o.decode(t, name, text)
		}
	}
	return o
}

var db = release{name: "db", namespace: "shop"}

// matrix are values that together use all of the chart.
var matrix = map[string]struct {
	release
	values string
}{
	"defaults":             {db, ``},
	"release of its name":  {release{name: "dorisgo", namespace: "default"}, ``},
	"long names":           {release{name: "a-release-whose-name-has-fifty-three-characters-in-it", namespace: strings.Repeat("n", 63)}, `{backup: {schedule: "@daily", repository: vault}}`},
	"smallest":             {db, `{fe: {replicas: 1}, be: {replicas: 1}, onePerHost: false, networkPolicy: {enabled: false}}`},
	"five frontends":       {db, `{fe: {replicas: 5}, be: {replicas: 12}, minMachines: 3}`},
	"stopped":              {db, `{fe: {replicas: 0}, be: {replicas: 0}}`},
	"TLS of its own":       {db, `{tls: {enabled: true}, monitoring: {prometheusOperator: true}}`},
	"secrets of the user":  {db, `{auth: {existingSecret: mine}, tls: {enabled: true, existingSecret: certificate}}`},
	"passwords":            {db, `{auth: {rootPassword: "a: #b", clusterToken: "0123456789 0123456789"}}`},
	"several disks":        {db, `{be: {disks: [{size: 1Ti, storageClass: fast}, {size: 1Ti}, {size: 500Gi}]}}`},
	"any key":              {db, `{fe: {config: {qe_max_connection: 5000, default_replication_num: 2, enable_ssl: "false"}}, be: {config: {mem_limit: "80%", load_spool_limit: 107374182400, group_commit_wal_sync: true}}}`},
	"monitoring":           {db, `{monitoring: {prometheusOperator: true, dashboard: true, labels: {release: prometheus}}}`},
	"clients from outside": {db, `{fe: {service: {type: LoadBalancer, annotations: {a/b: c}}}, be: {service: {type: NodePort}}, networkPolicy: {clients: [{ipBlock: {cidr: 10.0.0.0/8}}]}}`},
	"a command":            {db, `{command: {node: be-2, args: [wal, inspect, /disks/0/storage/wal/x]}, be: {disks: [{size: 1Gi}, {size: 1Gi}]}}`},
	"Flight SQL":           {db, `{flight: {enabled: true}, tls: {enabled: true}}`},
	"no zones":             {db, `{discoverZones: false, auditLog: {enabled: true}}`},
	"backups": {db, `{backup: {schedule: "0 3 * * *", repository: vault, scheduling: {tolerations: [{operator: Exists}]}, podAnnotations: {a: b}},
		tls: {enabled: true}, monitoring: {prometheusOperator: true}, serviceAccount: {annotations: {eks.amazonaws.com/role-arn: r}}, be: {config: {enable_s3_pod_identity: true}}}`},
	"extras": {db, extras},
	"scheduling": {db, `{image: {repository: registry.example/dorisgo, tag: v1, pullPolicy: Always, pullSecrets: [{name: pull}]}, fullnameOverride: other,
		fe: {scheduling: {nodeSelector: {disk: ssd}, tolerations: [{operator: Exists}]}, podAnnotations: {x: z}},
		be: {scheduling: {priorityClassName: high, affinity: {nodeAffinity: {}}}, drainSeconds: 600}}`},
}

const extras = `{tls: {enabled: true}, command: {node: be-0, args: [version]},
	extraCA: {pem: "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n", existingSecret: authority},
	fe: {extraEnv: [{name: TZ, value: UTC}]},
	be: {extraEnv: [{name: NO_PROXY, value: .svc}], extraVolumes: [{name: files, persistentVolumeClaim: {claimName: files}}],
		extraVolumeMounts: [{name: files, mountPath: /files}]}}`

func TestExtras(t *testing.T) {
	c := loadChart(t)
	has := map[string][]string{
		"db-dorisgo-be":       {"NO_PROXY", `"mountPath":"/files"`, "/etc/ssl/certs:/etc/dorisgo/extra-ca", `"name":"authority"`, "db-dorisgo-extra-ca"},
		"db-dorisgo-fe":       {`"TZ"`, `"mountPath":"/etc/dorisgo/extra-ca"`},
		"db-dorisgo-command":  {"NO_PROXY", `"mountPath":"/files"`},
		"db-dorisgo-extra-ca": {`\nMIIB\n`},
	}
	texts := map[string]string{}
	for _, x := range db.objects(t, c, extras).all {
		texts[x.GetName()] += string(x.text)
	}
	for name, wants := range has {
		for _, want := range wants {
			if !strings.Contains(texts[name], want) {
				t.Errorf("%s lacks %s", name, want)
			}
		}
	}
	// With --reuse-values the defaults are those of the chart before.
	before := db.objects(t, c, ``).configs
	for _, value := range []string{"extraCA", "flight", "auditLog", "backup", "serviceAccount", "discoverZones", "minMachines", "podSecurityContext", "jobs"} {
		delete(c.Values, value)
	}
	podsAreRestricted(t, db.objects(t, c, ``), "")
	if after := db.objects(t, c, ``).configs; !reflect.DeepEqual(before, after) {
		t.Errorf("without the newer values the configuration is\n%v, not\n%v", after, before)
	}
}

func TestValuesThatSetKeys(t *testing.T) {
	c := loadChart(t)
	for _, tt := range []struct {
		values, text string
		want         bool
	}{
		{``, "zone_service = ", true},
		{`{discoverZones: false}`, "zone", false},
		{``, "audit", false},
		{`{auditLog: {enabled: true}}`, "audit_log_to_stdout = true", true},
	} {
		for _, config := range db.objects(t, c, tt.values).configs {
			if got := strings.Contains(fmt.Sprint(config.Data), tt.text); got != tt.want {
				t.Errorf("with %q, %s has %q: %v", tt.values, config.Name, tt.text, got)
			}
		}
	}
}

func TestOnePerHost(t *testing.T) {
	c := loadChart(t)
	for _, tt := range []struct {
		values, fe, be string
		noted          bool
	}{
		// minDomains would keep pods from starting on one or two machines.
		{``, "DoNotSchedule", "DoNotSchedule Honor", true},
		{`{minMachines: 3}`, "DoNotSchedule 3 Honor", "DoNotSchedule 3 Honor", false},
		{`{minMachines: 3, onePerHost: false}`, "ScheduleAnyway", "ScheduleAnyway", false},
	} {
		for _, set := range db.objects(t, c, tt.values).sets {
			host, zone := set.Spec.Template.Spec.TopologySpreadConstraints[0], set.Spec.Template.Spec.TopologySpreadConstraints[1]
			rule := string(host.WhenUnsatisfiable)
			if host.MinDomains != nil {
				rule += fmt.Sprint(" ", *host.MinDomains)
			}
			if host.NodeTaintsPolicy != nil {
				rule += " " + string(*host.NodeTaintsPolicy)
			}
			if want := map[string]string{"db-dorisgo-fe": tt.fe, "db-dorisgo-be": tt.be}[set.Name]; rule != want {
				t.Errorf("with %q, %s has the rule %q, want %q", tt.values, set.Name, rule, want)
			}
			if zone.TopologyKey != corev1.LabelTopologyZone || zone.WhenUnsatisfiable != corev1.ScheduleAnyway {
				t.Errorf("with %q, %s has %v", tt.values, set.Name, &zone)
			}
		}
		files, err := db.render(t, c, tt.values)
		if notes := files["dorisgo/templates/NOTES.txt"]; err != nil || strings.Contains(notes, "minMachines=3") != tt.noted {
			t.Errorf("with %q: %v\n%s", tt.values, err, notes)
		}
	}
}

// Kubernetes refuses a Role that grants what its creator lacks.
func TestInstallersPermissions(t *testing.T) {
	c := loadChart(t)
	const (
		installs = `{apiGroups: [rbac.authorization.k8s.io], resources: [roles, rolebindings], verbs: [get, list, create, patch]}`
		lists    = `{apiGroups: [discovery.k8s.io], resources: ["*"], verbs: [list]}`
	)
	for _, tt := range []struct {
		values, rules            string
		running, granted, warned bool
	}{
		{granted: true},
		{rules: installs, warned: true},
		{rules: installs + `, {apiGroups: ["", apps], resources: ["*"], verbs: ["*"]}, {nonResourceURLs: [/]}`, warned: true},
		{rules: installs + ", " + lists, granted: true},
		{rules: `{apiGroups: [rbac.authorization.k8s.io], resources: [roles], verbs: ["*"]}`, granted: true},
		{rules: `{apiGroups: [""], resources: [pods], verbs: [create]}`, granted: true},
		{rules: installs, running: true, granted: true},
		{rules: installs, values: `{discoverZones: true}`, granted: true},
		{rules: installs, values: `{discoverZones: false}`},
	} {
		installer, existing := &rbacv1.Role{}, &objects{}
		if err := yaml.Unmarshal([]byte(`{metadata: {name: deployer}, rules: [`+tt.rules+`]}`), installer); err != nil {
			t.Fatal(err)
		}
		if tt.running {
			existing = db.objects(t, c, ``)
		}
		existing.all = append(existing.all, object{kind: "Role", Object: installer})
		r := db
		r.cluster = clusterOf(t, existing)
		files, err := r.render(t, c, tt.values)
		if err != nil {
			t.Fatal(err)
		}
		has := func(file, text string) bool { return strings.Contains(files["dorisgo/templates/"+file], text) }
		if has("access.yaml", "endpointslices") != tt.granted || has("config.yaml", "zone_service") != tt.granted || has("NOTES.txt", "the Role deployer") != tt.warned {
			t.Errorf("%+v:\n%s\n%s", tt, files["dorisgo/templates/access.yaml"], files["dorisgo/templates/NOTES.txt"])
		}
	}
}

func TestScheduledBackups(t *testing.T) {
	c := loadChart(t)
	if o := db.objects(t, c, `{monitoring: {prometheusOperator: true}}`); len(o.crons) > 0 || strings.Contains(fmt.Sprint(o.alerts[0]), "kube_job") {
		t.Error("backups are scheduled or watched by default")
	}
	const start, usual, verified = "backup rotate -H db-dorisgo-fe --timeout 86400s ", "--keep=7 --prefix=scheduled ", "--ssl-ca=/etc/dorisgo/tls/ca.crt "
	for _, tt := range []struct {
		backup, values, want string
		// reused drops the defaults, as helm upgrade --reuse-values does.
		reused bool
	}{
		{want: usual + "-- vault"},
		{backup: `keep: 1000000, prefix: p, databases: [a, "1"]`, want: "--keep=1000000 --prefix=p -- vault a 1"},
		{values: `tls: {enabled: true}`, want: usual + verified + "-- vault"},
		{values: `tls: {enabled: true, existingSecret: certificate}`, want: usual + "-- vault"},
		{values: `tls: {enabled: true, existingSecret: certificate}, fe: {config: {require_secure_transport: true}}`, want: usual + verified + "-- vault"},
		{reused: true, want: "-- vault"},
	} {
		if tt.reused {
			delete(c.Values, "backup")
		}
		o := db.objects(t, c, `{backup: {schedule: "@daily", repository: vault, `+tt.backup+`}, monitoring: {prometheusOperator: true}, `+tt.values+`}`)
		if got := strings.Join(o.crons[0].Spec.JobTemplate.Spec.Template.Spec.Containers[0].Args, " "); got != start+tt.want {
			t.Errorf("%+v: %s", tt, got)
		}
		if requests := o.crons[0].Spec.JobTemplate.Spec.Template.Spec.Containers[0].Resources.Requests; requests.Memory().String() != "64Mi" {
			t.Errorf("%+v requests %v", tt, requests)
		}
		if want := "{namespace='shop',cronjob='" + o.crons[0].Name + "'}"; !strings.Contains(fmt.Sprint(o.alerts[0]), want) {
			t.Errorf("no alert watches %s", want)
		}
	}
	for schedule, pause := range map[string]string{
		"@daily": "1d", "0 */6 * * *": "1d", "0 3 * * 1-5": "7d", "@weekly": "7d", "0 3 1,15 * *": "31d", "0 3 31 * *": "62d", "0 0 1 */3 *": "366d",
	} {
		o := db.objects(t, c, `{backup: {schedule: "`+schedule+`", repository: vault}, monitoring: {prometheusOperator: true}}`)
		if !slices.ContainsFunc(o.all, func(x object) bool { return strings.Contains(string(x.text), ` 86400","for":"`+pause+`"`) }) {
			t.Errorf("with the schedule %q, no alert waits for %s", schedule, pause)
		}
	}
}

func TestFlight(t *testing.T) {
	c := loadChart(t)
	for _, x := range db.objects(t, c, ``).all {
		if strings.Contains(string(x.text), "flight") {
			t.Errorf("%s mentions Flight, which is off", x.GetName())
		}
	}
	texts := map[string]string{}
	for _, x := range db.objects(t, c, `{flight: {enabled: true}}`).all {
		texts[x.GetName()] += string(x.text)
	}
	for name, wants := range map[string][]string{
		"db-dorisgo-fe": {"arrow_flight_sql_port = 8070", `"containerPort":8070`, `"port":8070`},
		"db-dorisgo-be": {"arrow_flight_sql_port = 8050", `"containerPort":8050`, `"port":8050`},
		"db-dorisgo":    {`"port":"flight"`},
	} {
		for _, want := range wants {
			if !strings.Contains(texts[name], want) {
				t.Errorf("%s lacks %s", name, want)
			}
		}
	}
}

// theirs are the secrets that the values above leave to the user.
var theirs = map[string][]string{"mine": {"cluster-token", "root-password"}, "certificate": {"tls.crt", "tls.key"}, "pull": nil}

func TestRules(t *testing.T) {
	c := loadChart(t)
	for name, m := range matrix {
		t.Run(name, func(t *testing.T) {
			o := m.objects(t, c, m.values)
			for _, rule := range rules {
				rule(t, o, m.namespace)
			}
		})
	}
}

// A tag may be a number, as --set image.tag=2 makes it one.
func TestTags(t *testing.T) {
	c := loadChart(t)
	for tag, want := range map[string]string{"v1": ":v1", "2": ":2", "20261217": ":20261217", `"1.10"`: ":1.10", `""`: ":latest"} {
		o := db.objects(t, c, `{image: {tag: `+tag+`}}`)
		if got := o.sets[0].Spec.Template.Spec.Containers[0].Image; got != "dorisgo"+want {
			t.Errorf("tag %s makes %s", tag, got)
		}
	}
}

func TestHoldUpgrade(t *testing.T) {
	c := loadChart(t)
	for values, held := range map[string]bool{``: false, `{fe: {replicas: 5, holdUpgrade: true}}`: true} {
		for _, set := range db.objects(t, c, values).sets {
			rolling := set.Spec.UpdateStrategy.RollingUpdate
			if want := held && strings.HasSuffix(set.Name, "-fe"); rolling == nil || *rolling.Partition != map[bool]int32{true: 5}[want] {
				t.Errorf("%s with %q: %+v", set.Name, values, rolling)
			}
		}
	}
}

func TestRefusals(t *testing.T) {
	c := loadChart(t)
	for _, tt := range []struct{ values, want string }{
		{`{feReplicas: 3}`, "feReplicas"},
		{`{fe: {replica: 3}}`, "replica"},
		{`{fe: {replicas: 2}}`, "/fe/replicas"},
		{`{be: {config: {mem_limits: 80%}}}`, "mem_limits"},
		{`{be: {config: {be_port: 1}}}`, "be.config.be_port: the chart sets this key itself"},
		{`{fe: {config: {arrow_flight_sql_port: 8070}}}`, "set flight.enabled instead"},
		{`{extraCA: {pem: ca.crt}}`, "/extraCA/pem"},
		{`{backup: {schedule: "@daily"}}`, "needs backup.repository"},
		{`{backup: {keep: 0}}`, "/backup/keep"},
		{`{be: {disks: []}}`, "/be/disks"},
		{`{image: {tag: 1.10}}`, "/image/tag"},
		{`{auth: {clusterToken: short}}`, "/auth/clusterToken"},
	} {
		if _, err := db.render(t, c, tt.values); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %q", tt.values, err, tt.want)
		}
	}
}

// An upgrade changes what Kubernetes lets it change.
func TestUpgradesAreAccepted(t *testing.T) {
	c := loadChart(t)
	before := db.objects(t, c, ``)
	c.Metadata.Version, c.Metadata.AppVersion = "9.9.9", "v9"
	after := db.objects(t, c, `{image: {tag: v2}, fe: {replicas: 5, config: {qe_max_connection: 1}, service: {type: NodePort}}, be: {replicas: 7, drainSeconds: 60}, monitoring: {labels: {a: b}}}`)
	for i, old := range before.sets {
		now := after.sets[i]
		if old.Spec.Template.Spec.Containers[0].Image == now.Spec.Template.Spec.Containers[0].Image {
			t.Errorf("%s keeps its image", old.Name)
		}
		if more := db.objects(t, c, `{fe: {replicas: 1}, image: {tag: v2}, be: {replicas: 4}}`).sets[i]; more.Spec.Template.Annotations["dorisgo/config"] != old.Spec.Template.Annotations["dorisgo/config"] {
			t.Errorf("%s restarts its pods to get more or fewer", old.Name)
		}
		if a, b := fixed(t, old), fixed(t, now); a != b {
			t.Errorf("%s changes what is fixed:\n%s\n%s", old.Name, a, b)
		}
	}
}

func TestSecretsAreKept(t *testing.T) {
	c := loadChart(t)
	const values = `{tls: {enabled: true}}`
	first := db.objects(t, c, values)
	again := release{name: db.name, namespace: db.namespace, cluster: clusterOf(t, first)}.objects(t, c, values)
	other := db.objects(t, c, values)
	if len(first.secrets) != 2 {
		t.Fatalf("%d secrets", len(first.secrets))
	}
	for i, s := range first.secrets {
		for key, value := range s.Data {
			if string(again.secrets[i].Data[key]) != string(value) {
				t.Errorf("%s of %s changes", key, s.Name)
			}
			if string(other.secrets[i].Data[key]) == string(value) {
				t.Errorf("%s of %s is the same for everybody", key, s.Name)
			}
		}
	}
}

// Under helm template, a rendering has only the secrets that the values give in full. A job stores the others.
func TestRenderingsWithoutAClusterAreAlike(t *testing.T) {
	c := loadChart(t)
	r := release{name: "a-release-whose-name-has-fifty-three-characters-in-it", namespace: "shop", offline: true}
	const name = "a-release-whose-name-has-fifty-three-characte"
	jobs := map[string]bool{}
	for values, generated := range map[string][]string{
		``:                          {name},
		`{image: {tag: v2}}`:        {name},
		`{auth: {rootPassword: a}}`: {name},
		`{tls: {enabled: true}}`:    {name, name + "-tls"},
		`{auth: {existingSecret: mine}, tls: {enabled: true}}`: {name + "-tls"},
		matrix["passwords"].values:                             nil,
		matrix["secrets of the user"].values:                   nil,
	} {
		o, again := r.objects(t, c, values), r.objects(t, c, values)
		namesAreValid(t, o, r.namespace)
		selectorsMatch(t, o, r.namespace)
		podsAreRestricted(t, o, r.namespace)
		if !reflect.DeepEqual(o.secrets, again.secrets) || !reflect.DeepEqual(o.jobs, again.jobs) {
			t.Errorf("with %q, two renderings differ", values)
		}
		if slices.ContainsFunc(o.secrets, func(s *corev1.Secret) bool { return slices.Contains(generated, s.Name) }) {
			t.Errorf("with %q, a rendering overwrites one of %q", values, generated)
		}
		if len(o.jobs) != min(1, len(generated)) {
			t.Fatalf("with %q, there are %d jobs", values, len(o.jobs))
		}
		for _, job := range o.jobs {
			if allowed := o.roles[1].Rules[0].ResourceNames; !slices.Equal(allowed, generated) {
				t.Errorf("with %q, the job may write %q", values, allowed)
			}
			if jobs[job.Name] {
				t.Errorf("with %q, the job has the name of a different one", values)
			}
			jobs[job.Name] = true
		}
	}
}

func TestEveryPodTakesItsValues(t *testing.T) {
	c := loadChart(t)
	const labels = `podLabels: {team: data, app.kubernetes.io/name: other}`
	const common = labels + `, scheduling: {tolerations: [{operator: Exists}]}`
	o := release{name: "db", namespace: "shop", offline: true}.objects(t, c, `{enabled: true, tls: {enabled: true}, command: {node: fe-0, args: [version]},
		podSecurityContext: {runAsUser: 1000680000, runAsGroup: null, fsGroup: null},
		fe: {`+common+`}, be: {`+common+`}, jobs: {`+labels+`}, backup: {schedule: "@daily", repository: vault, `+common+`}}`)
	selectorsMatch(t, o, "shop")
	for _, p := range o.everyPod() {
		if s := p.spec.SecurityContext; *s.RunAsUser != 1000680000 || s.RunAsGroup != nil || s.FSGroup != nil {
			t.Errorf("%s runs with %v", p.name, s)
		}
		if p.labels["team"] != "data" || len(p.spec.Tolerations) != 1 {
			t.Errorf("%s has the labels %v and tolerates %v", p.name, p.labels, p.spec.Tolerations)
		}
		for _, x := range p.containers() {
			if x.Resources.Requests.Cpu().IsZero() || x.Resources.Limits.Memory().IsZero() {
				t.Errorf("%s of %s passes no ResourceQuota", x.Name, p.name)
			}
			if slices.Contains(x.Args, "-H") && (!slices.Contains(x.Args, "--ssl-ca=/etc/dorisgo/tls/ca.crt") || len(x.VolumeMounts) == 0) {
				t.Errorf("%s of %s logs in without TLS", x.Name, p.name)
			}
		}
	}
	for _, p := range db.objects(t, c, `{podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}}`).everyPod() {
		if s := p.spec.SecurityContext; s.RunAsUser != nil || s.FSGroup != nil {
			t.Errorf("OpenShift refuses %s: %v", p.name, s)
		}
	}
}

func TestPodsPreferOtherMachinesWithoutZones(t *testing.T) {
	o := db.objects(t, loadChart(t), `{onePerHost: false, fe: {scheduling: {affinity: {podAntiAffinity:
		{preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: rack}}]}}}}}`)
	for _, set := range o.sets {
		terms := set.Spec.Template.Spec.Affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution
		own, want := terms[len(terms)-1].PodAffinityTerm, map[string]int{"db-dorisgo-fe": 2, "db-dorisgo-be": 1}[set.Name]
		if len(terms) != want || own.TopologyKey != corev1.LabelHostname || !reflect.DeepEqual(own.LabelSelector, set.Spec.Selector) {
			t.Errorf("%s prefers %v", set.Name, terms)
		}
	}
}

func TestDisksDoNotChangeInPlace(t *testing.T) {
	c := loadChart(t)
	there := release{name: db.name, namespace: db.namespace, cluster: clusterOf(t, db.objects(t, c, ``))}
	there.objects(t, c, `{be: {replicas: 5}}`)
	for _, values := range []string{`{fe: {disk: {size: 11Gi}}}`, `{be: {disks: [{size: 50Gi}, {size: 50Gi}]}}`, `{be: {disks: [{size: 50Gi, storageClass: fast}]}}`} {
		if _, err := there.render(t, c, values); err == nil || !strings.Contains(err.Error(), "cannot change in place") {
			t.Errorf("%s: %v", values, err)
		}
	}
}

func TestDisksAreComparedByAmount(t *testing.T) {
	c := loadChart(t)
	values := func(size string) string {
		return fmt.Sprintf(`{fe: {disk: {size: %s}}, be: {disks: [{size: %[1]s}]}}`, size)
	}
	for _, tt := range []struct {
		installed, given string
		same             bool
	}{
		{"1024Gi", "1024Gi", true}, {"1.5Ti", "1.5Ti", true}, {"1000G", "1000G", true}, {"1.1Gi", "1.1Gi", true}, {"0.5G", "0.5G", true},
		{"1.3Ti", "1.3Ti", true}, {"1024Pi", "1024Pi", true}, {"1Ti", "1048576Mi", true}, {"1000G", "1Ti", false}, {"1Ti", "1048577Mi", false},
	} {
		there := release{name: db.name, namespace: db.namespace, cluster: clusterOf(t, db.objects(t, c, values(tt.installed)))}
		_, err := there.render(t, c, values(tt.given))
		if (err == nil) != tt.same {
			t.Errorf("from %s to %s: %v", tt.installed, tt.given, err)
		}
	}
}

// The table of the chart's README has every value.
func TestValuesAreDocumented(t *testing.T) {
	page, err := os.ReadFile(chartDir + "/README.md")
	if err != nil {
		t.Fatal(err)
	}
	documented := map[string]bool{}
	for _, row := range regexp.MustCompile("(?m)^\\| (`[^|]*) \\|").FindAllStringSubmatch(string(page), -1) {
		for name := range strings.SplitSeq(row[1], ", ") {
			documented[strings.Trim(name, "`")] = true
		}
	}
	var values []string
	for name, value := range loadChart(t).Values {
		group, ok := value.(map[string]any)
		if !ok {
			values = append(values, name)
		}
		for key := range group {
			values = append(values, name+"."+key)
		}
	}
	for _, v := range values {
		if !documented[v] {
			t.Errorf("%s/README.md does not explain %s", chartDir, v)
		}
		delete(documented, v)
	}
	for v := range documented {
		t.Errorf("%s/README.md explains %s, which values.yaml does not have", chartDir, v)
	}
}
