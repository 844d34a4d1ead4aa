package filestore

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"dorisgo/internal/filestore/s3test"
)

func check(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func openS3(t *testing.T, srv *s3test.Server) Store {
	s, err := OpenS3(&S3{Endpoint: srv.Endpoint, Plain: true, Bucket: s3test.Bucket, Region: "here"}, nil, nil)
	check(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

func openDirectory(t *testing.T, dir string) Store {
	s, err := OpenDirectory(dir)
	check(t, err, os.Mkdir(filepath.Join(dir, "d"), 0o755))
	t.Cleanup(func() { s.Close() })
	return s
}

func draft(t *testing.T, s Store, name string, content []byte) Draft {
	d, err := s.Create(name, int64(len(content)))
	check(t, err)
	check(t, d.Write(t.Context(), content), d.Finish(t.Context()))
	return d
}

func TestGlob(t *testing.T) {
	for _, s := range []Store{openDirectory(t, t.TempDir()), openS3(t, s3test.Start(t, nil))} {
		for _, name := range []string{"a1", "a2", "a10", "b09", "c.+", ".hidden", "d/a1"} {
			check(t, draft(t, s, name, nil).Publish(t.Context()))
		}
		for pattern, want := range map[string]string{
			"*": "[a1 a10 a2 b09 c.+]", "a?": "[a1 a2]", "*/a*": "[d/a1]", "d/*": "[d/a1]", "d?a1": "no file matches",
			"a{2..10}": "[a10 a2]", "b{08..10}": "[b09]", "{a1,b*}": "[a1 b09]", "[!a-b]*": "[c.+]", "a[2-3]": "[a2]", "?.+": "[c.+]",
			"a{": "invalid", "[z-a]": "invalid", "{1..99999}": "invalid",
		} {
			if got := fmt.Sprint(Glob(t.Context(), s, pattern)); !strings.Contains(got, want) {
				t.Errorf("%T, %s: %s, want %s", s, pattern, got, want)
			}
		}
	}
}

func TestDraftIsInvisibleUntilPublished(t *testing.T) {
	content := append(bytes.Repeat([]byte("x"), minPart-1), "seam"...)
	for _, s := range []Store{openDirectory(t, t.TempDir()), openS3(t, s3test.Start(t, nil))} {
		d := draft(t, s, "d/f", content)
		if names, err := Glob(t.Context(), s, "d/*"); err == nil {
			t.Errorf("%T: %q before Publish", s, names)
		}
		check(t, d.Publish(t.Context()))
		f, err := s.Open(t.Context(), "d/f")
		check(t, err)
		r, err := f.Range(t.Context(), f.Size()-5, 5)
		check(t, err)
		if got, err := io.ReadAll(r); string(got) != "xseam" {
			t.Errorf("%T: %q, %v", s, got, err)
		}
		check(t, r.Close(), f.Close(), d.Discard(t.Context()))
		if _, err := s.Open(t.Context(), "d/f"); err == nil {
			t.Errorf("%T: the file is there after Discard", s)
		}
	}
}

func TestNoWayOutOfTheDirectory(t *testing.T) {
	dir, outside := t.TempDir(), t.TempDir()
	up := "../" + filepath.Base(outside)
	check(t, os.WriteFile(outside+"/f", nil, 0o600), os.Symlink(outside, dir+"/abs"), os.Symlink(up, dir+"/rel"), syscall.Mkfifo(dir+"/pipe", 0o600))
	s := openDirectory(t, dir)
	for _, way := range []string{outside, up, "abs", "rel"} {
		_, read := s.Open(t.Context(), way+"/f")
		_, write := s.Create(way+"/g", 0)
		if _, list := Glob(t.Context(), s, way+"/*"); read == nil || write == nil || list == nil {
			t.Errorf("%s: read %v, write %v, list %v", way, read, write, list)
		}
	}
	if _, err := s.Open(t.Context(), "pipe"); err == nil {
		t.Error("a pipe was opened")
	}
}

func TestReplacedObjectIsNotMixed(t *testing.T) {
	s := openS3(t, s3test.Start(t, nil))
	check(t, draft(t, s, "f", []byte("old")).Publish(t.Context()))
	f, err := s.Open(t.Context(), "f")
	check(t, err, draft(t, s, "f", []byte("new")).Publish(t.Context()))
	if _, err := f.Range(t.Context(), 0, 3); !strings.Contains(fmt.Sprint(err), "changed") {
		t.Errorf("error %v", err)
	}
}

func TestS3RevealsNothing(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "ambient")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "ambient")
	s := openS3(t, s3test.Start(t, func(w http.ResponseWriter, r *http.Request) bool {
		if r.Header.Get("Authorization") != "" || r.URL.Path == "/elsewhere" {
			t.Errorf("request %s with %v", r.URL, r.Header)
		}
		w.Header().Set("Location", "/elsewhere")
		http.Error(w, "internal page", http.StatusFound)
		return true
	}))
	if _, err := Glob(t.Context(), s, "*"); !strings.Contains(fmt.Sprint(err), "HTTP 302") || strings.Contains(err.Error(), "internal") {
		t.Errorf("error %v", err)
	}
}
