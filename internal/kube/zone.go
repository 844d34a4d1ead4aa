package kube

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"time"

	"dorisgo/internal/retry"
)

// zoneTime bounds the search for a zone. A new pod appears in its Service within seconds.
const zoneTime = 20 * time.Second

// zonePause is the time between two questions for a zone.
const zonePause = 250 * time.Millisecond

// Zone returns the label topology.kubernetes.io/zone of the Kubernetes node that runs the pod, or "" if the
// node has none. Reading the Node would need a ClusterRole, but Kubernetes copies the label into the
// EndpointSlices of each Service that selects a pod on that node.
func (p Pod) Zone(ctx context.Context, service, node string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, zoneTime)
	defer cancel()
	for {
		zone, err := p.zoneOnce(ctx, service, node)
		if err == nil || errors.Is(err, ErrRefused) || errors.Is(err, fs.ErrNotExist) {
			return zone, err
		}
		if !retry.Sleep(ctx, zonePause) {
			return "", err
		}
	}
}

func (p Pod) zoneOnce(ctx context.Context, service, node string) (string, error) {
	var list struct {
		Items []struct {
			Endpoints []struct{ NodeName, Zone string }
		}
	}
	query := url.Values{"labelSelector": {"kubernetes.io/service-name=" + service}}
	_, err := p.request(ctx, http.MethodGet, "apis/discovery.k8s.io/v1", "endpointslices?"+query.Encode(), nil, &list)
	if err != nil {
		return "", fmt.Errorf("cannot list the EndpointSlices of Service %s: %w", service, err)
	}
	for _, slice := range list.Items {
		for _, e := range slice.Endpoints {
			// The pod's name would also match its predecessor, which may have run in another zone.
			if e.NodeName == node {
				return e.Zone, nil
			}
		}
	}
	return "", fmt.Errorf("Service %s has no pod on the Kubernetes node %q", service, node)
}
