// Package files connects queries to files outside the database: it writes results for
// INTO OUTFILE and reads the rows of local() and s3(). docs/files.md has the user's view.
//
// The frontend parses the properties (properties.go) to decide who may use them. The backend
// gets them as they were written, parses them again, and does the work (export.go, columns.go, read.go).
package files

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"

	"dorisgo/doriserr"
	"dorisgo/internal/filestore"
	"dorisgo/internal/share"
	"dorisgo/query/duck"
)

// MaxExports is how many exports a backend runs at a time. Each may hold a slot of the
// engine while it waits for its query, so the engine needs that many more.
const MaxExports = 4

// maxReads is how many table functions a backend reads or describes at a time.
const maxReads = 16

// Config is what a Service works with.
type Config struct {
	// Host names this backend in the URL of local files.
	Host string
	// Directory is user_files_secure_path; empty allows no local files.
	Directory string
	// PodIdentity is enable_s3_pod_identity.
	PodIdentity bool
	// Dial reaches S3; nil is the network.
	Dial filestore.DialFunc
	// Duck reads and writes Parquet in Scratch, which belongs to the Service alone and may
	// take Room bytes.
	Duck    *duck.DB
	Scratch string
	Room    func() int64
	Logger  *slog.Logger
}

// Service reads and writes files on a backend. It is safe for concurrent use.
type Service struct {
	Config
	exports, reads *share.Queue
	scratchBytes   atomic.Int64
	// identity is nil unless PodIdentity is set.
	identity *filestore.Identity
}

// New makes a Service, and removes what a crash left in Scratch.
func New(c Config) (*Service, error) {
	if err := os.RemoveAll(c.Scratch); err != nil {
		return nil, fmt.Errorf("cannot remove temporary files: %w", err)
	}
	s := &Service{Config: c, exports: share.NewQueue(MaxExports), reads: share.NewQueue(maxReads)}
	if c.PodIdentity {
		s.identity = filestore.NewIdentity()
	}
	return s, nil
}

func enter(ctx context.Context, slots *share.Queue) (leave func(), err error) {
	if leave, err = slots.Enter(ctx); err != nil {
		return nil, fmt.Errorf("the query waited for others that use files: %w", err)
	}
	return leave, nil
}

func (s *Service) open(l *Location) (filestore.Store, error) {
	switch {
	case l.S3 != nil:
		return filestore.OpenS3(l.S3, s.identity, s.Dial)
	case s.Directory == "":
		return nil, doriserr.New(doriserr.Analysis, "backend %s allows no local files: set user_files_secure_path in its be.conf", s.Host)
	}
	return filestore.OpenDirectory(s.Directory)
}

// scratchFile is a temporary file that the engine can reach.
type scratchFile struct {
	s        *Service
	path     string
	reserved int64
}

func (s *Service) scratchFile() (*scratchFile, error) {
	if err := os.MkdirAll(s.Scratch, 0o700); err != nil {
		return nil, fmt.Errorf("cannot make the directory for temporary files: %w", err)
	}
	return &scratchFile{s: s, path: filepath.Join(s.Scratch, rand.Text())}, nil
}

func (f *scratchFile) reserve(n int64) error {
	if room := f.s.Room(); n <= room {
		if f.reserved += n; f.s.scratchBytes.Add(n) <= room {
			return nil
		}
	}
	return doriserr.New(doriserr.ExceededLimit, "backend %s has no room for a temporary Parquet file: use smaller files, free disk space or raise query_spool_limit", f.s.Host)
}

func (f *scratchFile) remove() {
	os.Remove(f.path) // it may not exist yet
	f.s.scratchBytes.Add(-f.reserved)
}
