package ingest

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"dorisgo/doriserr"
)

// TestSpoolErrors: errors of the body and of the disk leave nothing behind.
func TestSpoolErrors(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "spool")
	spool, err := OpenSpool(dir, func() int64 { return 10 << 20 })
	if err != nil {
		t.Fatal(err)
	}
	broken := errors.New("the sender is gone")
	if _, err := spool.Take(io.MultiReader(strings.NewReader("some bytes"), iotest.ErrReader(broken))); !errors.Is(err, broken) {
		t.Errorf("a broken body: %v", err)
	}
	one, err := spool.Take(strings.NewReader(strings.Repeat("x", 7<<20)))
	if err != nil {
		t.Fatal(err)
	}
	if b, err := os.ReadFile(one.Path); err != nil || len(b) != 7<<20 {
		t.Errorf("%d bytes, %v", len(b), err)
	}
	if _, err := spool.Take(strings.NewReader(strings.Repeat("x", 7<<20))); !doriserr.Is(err, doriserr.ExceededLimit) {
		t.Errorf("beside another: %v", err)
	}
	if err := errors.Join(one.Drop(), one.Drop()); err != nil || spool.used != 0 {
		t.Errorf("drop: %v, %d bytes", err, spool.used)
	}
	if two, err := spool.Take(strings.NewReader(strings.Repeat("x", 7<<20))); err != nil || two.Drop() != nil {
		t.Errorf("after the other: %v", err)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if _, err := spool.Take(strings.NewReader("x")); err == nil || !strings.Contains(err.Error(), "cannot make a spool file") {
		t.Errorf("without the directory: %v", err)
	}
}
