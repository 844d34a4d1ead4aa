package wal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cockroachdb/errors/oserror"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
)

// FileInfo is what a file's path and directory entry say.
type FileInfo struct {
	Path      string
	DBID      int64
	TableID   int64
	Version   uint64
	BackendID int64
	Label     string
	Bytes     int64
	ModTime   time.Time
	// Foreign says that the path is not one of ours: only Path, Bytes and
	// ModTime are set. Such files are reported and left alone.
	Foreign bool
}

// Scan lists the files of all directories by database, table and age, and takes
// those of ours into the accounts. tmp is not scanned.
func (m *Manager) Scan(ctx context.Context) ([]FileInfo, error) {
	var all []FileInfo
	for _, d := range m.dirs {
		files, err := m.scanDir(ctx, d)
		if err != nil {
			return nil, fmt.Errorf("cannot scan wal directory %s: %w", d.path, err)
		}
		all = append(all, files...)
	}
	slices.SortFunc(all, func(a, b FileInfo) int {
		return cmp.Or(cmp.Compare(a.DBID, b.DBID), cmp.Compare(a.TableID, b.TableID), a.ModTime.Compare(b.ModTime), cmp.Compare(a.Path, b.Path))
	})
	return all, nil
}

func (m *Manager) scanDir(ctx context.Context, d *dir) ([]FileInfo, error) {
	var out []FileInfo
	err := m.eachEntry(ctx, d.path, func(name, path string, info vfs.FileInfo) error {
		db, isID := number(name)
		switch {
		case !info.IsDir() && (name == lockFile || strings.HasPrefix(name, identityFile)), info.IsDir() && !isID:
			return nil
		case !info.IsDir():
			out = append(out, foreign(path, info))
			return nil
		}
		return m.eachEntry(ctx, path, func(name, path string, info vfs.FileInfo) error {
			table, isID := number(name)
			if !info.IsDir() || !isID {
				out = append(out, foreign(path, info))
				return nil
			}
			return m.eachEntry(ctx, path, func(name, path string, info vfs.FileInfo) error {
				out = append(out, m.found(d, db, table, name, path, info))
				return nil
			})
		})
	})
	return out, err
}

func (m *Manager) eachEntry(ctx context.Context, dir string, visit func(name, path string, info vfs.FileInfo) error) error {
	names, err := m.fs.List(dir)
	if err != nil {
		return err
	}
	slices.Sort(names)
	for _, name := range names {
		if err := ctx.Err(); err != nil {
			return err
		}
		path := m.fs.PathJoin(dir, name)
		info, err := m.fs.Stat(path)
		if oserror.IsNotExist(err) {
			continue
		}
		if err != nil {
			return err
		}
		if err := visit(name, path, info); err != nil {
			return err
		}
	}
	return nil
}

func (m *Manager) found(d *dir, db, table int64, name, path string, info vfs.FileInfo) FileInfo {
	version, be, label, ok := parseFileName(name)
	if !ok || info.IsDir() {
		return foreign(path, info)
	}
	fi := FileInfo{Path: path, DBID: db, TableID: table, Version: version, BackendID: be, Label: label,
		Bytes: info.Size(), ModTime: info.ModTime()}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.files[path] == nil {
		file := &openFile{info: fi}
		file.grow(d, info.Size())
		m.files[path] = file
	}
	return fi
}

func foreign(path string, info vfs.FileInfo) FileInfo {
	return FileInfo{Path: path, Bytes: info.Size(), ModTime: info.ModTime(), Foreign: true}
}

// Reason says why a file was quarantined; it is the last part of its new name.
type Reason string

// The reasons. Torn and Erased may be swept after a time; the others stay until
// a person decides.
const (
	// Unknown: the FSM knows no such group.
	Unknown Reason = "unknown"
	// Damaged: sound frames follow a bad one, or the header is bad.
	Damaged Reason = "damaged"
	// Empty: its group began and the file has no header, or was cut off before its
	// first frame: what was acknowledged from it is lost.
	Empty Reason = "empty"
	// Salvaged: what Salvage could save; it goes back into its place.
	Salvaged Reason = "salvaged"
	// Aborted: the FSM says that the group was aborted, and it has records.
	Aborted Reason = "aborted"
	// Incomplete: its group was decided with the loss of rows that this copy may have.
	Incomplete Reason = "incomplete"
	// Doubtful: a pending rowset, of which recovered metadata cannot tell whether it was committed.
	Doubtful Reason = "doubtful"
	// Torn: replayed up to its torn tail and committed.
	Torn Reason = "torn"
	// Erased: its table was erased for good.
	Erased Reason = "erased"
)

// Waits reports whether a file that was quarantined stays until a person decides.
func (r Reason) Waits() bool { return r != "" && r != Torn && r != Erased }

// Quarantine moves a file to the tmp directory of its WAL directory, durably.
// The new name is <db>_<table>_<old name>.<unix seconds>.<reason>.
func (m *Manager) Quarantine(path string, reason Reason) (string, error) {
	d := m.dirOf(path)
	if d == nil {
		return "", fmt.Errorf("%s is in no wal directory", path)
	}
	fs := m.fs
	tmp := fs.PathJoin(d.path, tmpDir)
	if err := m.makeDir(tmp); err != nil {
		return "", err
	}
	name := fmt.Sprintf("%s.%d.%s", flatName(fs, path), time.Now().Unix(), reason)
	to := fs.PathJoin(tmp, name)
	err := fsutil.Rename(fs, path, to)
	if _, missing := fs.Stat(path); errors.Is(err, os.ErrNotExist) && errors.Is(missing, os.ErrNotExist) {
		to, err = path, nil // somebody has removed it
	} else if _, notMoved := fs.Stat(to); err != nil && notMoved != nil {
		return "", fmt.Errorf("cannot quarantine a wal file: %w", err)
	}
	m.forget(path)
	return to, err
}

// SaveDoubtful durably makes a quarantined file of one record. Its name has no time, so a repeated call replaces the file.
func (m *Manager) SaveDoubtful(h *Header, rows int, encoded []byte) error {
	head, seed := appendHeader(nil, h)
	frame := appendRecord(make([]byte, frameHeader), [16]byte{}, rows, encoded)
	sealFrame(frame, seed, seed)
	size, tmp := int64(len(head)+len(frame)), m.fs.PathJoin(m.dirs[0].path, tmpDir)
	path := m.fs.PathJoin(tmp, fmt.Sprintf("%d_%d_%s.0.%s", h.DBID, h.TableID, h.FileName(), Doubtful))
	return errors.Join(m.makeDir(tmp), fsutil.WriteFile(m.fs, path, slices.Concat(head, frame, make([]byte, blocks(size)-size))))
}

// quarantined is a file in tmp, whose name is <db>_<table>_<old name>.<unix s>.<reason>.
type quarantined struct {
	dir                      *dir
	path, db, table, oldName string
	at                       int64
	reason                   Reason
}

func number(s string) (n int64, ok bool) {
	n, err := strconv.ParseInt(s, 10, 64)
	return n, err == nil
}

// eachQuarantined visits the files that were quarantined under a name of ours.
func (m *Manager) eachQuarantined(ctx context.Context, visit func(a quarantined) error) error {
	for _, d := range m.dirs {
		tmp := m.fs.PathJoin(d.path, tmpDir)
		err := m.eachEntry(ctx, tmp, func(name, path string, _ vfs.FileInfo) error {
			a := quarantined{dir: d, path: path}
			parts := strings.Split(name, ".")
			ids := strings.SplitN(parts[0], "_", 3)
			if len(parts) != 3 || len(ids) != 3 {
				return nil
			}
			at, dated := number(parts[1])
			a.at, a.reason, a.db, a.table, a.oldName = at, Reason(parts[2]), ids[0], ids[1], ids[2]
			if _, _, _, ok := parseFileName(a.oldName); !ok || !dated {
				return nil
			}
			return visit(a)
		})
		if err != nil && !oserror.IsNotExist(err) {
			return fmt.Errorf("cannot look through %s: %w", tmp, err)
		}
	}
	return nil
}

// EachWaiting visits the files that were quarantined and stay until a person decides. It opens none.
// A table's Doubtful files belong together, so one pattern stands for them.
func (m *Manager) EachWaiting(ctx context.Context, visit func(path string, tableID int64, reason Reason)) error {
	seen := map[string]bool{}
	return m.eachQuarantined(ctx, func(a quarantined) error {
		if a.reason == Doubtful {
			a.path = m.fs.PathJoin(a.dir.path, tmpDir, a.db+"_"+a.table+"_*."+string(Doubtful))
		}
		if a.reason.Waits() && !seen[a.path] {
			seen[a.path] = true
			table, _ := number(a.table)
			visit(a.path, table, a.reason)
		}
		return nil
	})
}

// Sweep removes files from tmp that were quarantined before the given time as
// Torn or Erased, and returns how many.
func (m *Manager) Sweep(ctx context.Context, before time.Time) (int, error) {
	removed := 0
	err := m.eachQuarantined(ctx, func(a quarantined) error {
		if a.reason.Waits() || a.at >= before.Unix() {
			return nil
		}
		removed++
		return m.fs.Remove(a.path)
	})
	return removed, err
}

// Restore puts the files that Salvage made into their places, durably, and
// returns them.
func (m *Manager) Restore(ctx context.Context) (files []FileInfo, err error) {
	err = m.eachQuarantined(ctx, func(a quarantined) error {
		db, ok1 := number(a.db)
		table, ok2 := number(a.table)
		if a.reason != Salvaged || !ok1 || !ok2 {
			return nil
		}
		dbDir := m.fs.PathJoin(a.dir.path, a.db)
		tableDir := m.fs.PathJoin(dbDir, a.table)
		to := m.fs.PathJoin(tableDir, a.oldName)
		if err := errors.Join(m.makeDir(dbDir), m.makeDir(tableDir)); err != nil {
			return err
		}
		if err := fsutil.Rename(m.fs, a.path, to); err != nil {
			return fmt.Errorf("cannot take a salvaged wal file back: %w", err)
		}
		info, err := m.fs.Stat(to)
		if err == nil {
			files = append(files, m.found(a.dir, db, table, a.oldName, to, info))
		}
		return err
	})
	return files, err
}

// Groups are the labels of the groups whose rows may be in a file here, in place
// or quarantined. A file is made before its group begins, so one of this backend that
// is not decided and not among them has lost what was acknowledged from it.
func (m *Manager) Groups(ctx context.Context) ([]string, error) {
	files, err := m.Scan(ctx)
	if err != nil {
		return nil, err
	}
	var labels []string
	for _, f := range files {
		if !f.Foreign && !m.isEmptied(f.Path) {
			labels = append(labels, f.Label)
		}
	}
	err = m.eachQuarantined(ctx, func(a quarantined) error {
		if a.reason == Damaged || a.reason == Unknown || a.reason == Salvaged {
			_, _, label, _ := parseFileName(a.oldName)
			labels = append(labels, label)
		}
		return nil
	})
	return labels, err
}

// isEmptied reports whether a file surely holds nothing of what its group acknowledged.
func (m *Manager) isEmptied(path string) bool {
	r, _, err := m.OpenReader(path)
	if err != nil {
		return errors.Is(err, ErrNoHeader) // or else it cannot be read now, or is damaged
	}
	defer r.Close()
	_, err = r.Next()
	torn, ok := errors.AsType[*TornError](err)
	return ok && torn.Cut
}
