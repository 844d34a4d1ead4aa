package helmtest

import (
	"context"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"
)

// objects are those of a rendered chart, each kind by name.
type objects struct {
	sets     []*appsv1.StatefulSet
	pods     []*corev1.Pod
	jobs     []*batchv1.Job
	crons    []*batchv1.CronJob
	services []*corev1.Service
	configs  []*corev1.ConfigMap
	secrets  []*corev1.Secret
	accounts []*corev1.ServiceAccount
	budgets  []*policyv1.PodDisruptionBudget
	policies []*networkingv1.NetworkPolicy
	roles    []*rbacv1.Role
	bindings []*rbacv1.RoleBinding
	monitors []*serviceMonitor
	alerts   []*prometheusRule
	all      []object
}

type object struct {
	kind string
	metav1.Object
	text []byte
}

// serviceMonitor and prometheusRule have what the chart uses of the Prometheus operator's
// types.
type serviceMonitor struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Selector  metav1.LabelSelector `json:"selector"`
		Endpoints []struct {
			Port        string `json:"port"`
			Scheme      string `json:"scheme"`
			Relabelings []struct {
				TargetLabel string `json:"targetLabel"`
				Replacement string `json:"replacement"`
			} `json:"relabelings"`
			TLSConfig struct {
				InsecureSkipVerify bool `json:"insecureSkipVerify"`
			} `json:"tlsConfig"`
		} `json:"endpoints"`
	} `json:"spec"`
}

type prometheusRule struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Groups []struct {
			Name  string `json:"name"`
			Rules []struct {
				Alert       string            `json:"alert"`
				Expr        string            `json:"expr"`
				For         string            `json:"for"`
				Labels      map[string]string `json:"labels"`
				Annotations map[string]string `json:"annotations"`
			} `json:"rules"`
		} `json:"groups"`
	} `json:"spec"`
}

// decode reads a rendered file; a field that the type does not have is an error.
func (o *objects) decode(t *testing.T, file, text string) {
	t.Helper()
	for _, doc := range regexp.MustCompile(`(?m)^---\s*$`).Split(text, -1) {
		var meta metav1.TypeMeta
		if err := yaml.Unmarshal([]byte(doc), &meta); err != nil {
			t.Fatalf("%s: %s\n%s", file, err, doc)
		}
		switch meta.APIVersion + " " + meta.Kind {
		case " ":
			if rest := regexp.MustCompile(`(?m)^\s*(#.*)?$`).ReplaceAllString(doc, ""); rest != "" {
				t.Fatalf("%s has something that is no object:\n%s", file, rest)
			}
		case "apps/v1 StatefulSet":
			add(t, o, file, doc, &o.sets)
		case "v1 Pod":
			add(t, o, file, doc, &o.pods)
		case "batch/v1 Job":
			add(t, o, file, doc, &o.jobs)
		case "batch/v1 CronJob":
			add(t, o, file, doc, &o.crons)
		case "v1 Service":
			add(t, o, file, doc, &o.services)
		case "v1 ConfigMap":
			add(t, o, file, doc, &o.configs)
		case "v1 Secret":
			add(t, o, file, doc, &o.secrets)
		case "v1 ServiceAccount":
			add(t, o, file, doc, &o.accounts)
		case "policy/v1 PodDisruptionBudget":
			add(t, o, file, doc, &o.budgets)
		case "networking.k8s.io/v1 NetworkPolicy":
			add(t, o, file, doc, &o.policies)
		case "rbac.authorization.k8s.io/v1 Role":
			add(t, o, file, doc, &o.roles)
		case "rbac.authorization.k8s.io/v1 RoleBinding":
			add(t, o, file, doc, &o.bindings)
		case "monitoring.coreos.com/v1 ServiceMonitor":
			add(t, o, file, doc, &o.monitors)
		case "monitoring.coreos.com/v1 PrometheusRule":
			add(t, o, file, doc, &o.alerts)
		default:
			t.Fatalf("%s: no type is known for %s %s", file, meta.APIVersion, meta.Kind)
		}
	}
}

func add[T any, P interface {
	*T
	metav1.Object
}](t *testing.T, o *objects, file, doc string, list *[]P) {
	t.Helper()
	x := P(new(T))
	if err := yaml.UnmarshalStrict([]byte(doc), x); err != nil {
		t.Fatalf("%s: %s\n%s", file, err, doc)
	}
	asJSON, err := yaml.YAMLToJSON([]byte(doc))
	if err != nil {
		t.Fatal(err)
	}
	kind := strings.TrimPrefix(regexp.MustCompile(`"kind":"\w+"`).FindString(string(asJSON)), `"kind":`)
	o.all = append(o.all, object{strings.Trim(kind, `"`), x, asJSON})
	*list = append(*list, x)
	slices.SortFunc(*list, func(a, b P) int { return strings.Compare(a.GetName(), b.GetName()) })
}

// fixed is what Kubernetes refuses to change of a StatefulSet.
func fixed(t *testing.T, s *appsv1.StatefulSet) string {
	t.Helper()
	spec := s.Spec
	spec.Replicas, spec.Template, spec.UpdateStrategy, spec.MinReadySeconds = nil, corev1.PodTemplateSpec{}, appsv1.StatefulSetUpdateStrategy{}, 0
	b, err := json.Marshal(spec)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// cluster are objects that a template finds by lookup, by kind and name.
type cluster map[string]*unstructured.Unstructured

func clusterOf(t *testing.T, o *objects) cluster {
	t.Helper()
	c := cluster{}
	for _, x := range o.all {
		// The typed object has its quantities in the form in which Kubernetes stores them.
		stored, err := runtime.DefaultUnstructuredConverter.ToUnstructured(x.Object)
		if err != nil {
			t.Fatal(err)
		}
		c[x.kind+"/"+x.GetName()] = &unstructured.Unstructured{Object: stored}
	}
	return c
}

// GetClientFor implements engine.ClientProvider.
func (c cluster) GetClientFor(_, kind string) (dynamic.NamespaceableResourceInterface, bool, error) {
	return &found{cluster: c, kind: kind}, true, nil
}

type found struct {
	dynamic.NamespaceableResourceInterface
	cluster cluster
	kind    string
}

func (f *found) Namespace(string) dynamic.ResourceInterface { return f }

func (f *found) Get(_ context.Context, name string, _ metav1.GetOptions, _ ...string) (*unstructured.Unstructured, error) {
	if u := f.cluster[f.kind+"/"+name]; u != nil {
		return u, nil
	}
	return nil, errors.NewNotFound(schema.GroupResource{Resource: f.kind}, name)
}

func (f *found) List(context.Context, metav1.ListOptions) (*unstructured.UnstructuredList, error) {
	list := &unstructured.UnstructuredList{}
	for key, u := range f.cluster {
		if strings.HasPrefix(key, f.kind+"/") {
			list.Items = append(list.Items, *u)
		}
	}
	return list, nil
}
