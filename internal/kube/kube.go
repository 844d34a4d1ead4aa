// Package kube tells a node in a pod of Kubernetes which zone the pod is in and why the pod stops, and stores
// the chart's secrets. It asks the API server only for objects of the pod's namespace, so the pod's service
// account needs no cluster-wide permission.
package kube

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Pod is one of a StatefulSet.
type Pod struct {
	// Name is that of the set with the pod's number: db-be-2.
	Name string
	// Server is the API server's URL.
	Server string
	// Account is the directory with the service account's token, ca.crt and namespace.
	Account string
	// Revision is the pod's label controller-revision-hash, if it is known.
	Revision string
}

// Here is the pod that this process runs in.
func Here() (Pod, error) {
	host, port := os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return Pod{}, errors.New("this process is not in a pod of Kubernetes: KUBERNETES_SERVICE_HOST is not set")
	}
	name, err := os.Hostname()
	return Pod{
		Name: name, Server: "https://" + net.JoinHostPort(host, port), Account: "/var/run/secrets/kubernetes.io/serviceaccount", Revision: os.Getenv("POD_REVISION"),
	}, err
}

// ErrRefused is the answer to a service account without the right to ask, or one that is gone:
// an uninstalled release takes its accounts along.
var ErrRefused = errors.New("the service account of this pod lacks the permission")

// askTime bounds a question to the API server.
const askTime = 5 * time.Second

// StopReason is why a pod is told to stop.
type StopReason int

const (
	// Restart is any other reason, such as a drain or kubectl delete pod.
	Restart StopReason = iota
	// Upgrade means that the StatefulSet replaces the pod with another revision.
	Upgrade
	// ScaleIn means that the StatefulSet has so few replicas now that it will not start the pod again.
	ScaleIn
	// Shutdown means that the StatefulSet has no replicas or is deleted. It may come back over the same volumes.
	Shutdown
)

// StopReason infers from the pod's StatefulSet why the pod is told to stop.
func (p Pod) StopReason(ctx context.Context) (StopReason, error) {
	dash := strings.LastIndexByte(p.Name, '-')
	number, err := strconv.Atoi(p.Name[dash+1:])
	if dash < 1 || err != nil {
		return Restart, fmt.Errorf("pod %q is in no StatefulSet: its name does not end in a number", p.Name)
	}
	var set struct {
		Metadata struct {
			DeletionTimestamp string
			Generation        int64
		}
		Spec struct {
			Replicas       int
			Ordinals       struct{ Start int }
			UpdateStrategy struct{ RollingUpdate struct{ Partition int } }
		}
		Status struct {
			ObservedGeneration              int64
			CurrentRevision, UpdateRevision string
		}
	}
	found, err := p.request(ctx, http.MethodGet, "apis/apps/v1", "statefulsets/"+p.Name[:dash], nil, &set)
	// The controller deletes the first pod before it records the new revision.
	outdated := set.Status.ObservedGeneration < set.Metadata.Generation || cmp.Or(p.Revision, set.Status.CurrentRevision) != set.Status.UpdateRevision
	switch index := number - set.Spec.Ordinals.Start; {
	case err != nil:
		return Restart, fmt.Errorf("cannot ask Kubernetes for the StatefulSet of pod %s: %w", p.Name, err)
	case !found || set.Metadata.DeletionTimestamp != "" || set.Spec.Replicas == 0:
		return Shutdown, nil
	case index >= set.Spec.Replicas:
		return ScaleIn, nil
	case outdated && index >= set.Spec.UpdateStrategy.RollingUpdate.Partition:
		return Upgrade, nil
	}
	return Restart, nil
}

// request reads an object or a list of an API group in the pod's namespace, or applies an object.
// The files of the account change while the pod runs.
func (p Pod) request(ctx context.Context, method, group, path string, object, into any) (found bool, err error) {
	var body []byte
	if object != nil {
		body, err = json.Marshal(object)
		if err != nil {
			return false, err
		}
	}
	var token, ca, namespace string
	for file, text := range map[string]*string{"token": &token, "ca.crt": &ca, "namespace": &namespace} {
		b, err := os.ReadFile(filepath.Join(p.Account, file))
		if err != nil {
			return false, err
		}
		*text = strings.TrimSpace(string(b))
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(ca)) {
		return false, fmt.Errorf("%s has no certificate", filepath.Join(p.Account, "ca.crt"))
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, p.Server+"/"+group+"/namespaces/"+namespace+"/"+path, bytes.NewReader(body))
	if err != nil {
		return false, err
	}
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "application/apply-patch+yaml")
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
	res, err := client.Do(req)
	if err != nil {
		return false, err
	}
	defer res.Body.Close()
	switch code := res.StatusCode; {
	case code == http.StatusOK || code == http.StatusCreated:
		return true, json.NewDecoder(res.Body).Decode(into)
	case code == http.StatusNotFound && method == http.MethodGet:
		return false, nil
	}
	why, _ := io.ReadAll(io.LimitReader(res.Body, 1024))
	err = fmt.Errorf("%s: %s", res.Status, strings.TrimSpace(string(why)))
	if res.StatusCode == http.StatusUnauthorized || res.StatusCode == http.StatusForbidden {
		err = fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return false, err
}
