package helmtest

import (
	"maps"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/validation"
)

// rules are what makes a set of valid objects a working whole.
var rules = []func(t *testing.T, o *objects, namespace string){
	namesAreValid, selectorsMatch, servicesLeadToPorts, nodesFindEachOther, referencesExist, budgetsKeepAMajority,
	podsAreRestricted, rolesAllowWhatNodesAsk, configurationFitsThePod, monitoringFindsItsServices, stopsWaitForTheStart,
}

func selects(t *testing.T, s *metav1.LabelSelector, l map[string]string) bool {
	t.Helper()
	x, err := metav1.LabelSelectorAsSelector(s)
	if err != nil {
		t.Fatal(err)
	}
	return !x.Empty() && x.Matches(labels.Set(l))
}

// pod is a StatefulSet's pod, a job's, or one of the chart's tests.
type pod struct {
	name   string
	labels map[string]string
	spec   *corev1.PodSpec
	claims []corev1.PersistentVolumeClaim
}

func (o *objects) everyPod() (all []pod) {
	for _, s := range o.sets {
		all = append(all, pod{s.Name, s.Spec.Template.Labels, &s.Spec.Template.Spec, s.Spec.VolumeClaimTemplates})
	}
	for _, p := range o.pods {
		all = append(all, pod{p.Name, p.Labels, &p.Spec, nil})
	}
	for _, j := range o.jobs {
		all = append(all, pod{j.Name, j.Spec.Template.Labels, &j.Spec.Template.Spec, nil})
	}
	for _, c := range o.crons {
		template := &c.Spec.JobTemplate.Spec.Template
		all = append(all, pod{c.Name, template.Labels, &template.Spec, nil})
	}
	return all
}

// containers are those of a pod, in the order of their start.
func (p pod) containers() []corev1.Container {
	return slices.Concat(p.spec.InitContainers, p.spec.Containers)
}

func (p pod) port(named intstr.IntOrString) bool {
	return slices.ContainsFunc(p.containers(), func(c corev1.Container) bool {
		return slices.ContainsFunc(c.Ports, func(x corev1.ContainerPort) bool {
			return x.Name == named.StrVal && named.StrVal != "" || x.ContainerPort == named.IntVal
		})
	})
}

func namesAreValid(t *testing.T, o *objects, namespace string) {
	seen := map[string]bool{}
	for _, x := range o.all {
		id := x.kind + "/" + x.GetName()
		if seen[id] {
			t.Errorf("%s is there twice", id)
		}
		seen[id] = true
		if errs := validation.IsDNS1035Label(x.GetName()); len(errs) > 0 {
			t.Errorf("%s: %v", id, errs)
		}
		if n := x.GetNamespace(); n != "" && n != namespace {
			t.Errorf("%s is in namespace %s", id, n)
		}
		for _, value := range x.GetLabels() {
			if errs := validation.IsValidLabelValue(value); len(errs) > 0 {
				t.Errorf("%s: label %s: %v", id, value, errs)
			}
		}
	}
	for _, s := range o.sets {
		if len(s.Name) > 52 { // a label of its pods appends a hash
			t.Errorf("StatefulSet %s has more than 52 characters", s.Name)
		}
	}
	for _, c := range o.crons {
		if len(c.Name) > 52 { // its jobs append a time
			t.Errorf("CronJob %s has more than 52 characters", c.Name)
		}
	}
}

func selectorsMatch(t *testing.T, o *objects, _ string) {
	for _, s := range o.sets {
		if !selects(t, s.Spec.Selector, s.Spec.Template.Labels) {
			t.Errorf("StatefulSet %s does not select its pods", s.Name)
		}
		for _, other := range o.everyPod() {
			if other.name != s.Name && selects(t, s.Spec.Selector, other.labels) {
				t.Errorf("StatefulSet %s selects the pods of %s", s.Name, other.name)
			}
		}
		for _, c := range s.Spec.Template.Spec.TopologySpreadConstraints {
			if !selects(t, c.LabelSelector, s.Spec.Template.Labels) {
				t.Errorf("StatefulSet %s spreads other pods than its own", s.Name)
			}
		}
		if n := len(slices.DeleteFunc(slices.Clone(o.budgets), func(b *policyv1.PodDisruptionBudget) bool {
			return !selects(t, b.Spec.Selector, s.Spec.Template.Labels)
		})); n != 1 {
			t.Errorf("StatefulSet %s has %d disruption budgets", s.Name, n) // evictions with two fail
		}
	}
	for _, p := range o.policies {
		for _, x := range o.everyPod() {
			if !selects(t, &p.Spec.PodSelector, x.labels) {
				t.Errorf("NetworkPolicy %s does not select %s", p.Name, x.name)
			}
		}
		if from := p.Spec.Ingress[0].From; len(from) != 1 || !selects(t, from[0].PodSelector, o.sets[0].Spec.Template.Labels) {
			t.Errorf("NetworkPolicy %s keeps the nodes apart", p.Name)
		}
		for _, port := range p.Spec.Ingress[1].Ports {
			if !slices.ContainsFunc(o.everyPod(), func(x pod) bool { return x.port(*port.Port) }) {
				t.Errorf("NetworkPolicy %s: no pod has port %s", p.Name, port.Port)
			}
		}
	}
}

func servicesLeadToPorts(t *testing.T, o *objects, _ string) {
	for _, s := range o.services {
		var behind []pod
		for _, p := range o.everyPod() {
			if labels.SelectorFromSet(s.Spec.Selector).Matches(labels.Set(p.labels)) {
				behind = append(behind, p)
			}
		}
		if len(behind) != 1 {
			t.Errorf("Service %s selects the pods of %d sets", s.Name, len(behind))
			continue
		}
		for _, port := range s.Spec.Ports {
			if !behind[0].port(port.TargetPort) {
				t.Errorf("Service %s: %s has no port %s", s.Name, behind[0].name, port.TargetPort.String())
			}
		}
	}
	for _, p := range o.everyPod() {
		for _, c := range p.containers() {
			for _, probe := range []*corev1.Probe{c.StartupProbe, c.ReadinessProbe, c.LivenessProbe} {
				if probe != nil && probe.HTTPGet != nil && !p.port(probe.HTTPGet.Port) {
					t.Errorf("%s has no port %s to probe", p.name, probe.HTTPGet.Port.String())
				}
			}
		}
	}
}

// The nodes of a cluster wait for each other: their names have to resolve before they are
// ready, and all have to start at once.
func nodesFindEachOther(t *testing.T, o *objects, _ string) {
	for _, s := range o.sets {
		i := slices.IndexFunc(o.services, func(x *corev1.Service) bool { return x.Name == s.Spec.ServiceName })
		if i < 0 {
			t.Errorf("StatefulSet %s: there is no service %s", s.Name, s.Spec.ServiceName)
			continue
		}
		head := o.services[i]
		if head.Spec.ClusterIP != corev1.ClusterIPNone || !head.Spec.PublishNotReadyAddresses || !labels.SelectorFromSet(head.Spec.Selector).Matches(labels.Set(s.Spec.Template.Labels)) {
			t.Errorf("service %s does not name the pods of %s from their start on", head.Name, s.Name)
		}
		if s.Spec.PodManagementPolicy != appsv1.ParallelPodManagement {
			t.Errorf("the pods of %s start one after the other", s.Name)
		}
	}
}

func referencesExist(t *testing.T, o *objects, _ string) {
	secrets := maps.Clone(theirs)
	for _, s := range o.secrets {
		secrets[s.Name] = slices.Collect(maps.Keys(s.Data))
	}
	secret := func(who, name string, keys ...string) {
		have, ok := secrets[name]
		for _, k := range keys {
			ok = ok && slices.Contains(have, k)
		}
		if !ok {
			t.Errorf("%s: there is no secret %s with %q", who, name, keys)
		}
	}
	for _, p := range o.everyPod() {
		volumes := map[string]bool{}
		for _, c := range p.claims {
			volumes[c.Name] = true
		}
		for _, v := range p.spec.Volumes {
			volumes[v.Name] = true
			switch {
			case v.Secret != nil:
				secret(p.name, v.Secret.SecretName)
			case v.ConfigMap != nil && !slices.ContainsFunc(o.configs, func(c *corev1.ConfigMap) bool { return c.Name == v.ConfigMap.Name }):
				t.Errorf("%s: there is no ConfigMap %s", p.name, v.ConfigMap.Name)
			}
		}
		for _, x := range p.spec.ImagePullSecrets {
			secret(p.name, x.Name)
		}
		for _, c := range p.containers() {
			paths := map[string]bool{}
			for _, m := range c.VolumeMounts {
				if !volumes[m.Name] || paths[m.MountPath] {
					t.Errorf("%s mounts %s at %s, which is missing or taken", p.name, m.Name, m.MountPath)
				}
				paths[m.MountPath] = true
			}
			for _, e := range c.Env {
				if e.ValueFrom != nil && e.ValueFrom.SecretKeyRef != nil {
					secret(p.name, e.ValueFrom.SecretKeyRef.Name, e.ValueFrom.SecretKeyRef.Key)
				}
			}
		}
		if a := p.spec.ServiceAccountName; a != "" && !slices.ContainsFunc(o.accounts, func(s *corev1.ServiceAccount) bool { return s.Name == a }) {
			t.Errorf("%s: there is no ServiceAccount %s", p.name, a)
		}
	}
}

func budgetsKeepAMajority(t *testing.T, o *objects, _ string) {
	for _, s := range o.sets {
		for _, b := range o.budgets {
			n, away := int(*s.Spec.Replicas), b.Spec.MaxUnavailable.IntValue()
			if selects(t, b.Spec.Selector, s.Spec.Template.Labels) && (away < 1 || n >= 3 && 2*(n-away) <= n) {
				t.Errorf("%s: %d of %d may be away", b.Name, away, n)
			}
		}
	}
}

// podsAreRestricted asks for what the Pod Security Standard "restricted" asks for, and a
// root file system that nobody writes to.
func podsAreRestricted(t *testing.T, o *objects, _ string) {
	yes := func(b *bool) bool { return b != nil && *b }
	for _, p := range o.everyPod() {
		s := p.spec.SecurityContext
		if s == nil || !yes(s.RunAsNonRoot) || s.RunAsUser == nil || *s.RunAsUser == 0 || s.FSGroup == nil || s.SeccompProfile == nil || s.SeccompProfile.Type != corev1.SeccompProfileTypeRuntimeDefault {
			t.Errorf("%s is not restricted: %+v", p.name, s)
		}
		for _, c := range p.containers() {
			s := c.SecurityContext
			if s == nil || s.AllowPrivilegeEscalation == nil || *s.AllowPrivilegeEscalation || !yes(s.ReadOnlyRootFilesystem) ||
				s.Capabilities == nil || !slices.Equal(s.Capabilities.Drop, []corev1.Capability{"ALL"}) || len(s.Capabilities.Add) > 0 {
				t.Errorf("%s of %s is not restricted: %+v", c.Name, p.name, s)
			}
		}
	}
}

func rolesAllowWhatNodesAsk(t *testing.T, o *objects, namespace string) {
	var sets []string
	for _, s := range o.sets {
		sets = append(sets, s.Name)
	}
	for _, r := range o.roles {
		want := []rbacv1.PolicyRule{{APIGroups: []string{"apps"}, Resources: []string{"statefulsets"}, ResourceNames: sets, Verbs: []string{"get"}}}
		if strings.Contains(o.configs[0].Data["be.conf"], "zone_service") {
			want = append(want, rbacv1.PolicyRule{APIGroups: []string{"discovery.k8s.io"}, Resources: []string{"endpointslices"}, Verbs: []string{"list"}})
		}
		slices.Sort(r.Rules[0].ResourceNames)
		if !reflect.DeepEqual(r.Rules, want) {
			t.Errorf("Role %s allows %+v", r.Name, r.Rules)
		}
	}
	for _, b := range o.bindings {
		if b.RoleRef.Name != o.roles[0].Name || len(b.Subjects) != 1 || b.Subjects[0].Name != o.accounts[0].Name || b.Subjects[0].Namespace != namespace {
			t.Errorf("RoleBinding %s gives %+v to %+v", b.Name, b.RoleRef, b.Subjects)
		}
	}
}

// configurationFitsThePod compares a role's file with the pod that reads it.
func configurationFitsThePod(t *testing.T, o *objects, namespace string) {
	for _, s := range o.sets {
		p := pod{s.Name, s.Spec.Template.Labels, &s.Spec.Template.Spec, s.Spec.VolumeClaimTemplates}
		role := p.labels["app.kubernetes.io/component"]
		i := slices.IndexFunc(o.configs, func(c *corev1.ConfigMap) bool { return c.Name == s.Name })
		conf := map[string]string{}
		for line := range strings.Lines(o.configs[i].Data[role+".conf"]) {
			key, value, ok := strings.Cut(strings.TrimSpace(line), " = ")
			if !ok || conf[key] != "" {
				t.Fatalf("%s.conf of %s has the line %q", role, s.Name, line)
			}
			conf[key] = value
		}
		if want := "${POD_NAME}." + s.Spec.ServiceName + "." + namespace + ".svc"; conf["advertise_host"] != want {
			t.Errorf("%s calls itself %s, not %s", s.Name, conf["advertise_host"], want)
		}
		host, _, _ := strings.Cut(conf["frontends"], "."+namespace+".svc:9020")
		if !slices.ContainsFunc(o.services, func(x *corev1.Service) bool { return x.Name == host }) {
			t.Errorf("%s looks for frontends at %s", s.Name, conf["frontends"])
		}
		if service := conf["zone_service"]; service != "" && service != s.Spec.ServiceName {
			t.Errorf("%s looks for its zone in the service %s", s.Name, service)
		}
		if !slices.ContainsFunc(p.spec.Containers[0].Env, func(e corev1.EnvVar) bool {
			return conf["machine"] == "${"+e.Name+"}" && e.ValueFrom.FieldRef.FieldPath == "spec.nodeName"
		}) {
			t.Errorf("%s calls its machine %q", s.Name, conf["machine"])
		}
		disks := map[string]bool{}
		for key, value := range conf {
			if port, err := strconv.Atoi(value); strings.HasSuffix(key, "_port") && key != "heartbeat_service_port" && (err != nil || !p.port(intstr.FromInt(port))) && key != "https_port" {
				t.Errorf("%s has no port for %s = %s", s.Name, key, value)
			}
			for file := range strings.SplitSeq(value, ";") {
				if !strings.HasPrefix(file, "/") {
					continue
				}
				at := slices.IndexFunc(p.spec.Containers[0].VolumeMounts, func(m corev1.VolumeMount) bool { return m.MountPath == path.Dir(file) })
				if at < 0 {
					t.Errorf("%s mounts nothing for %s = %s", s.Name, key, file)
				} else if strings.HasPrefix(p.spec.Containers[0].VolumeMounts[at].Name, "disk") {
					disks[path.Dir(file)] = true
				}
			}
		}
		if len(disks) != len(p.claims) {
			t.Errorf("%s uses %d of %d disks", s.Name, len(disks), len(p.claims))
		}
	}
}

func monitoringFindsItsServices(t *testing.T, o *objects, _ string) {
	for _, m := range o.monitors {
		n := 0
		for _, s := range o.services {
			if selects(t, &m.Spec.Selector, s.Labels) && slices.ContainsFunc(s.Spec.Ports, func(p corev1.ServicePort) bool { return p.Name == m.Spec.Endpoints[0].Port }) {
				n++
			}
		}
		if n != 1 {
			t.Errorf("ServiceMonitor %s finds %d services", m.Name, n)
		}
		// The probes ask the same port. Prometheus asks pods by address, which no certificate names.
		e := m.Spec.Endpoints[0]
		for _, s := range o.sets {
			probe := s.Spec.Template.Spec.Containers[0].ReadinessProbe.HTTPGet
			encrypted := probe.Scheme == corev1.URISchemeHTTPS
			if s.Name == m.Name && (probe.Port.StrVal != e.Port || encrypted != (e.Scheme == "https") || encrypted != e.TLSConfig.InsecureSkipVerify) {
				t.Errorf("ServiceMonitor %s asks %+v, but the probe asks %+v", m.Name, e, probe)
			}
		}
	}
}

// A node that gets SIGTERM before it has a handler runs on for its whole grace period.
func stopsWaitForTheStart(t *testing.T, o *objects, _ string) {
	for _, s := range o.sets {
		l := s.Spec.Template.Spec.Containers[0].Lifecycle
		if l == nil || l.PreStop == nil || l.PreStop.Exec == nil || !strings.Contains(strings.Join(l.PreStop.Exec.Command, " "), "--started --wait") {
			t.Errorf("%s is stopped before it takes signals: %+v", s.Name, l)
		}
	}
}
