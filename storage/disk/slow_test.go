package disk

import (
	"bytes"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// slowTables is a real disk that takes long to create one of Pebble's tables.
type slowTables struct{ vfs.FS }

func (fs slowTables) Unwrap() vfs.FS { return fs.FS }

func (fs slowTables) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if strings.HasSuffix(name, ".sst") {
		time.Sleep(2 * slowDisk)
	}
	return fs.FS.Create(name, category)
}

// slowLines counts the log's reports of a slow disk.
type slowLines struct{ atomic.Int64 }

func (l *slowLines) Write(p []byte) (int, error) {
	l.Add(int64(bytes.Count(p, []byte("disk is slow"))))
	return len(p), nil
}

func TestASlowDiskIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, lines := testOptions(slowTables{vfs.Default}), &slowLines{}
		o.Logger = slog.New(slog.NewTextHandler(lines, nil))
		r, err := Open(t.Context(), t.TempDir(), o)
		must(t, err)
		defer r.Close()
		before := lines.Load()
		must(t, r.DB.Flush())
		if before != 0 || lines.Load() == 0 {
			t.Errorf("%d reports before the slow call, %d after it", before, lines.Load())
		}
	})
}
