package wal

import (
	"context"
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Listed is a file of a WAL directory and what it has.
type Listed struct {
	FileInfo
	// Quarantined says why the file lies in tmp; it is empty for one in its place.
	Quarantined Reason
	// Loads and Rows are those of sound frames.
	Loads, Rows int
	// Witness is the backend that keeps the second copy of BackendID's file, or 0.
	Witness int64
	// Err is what is wrong with the file, nil for a sound one.
	Err error
}

// List looks through a WAL directory and changes nothing, so a backend may be using it. The
// last frame of a file that it writes may look torn.
func List(ctx context.Context, fs vfs.FS, path string) ([]Listed, error) {
	m := &Manager{fs: fs, dirs: []*dir{{path: path}}, files: map[string]*openFile{}}
	files, err := m.Scan(ctx)
	if err != nil {
		return nil, err
	}
	var all []Listed
	for _, f := range files {
		all = append(all, Listed{FileInfo: f})
	}
	err = m.eachQuarantined(ctx, func(a quarantined) error {
		info, err := fs.Stat(a.path)
		if err != nil {
			return err
		}
		f := Listed{FileInfo: FileInfo{Path: a.path, Bytes: info.Size(), ModTime: info.ModTime()}, Quarantined: a.reason}
		f.Version, f.BackendID, f.Label, _ = parseFileName(a.oldName)
		f.DBID, _ = number(a.db)
		f.TableID, _ = number(a.table)
		all = append(all, f)
		return nil
	})
	for i := range all {
		f := &all[i]
		if f.Foreign {
			f.Err = errors.New("not a WAL file")
			continue
		}
		var h Header
		h, f.Err = Rows(fs, f.Path, func(r Record) error {
			f.Loads++
			f.Rows += r.Rows
			return ctx.Err()
		})
		f.Witness = h.Witness()
	}
	return all, err
}

// Rows visits the loads in sound frames, each once, also of a damaged file. The error is
// that of visit, or else says how the file ends, as Reader.Next does.
func Rows(fs vfs.FS, path string, visit func(Record) error) (Header, error) {
	seen := map[[16]byte]bool{}
	h, _, err := Survey(fs, path, func(payload []byte) error {
		for len(payload) > 0 {
			rec, rest, _ := parseRecord(payload) // Survey has read them
			payload = rest
			if seen[rec.RequestID] {
				continue
			}
			seen[rec.RequestID] = rec.RequestID != [16]byte{}
			if err := visit(rec); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return h, err
	}
	return h, end(fs, path)
}

// end says how a file ends, nil if it is sound.
func end(fs vfs.FS, path string) error {
	r, _, err := OpenReader(fs, path)
	if err != nil {
		return err
	}
	defer r.Close()
	return r.Each(func(Record) error { return nil })
}
