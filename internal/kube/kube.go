// Package kube tells a node in a pod of Kubernetes which zone the pod is in, and whether the pod will
// be back. It asks the API server only for objects of the pod's namespace, so the pod's service
// account needs no cluster-wide permission.
package kube

import (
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
}

// Here is the pod that this process runs in.
func Here() (Pod, error) {
	host, port := os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return Pod{}, errors.New("this process is not in a pod of Kubernetes: KUBERNETES_SERVICE_HOST is not set")
	}
	name, err := os.Hostname()
	return Pod{Name: name, Server: "https://" + net.JoinHostPort(host, port), Account: "/var/run/secrets/kubernetes.io/serviceaccount"}, err
}

// ErrRefused is the answer to a service account without the right to ask, or one that is gone:
// an uninstalled release takes its accounts along.
var ErrRefused = errors.New("the service account of this pod lacks the permission")

// askTime bounds a question to the API server.
const askTime = 5 * time.Second

// ScaledIn reports whether the StatefulSet has so few replicas now that it will not start
// this pod again. A set with none is stopped, and one that is deleted may be created again over
// the same volumes: their pods count as coming back.
func (p Pod) ScaledIn(ctx context.Context) (bool, error) {
	dash := strings.LastIndexByte(p.Name, '-')
	number, err := strconv.Atoi(p.Name[dash+1:])
	if dash < 1 || err != nil {
		return false, fmt.Errorf("pod %q is in no StatefulSet: its name does not end in a number", p.Name)
	}
	var set struct {
		Metadata struct{ DeletionTimestamp string }
		Spec     struct {
			Replicas int
			Ordinals struct{ Start int }
		}
	}
	found, err := p.get(ctx, "apps/v1", "statefulsets/"+p.Name[:dash], &set)
	if err != nil {
		return false, fmt.Errorf("cannot ask Kubernetes for the StatefulSet of pod %s: %w", p.Name, err)
	}
	s := set.Spec
	return found && set.Metadata.DeletionTimestamp == "" && s.Replicas > 0 && number >= s.Ordinals.Start+s.Replicas, nil
}

// get reads an object or a list of an API group in the pod's namespace. The files of the account
// change while the pod runs.
func (p Pod) get(ctx context.Context, group, path string, into any) (found bool, err error) {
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
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, p.Server+"/apis/"+group+"/namespaces/"+namespace+"/"+path, http.NoBody)
	if err != nil {
		return false, err
	}
	req.Header.Set("Authorization", "Bearer "+token)
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
	res, err := client.Do(req)
	if err != nil {
		return false, err
	}
	defer res.Body.Close()
	switch res.StatusCode {
	case http.StatusOK:
		return true, json.NewDecoder(res.Body).Decode(into)
	case http.StatusNotFound:
		return false, nil
	}
	why, _ := io.ReadAll(io.LimitReader(res.Body, 1024))
	err = fmt.Errorf("%s: %s", res.Status, strings.TrimSpace(string(why)))
	if res.StatusCode == http.StatusUnauthorized || res.StatusCode == http.StatusForbidden {
		err = fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return false, err
}
