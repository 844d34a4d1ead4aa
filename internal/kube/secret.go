package kube

import (
	"context"
	"maps"
	"net/http"
)

// Secret is the part of a Kubernetes Secret that the chart sets.
type Secret struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Metadata   struct {
		Name            string            `json:"name"`
		ResourceVersion string            `json:"resourceVersion,omitempty"`
		Labels          map[string]string `json:"labels"`
		Annotations     map[string]string `json:"annotations"`
	} `json:"metadata"`
	Type string            `json:"type,omitempty"`
	Data map[string][]byte `json:"data"`
}

// EnsureSecret stores a secret. A key that s lacks keeps its stored value, and a new secret gets the generated one.
// The call fails if somebody else writes the secret meanwhile.
func (p Pod) EnsureSecret(ctx context.Context, s Secret, generated map[string][]byte) error {
	var stored Secret
	path := "secrets/" + s.Metadata.Name
	found, err := p.request(ctx, http.MethodGet, "api/v1", path, nil, &stored)
	if err != nil {
		return err
	}
	// A Role can limit server-side apply to named secrets, but not a POST. Under a manager's name
	// of its own, this pod conflicts with any other that creates the secret.
	data, options := generated, "?fieldManager="+p.Name
	if found {
		data, options = stored.Data, "?fieldManager=dorisgo&force=true"
	}
	merged := map[string][]byte{}
	maps.Copy(merged, data)
	maps.Copy(merged, s.Data)
	s.Data, s.Metadata.ResourceVersion = merged, stored.Metadata.ResourceVersion
	_, err = p.request(ctx, http.MethodPatch, "api/v1", path+options, s, &stored)
	return err
}
