package ingest

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"dorisgo/doriserr"
)

// Spool keeps bodies in files while their loads run: bodies that can only be read from a file, or that find no room
// in memory. The files are not fsynced, since they need not survive a restart. It is safe for concurrent use.
type Spool struct {
	dir   string
	limit func() int64

	mu   sync.Mutex
	used int64
}

// OpenSpool empties dir, which nobody else may use, and returns a spool there. limit bounds the bytes of all bodies.
func OpenSpool(dir string, limit func() int64) (*Spool, error) {
	if err := os.RemoveAll(dir); err != nil {
		return nil, fmt.Errorf("cannot empty the spool directory: %w", err)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("cannot make the spool directory: %w", err)
	}
	return &Spool{dir: dir, limit: limit}, nil
}

// spoolStep is how many bytes are reserved at a time.
const spoolStep = 1 << 20

// Spooled is a body in a file.
type Spooled struct {
	s        *Spool
	Path     string
	reserved int64
}

// Take writes a body to a file, which the caller removes with Drop. An error of reading is returned unchanged.
func (s *Spool) Take(body io.Reader) (*Spooled, error) {
	f, err := os.CreateTemp(s.dir, "body-*.spool")
	if err != nil {
		return nil, fmt.Errorf("cannot make a spool file: %w", err)
	}
	sp := &Spooled{s: s, Path: f.Name()}
	err = sp.fill(f, body)
	if closed := f.Close(); err == nil && closed != nil {
		err = fmt.Errorf("cannot write a spool file: %w", closed)
	}
	if err != nil {
		return nil, errors.Join(err, sp.Drop())
	}
	return sp, nil
}

func (sp *Spooled) fill(f *os.File, body io.Reader) error {
	buf := make([]byte, 64<<10)
	for written := int64(0); ; {
		n, err := body.Read(buf)
		written += int64(n)
		if written > sp.reserved {
			if err := sp.reserve(max(spoolStep, written-sp.reserved)); err != nil {
				return err
			}
		}
		if n > 0 {
			if _, err := f.Write(buf[:n]); err != nil {
				return fmt.Errorf("cannot write a spool file: %w", err)
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// reserve counts n more bytes against the spool's limit, or refuses them.
func (sp *Spooled) reserve(n int64) error {
	s := sp.s
	s.mu.Lock()
	defer s.mu.Unlock()
	if limit := s.limit(); s.used+n > limit {
		return doriserr.New(doriserr.ExceededLimit, "the load would exceed load_spool_limit of %d bytes (%d in use by other loads); try again later", limit, s.used)
	}
	s.used += n
	sp.reserved += n
	return nil
}

// Drop removes the file.
func (sp *Spooled) Drop() error {
	sp.s.mu.Lock()
	sp.s.used -= sp.reserved
	sp.reserved = 0
	sp.s.mu.Unlock()
	if err := os.Remove(sp.Path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("cannot remove a spool file: %w", err)
	}
	return nil
}
