//go:build !linux

package duck

import (
	"context"
	"path/filepath"
	"sync"
	"time"

	"dorisgo/internal/filesum"
)

// Only on Linux the linker lets us see DuckDB's reads. Elsewhere a file is read through before its
// first use, and again after verifyEvery.
const verifyEvery = 5 * time.Minute

var verified struct {
	sync.Mutex
	since time.Time
	paths *sync.Map
}

type watch struct{}

func startWatch(ctx context.Context, f *File) (watch, error) {
	for _, e := range f.trace.extents {
		f.trace.note(e)
	}
	verified.Lock()
	if time.Since(verified.since) > verifyEvery {
		verified.since, verified.paths = time.Now(), new(sync.Map)
	}
	paths := verified.paths
	verified.Unlock()
	if _, ok := paths.Load(filepath.Clean(f.Path)); ok {
		return watch{}, nil
	}
	err := filesum.Verify(ctx, f.Path, f.Source)
	if err == nil {
		paths.Store(filepath.Clean(f.Path), nil)
	}
	return watch{}, err
}

func (watch) failed() bool { return false }

func (watch) stop() {}
