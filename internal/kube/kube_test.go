package kube

import (
	"context"
	"encoding/json"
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
	return serve(t, func(w http.ResponseWriter, r *http.Request) {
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
	})
}

// serve starts an API server, and writes the files of an account that trusts it.
func serve(t *testing.T, handler http.HandlerFunc) (url, account string) {
	t.Helper()
	server := httptest.NewTLSServer(handler)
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

func TestStopReason(t *testing.T) {
	var answer string
	url, account := apiServer(t, "/apis/apps/v1/namespaces/shop/statefulsets/db-be", func() string { return answer })
	for _, tt := range []struct {
		pod, set string
		want     StopReason
	}{
		{"db-be-2", `{"spec":{"replicas":3},"status":{"updateRevision":"a"}}`, Restart},
		{"db-be-2", `{"spec":{"replicas":3},"status":{"currentRevision":"a","updateRevision":"b"}}`, Upgrade},
		{"db-be-2", `{"spec":{"replicas":3},"status":{"currentRevision":"b","updateRevision":"b"}}`, Upgrade}, // a rollback
		{"db-be-2", `{"spec":{"replicas":3},"status":{"currentRevision":"b","updateRevision":"a"}}`, Restart},
		{"db-be-2", `{"metadata":{"generation":2},"spec":{"replicas":3},"status":{"observedGeneration":1,"updateRevision":"a"}}`, Upgrade},
		{"db-be-2", `{"spec":{"replicas":3,"updateStrategy":{"rollingUpdate":{"partition":3}}},"status":{"updateRevision":"b"}}`, Restart},
		{"db-be-3", `{"spec":{"replicas":3}}`, ScaleIn},
		{"db-be-10", `{"spec":{"replicas":3}}`, ScaleIn},
		{"db-be-3", `{"spec":{"replicas":3,"ordinals":{"start":1}},"status":{"updateRevision":"a"}}`, Restart},
		{"db-be-0", `{"spec":{"replicas":0}}`, Shutdown},
		{"db-be-3", `{"metadata":{"deletionTimestamp":"2026-01-01T00:00:00Z"},"spec":{"replicas":3}}`, Shutdown},
		{"db-be-3", ``, Shutdown},
	} {
		answer = tt.set
		got, err := Pod{tt.pod, url, account, "a"}.StopReason(t.Context())
		if got != tt.want || err != nil {
			t.Errorf("%s of %s: %v, %v", tt.pod, tt.set, got, err)
		}
	}
	if _, err := (Pod{"laptop", url, account, "a"}).StopReason(t.Context()); err == nil || !strings.Contains(err.Error(), "in no StatefulSet") {
		t.Errorf("a host without a number: %v", err)
	}
	if err := os.WriteFile(filepath.Join(account, "token"), []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := (Pod{"db-be-3", url, account, "a"}).StopReason(t.Context()); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "403 Forbidden: not yours") {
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
	pod := Pod{"db-be-0", url, account, "a"}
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
	_, err = Pod{"db-be-0", url, account, "a"}.Zone(t.Context(), "db", "n1")
	if !errors.Is(err, ErrRefused) || asked.Load() != 1 {
		t.Errorf("an account without the permission asked %d times: %v", asked.Load(), err)
	}
}

func TestEnsureSecret(t *testing.T) {
	for _, tt := range []struct {
		status int
		want   string
	}{
		{http.StatusNotFound, "map[password:given token:generated] version= force="},
		{http.StatusOK, "map[password:given token:old] version=7 force=true"},
		{http.StatusInternalServerError, ""},
	} {
		applied := make(chan string, 1)
		url, account := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet {
				w.WriteHeader(tt.status)
			} else {
				var s Secret
				json.NewDecoder(r.Body).Decode(&s)
				applied <- fmt.Sprintf("%s version=%s force=%s", s.Data, s.Metadata.ResourceVersion, r.URL.Query().Get("force"))
			}
			fmt.Fprint(w, `{"metadata":{"resourceVersion":"7"},"data":{"password":"b2xk","token":"b2xk"}}`)
		})
		given := Secret{Data: map[string][]byte{"password": []byte("given")}}
		err := Pod{Server: url, Account: account}.EnsureSecret(t.Context(), given, map[string][]byte{"password": []byte("generated"), "token": []byte("generated")})
		close(applied)
		got := <-applied
		if got != tt.want || (err != nil) != (tt.want == "") {
			t.Errorf("after status %d: applied %q, %v", tt.status, got, err)
		}
	}
}
