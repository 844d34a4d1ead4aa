package machine

import (
	"errors"
	"os"
	"testing"
)

func TestFingerprint(t *testing.T) {
	for _, tc := range []struct {
		name      string
		change    func() error
		dir, host string
		same      bool
	}{
		{"in use", func() error { return errors.Join(os.Mkdir("meta/new", 0o700), os.Chmod("meta", 0o750)) }, "meta", "a", true},
		{"through a link", func() error { return os.Symlink("meta", "link") }, "link/", "a", true},
		{"on another host", func() error { return nil }, "meta", "b", false},
		{"at another path", func() error { return os.Rename("meta", "other") }, "other", "a", false},
		{"a copy at the same path", func() error { return errors.Join(os.Rename("meta", "old"), os.CopyFS("meta", os.DirFS("old"))) }, "meta", "a", false},
	} {
		t.Chdir(t.TempDir())
		made := os.Mkdir("meta", 0o700)
		before := Fingerprint("meta", "a")
		if err := errors.Join(made, tc.change()); err != nil {
			t.Fatal(err)
		}
		if after := Fingerprint(tc.dir, tc.host); (after == before) != tc.same {
			t.Errorf("%s: %s has become %s", tc.name, before, after)
		}
	}
}
