package kube

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// apiServer answers requests for one URL. It has nothing there if answer returns "".
func apiServer(t *testing.T, uri string, answer func() string) (url, account string) {
	t.Helper()
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text := answer()
		switch {
		case r.Method != http.MethodGet || r.Header.Get("Authorization") != "Bearer secret":
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprint(w, "not yours")
		case r.RequestURI != uri || text == "":
			w.WriteHeader(http.StatusNotFound)
		default:
			fmt.Fprint(w, text)
		}
	}))
	t.Cleanup(server.Close)
	account = t.TempDir()
	for file, text := range map[string]string{
		"token": "secret\n", "namespace": "shop",
		"ca.crt": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})),
	} {
		if err := os.WriteFile(filepath.Join(account, file), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return server.URL, account
}

func TestScaledIn(t *testing.T) {
	var answer string
	url, account := apiServer(t, "/apis/apps/v1/namespaces/shop/statefulsets/db-be", func() string { return answer })
	for _, tt := range []struct {
		pod, set string
		want     bool
	}{
		{"db-be-2", `{"spec":{"replicas":3}}`, false},
		{"db-be-3", `{"spec":{"replicas":3}}`, true},
		{"db-be-10", `{"spec":{"replicas":3}}`, true},
		{"db-be-3", `{"spec":{"replicas":3,"ordinals":{"start":1}}}`, false},
		{"db-be-0", `{"spec":{"replicas":0}}`, false},
		{"db-be-3", `{"metadata":{"deletionTimestamp":"2026-01-01T00:00:00Z"},"spec":{"replicas":3}}`, false},
		{"db-be-3", ``, false},
	} {
		answer = tt.set
		got, err := Pod{tt.pod, url, account}.ScaledIn(t.Context())
		if got != tt.want || err != nil {
			t.Errorf("%s of %s: %v, %v", tt.pod, tt.set, got, err)
		}
	}
	if _, err := (Pod{"laptop", url, account}).ScaledIn(t.Context()); err == nil || !strings.Contains(err.Error(), "in no StatefulSet") {
		t.Errorf("a host without a number: %v", err)
	}
	if err := os.WriteFile(filepath.Join(account, "token"), []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := (Pod{"db-be-3", url, account}).ScaledIn(t.Context()); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "403 Forbidden: not yours") {
		t.Errorf("an account without the right: %v", err)
	}
}

func TestZone(t *testing.T) {
	const listed = `{"items":[{"endpoints":null},{"endpoints":[{"nodeName":"n1","zone":"a"},{"nodeName":"n2","zone":"b"},{"nodeName":"n3"}]}]}`
	var asked atomic.Int32
	url, account := apiServer(t, "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices?labelSelector=kubernetes.io%2Fservice-name%3Ddb", func() string {
		if n := asked.Add(1); n == 1 {
			return `{"items":[]}` // the pod is too new
		}
		return listed
	})
	pod := Pod{"db-be-0", url, account}
	for node, want := range map[string]string{"n1": "a", "n2": "b", "n3": ""} {
		got, err := pod.Zone(t.Context(), "db", node)
		if got != want || err != nil {
			t.Errorf("the zone of %s: %q, %v", node, got, err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	got, err := pod.Zone(ctx, "db", "n4")
	if err == nil {
		t.Errorf("a node that is not listed has the zone %q", got)
	}
}

func TestARefusedZoneIsNotAskedAgain(t *testing.T) {
	var asked atomic.Int32
	url, account := apiServer(t, "/", func() string {
		asked.Add(1)
		return ""
	})
	err := os.WriteFile(filepath.Join(account, "token"), []byte("old"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	_, err = Pod{"db-be-0", url, account}.Zone(t.Context(), "db", "n1")
	if !errors.Is(err, ErrRefused) || asked.Load() != 1 {
		t.Errorf("an account without the permission asked %d times: %v", asked.Load(), err)
	}
}
