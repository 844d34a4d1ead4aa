package export_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/storage/export"
	"dorisgo/storage/replica"
)

// flipBit changes the middle of a file in place, so that its links change too.
func flipBit(path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	data[len(data)/2] ^= 1
	return os.WriteFile(path, data, 0o600)
}

func (p *plainTablet) wantOutOfService() {
	p.Helper()
	if _, err := p.x.Files(p.Context(), p.request()); !errors.As(err, new(*replica.BehindError)) {
		p.Errorf("%s: got %v, which does not send the caller to another replica", p.model, err)
	}
	if r := p.e.Replicas()[0]; r.Through == p.version {
		p.Errorf("%s: the replica is reported as %+v", p.model, r)
	}
}

// wantNoWrongBytes reads a damaged file in small steps, of which some must fail.
func (p *plainTablet) wantNoWrongBytes(h *export.Handle, want []byte) {
	p.Helper()
	f, err := h.Open()
	p.must(err)
	defer f.Close()
	failed, got := false, make([]byte, 5000)
	for at := 0; at < len(want); at += len(got) {
		n, err := f.ReadAt(got, int64(at))
		if failed = failed || err != nil && !errors.Is(err, io.EOF); !bytes.Equal(got[:n], want[at:at+n]) {
			p.Errorf("wrong bytes at offset %d", at)
		}
	}
	if !failed || !h.Retired() {
		p.Errorf("a read failed: %t; the file is retired: %t", failed, h.Retired())
	}
}

func TestDamagedFileIsNotOffered(t *testing.T) {
	for _, model := range plainModels {
		p := newPlainTablet(t, model, 0, nil)
		p.load(2000, func(i int) int { return i })
		p.compact()
		p.must(flipBit(p.filesIn("data/1")[0]))
		p.wantOutOfService()
	}
}

func TestDamagedFileIsNotServed(t *testing.T) {
	for name, harm := range map[string]func(string) error{"a bit": flipBit, "cut off": func(path string) error { return os.Truncate(path, 70_000) }} {
		t.Run(name, func(t *testing.T) {
			p := newPlainTablet(t, "duplicate", 0, nil)
			p.load(50_000, func(int) int { return p.rng.IntN(1 << 30) }) // several blocks
			p.compact()
			files := p.files()
			defer release(files)
			want := p.bytesOf(files[0].Data)
			p.must(harm(p.filesIn("data/1")[0]))
			p.wantNoWrongBytes(files[0].Data, want)
			p.wantOutOfService()
		})
	}
}

func TestDamagedDerivedFileIsMadeAgain(t *testing.T) {
	for _, model := range plainModels {
		p := newPlainTablet(t, model, 0, nil)
		p.load(200, func(i int) int { return i + 1 })
		files := p.files()
		want := p.bytesOf(files[0].Data)
		p.must(flipBit(filepath.Join(p.options.Roots[0].Path, "derived", files[0].Data.Name)))
		p.wantNoWrongBytes(files[0].Data, want)
		release(files)
		release(p.compare(p.request()))
	}
}

// No reader meets the damage here: the next fold does, before any file is offered.
func TestDamagedLayerIsMadeAgain(t *testing.T) {
	for name, harm := range map[string]func(string) error{"a bit": flipBit, "missing": os.Remove} {
		t.Run(name, func(t *testing.T) {
			p := newPlainTablet(t, "aggregate", 0, nil)
			p.load(2000, func(i int) int { return i })
			release(p.files())
			p.must(harm(p.filesIn("derived")[0]))
			p.load(200, func(i int) int { return 10 * i })
			if files, err := p.x.Files(t.Context(), p.request()); err == nil {
				release(files)
				t.Error("the damage was not noticed")
			}
			release(p.compare(p.request()))
		})
	}
}

// passCounter counts how often files of rowsets are opened to be read through.
type passCounter struct {
	vfs.FS
	passes *atomic.Int64
}

func (c passCounter) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	if len(opts) > 0 && strings.Contains(name, "/data/1/") {
		c.passes.Add(1)
	}
	return c.FS.Open(name, opts...)
}

func TestFileIsReadThroughOnce(t *testing.T) {
	var passes atomic.Int64
	p := newPlainTablet(t, "duplicate", 0, func(o *options) { o.FS = passCounter{vfs.Default, &passes} })
	p.load(200, func(i int) int { return i })
	p.compact()
	passes.Store(0)
	for range 3 {
		release(p.files())
		p.load(3, func(i int) int { return i })
		p.now = p.now.AddDate(0, 0, 2)
		p.sweep()
	}
	if passes.Load() != 1 {
		t.Errorf("the file was read through %d times", passes.Load())
	}
}
