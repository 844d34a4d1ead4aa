package files

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestDirectoriesOfRepositories(t *testing.T) {
	s := newService(t)
	top := s.Directory + "/"
	for _, dir := range strings.Fields("objects snapshots leases vault/objects/deep vault/snapshots vault/leases vault2 known far") {
		check(t, os.MkdirAll(top+dir, 0o700))
	}
	for link, to := range map[string]string{"link": "vault", "vault2/link": "../vault/leases", "known/objects": "../far"} {
		check(t, os.Symlink(to, top+link))
	}
	for dir, refused := range map[string]bool{
		"": false, "vault2/": false, "leases/": true, "vault/": true, "vault/snapshots/": true, "/vault/.//leases/": true,
		"vault/objects/deep/": true, "link/snapshots/": true, "vault2/link/": true,
	} {
		if _, err := write(t.Context(), s, "file://"+top+dir+"x_", "csv", "", 1, nil); (err != nil) != refused || refused && !strings.Contains(err.Error(), "repository") {
			t.Errorf("%q: %v", dir, err)
		}
	}
	for _, dir := range []string{"known", "far"} {
		if err := s.avoidRepositories(top+dir, []string{"file://" + top + "known"}); !strings.Contains(fmt.Sprint(err), "repository") {
			t.Errorf("%s: %v", dir, err)
		}
	}
}

func TestKeysOfRepositories(t *testing.T) {
	for _, tt := range []struct {
		repository, uri string
		write, read     bool
	}{
		{"lake/a/vault", "lake/a/vault/snapshots/x", false, false},
		{"lake/a/vault/", "LAKE//a/./b/../vault/x", false, false},
		{"lake/vault", "lake/../lake/vault/leases/", false, false},
		{"lake/vault", "lake/*/objects/*", true, false},
		{"lake/vault", "lake/{x,v?ult}/*/*", true, false},
		{"lake/vault", "lake/vault2/x", true, true},
		{"lake/vault", "lake/*", true, true},
		{"lake/vault", "pond/vault/x", true, true},
		{"lake", "lake/leases/x", false, false},
		{"lake", "lake/exports/x", true, true},
	} {
		repository, err := ParseRepository("s3://"+tt.repository, props("s3.endpoint=one"))
		check(t, err)
		target, err := ParseTarget("s3://"+tt.uri, "csv", props("s3.endpoint=alias"))
		check(t, err)
		source, err := ParseSource("s3", props("format=csv s3.endpoint=alias uri=s3://"+tt.uri))
		check(t, err)
		if write, read := target.Avoid(repository), source.Avoid(repository); (write == nil) != tt.write || (read == nil) != tt.read {
			t.Errorf("%+v: write %v, read %v", tt, write, read)
		}
	}
}
