package wal

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/errors/oserror"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/uuid"

	"dorisgo/internal/fsutil"
)

const (
	identityFile = "IDENTITY"
	lockFile     = "LOCK"
	// identityVersion stands in the first line of the IDENTITY file. That line
	// and the checksum's stay where they are in every version.
	identityVersion = 1
)

// dir is one WAL directory.
type dir struct {
	fs   vfs.FS
	path string
	lock io.Closer
	made bool // the identity was made by this Open

	idMu sync.Mutex
	id   identity

	// used are the bytes of the files in place; room is what the last check of
	// the disk allowed them to be at most, due the time (unix ns) of the next.
	used, room, due atomic.Int64
	// copies is the part of used that is kept for other backends.
	copies  atomic.Int64
	polling sync.Mutex
	limit   limit
	failure atomic.Pointer[Failure]
}

type identity struct {
	uuid      string
	bootEpoch uint64
}

// DirInfo is a directory's identity, by which an empty or exchanged disk is noticed.
type DirInfo struct {
	UUID      string
	Path      string
	BootEpoch uint64
	// New says that the directory had no identity before this start.
	New bool
}

// Dirs are the identities of the directories, in the order of configuration.
func (m *Manager) Dirs() []DirInfo {
	infos := make([]DirInfo, len(m.dirs))
	for i, d := range m.dirs {
		d.idMu.Lock()
		infos[i] = DirInfo{UUID: d.id.uuid, Path: d.path, BootEpoch: d.id.bootEpoch, New: d.made}
		d.idMu.Unlock()
	}
	return infos
}

// SetBootEpoch writes the boot epoch that the FSM gave to this start into every
// directory. An epoch below the stored one is refused.
func (m *Manager) SetBootEpoch(epoch uint64) error {
	for _, d := range m.dirs {
		if err := d.setBootEpoch(epoch); err != nil {
			return fmt.Errorf("cannot store boot epoch in %s: %w", d.path, err)
		}
	}
	return nil
}

func (d *dir) setBootEpoch(epoch uint64) error {
	d.idMu.Lock()
	defer d.idMu.Unlock()
	if epoch < d.id.bootEpoch {
		return fmt.Errorf("boot epoch %d is below the stored %d", epoch, d.id.bootEpoch)
	}
	id := d.id
	id.bootEpoch = epoch
	if err := writeIdentity(d.fs, d.path, id); err != nil {
		return err
	}
	d.id = id
	return nil
}

func openDir(fs vfs.FS, path string, opts Options, l limit) (*dir, error) {
	path = fs.PathJoin(path) // cleaned: paths of files are compared with it
	if err := fs.MkdirAll(path, 0o755); err != nil {
		return nil, err
	}
	if err := fsutil.SyncDir(fs, fs.PathDir(path)); err != nil {
		return nil, err
	}
	lock, err := fs.Lock(fs.PathJoin(path, lockFile))
	if err != nil {
		return nil, fmt.Errorf("another process uses it: %w", err)
	}
	d := &dir{fs: fs, path: path, lock: lock, limit: l}
	if err := d.identify(opts); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	if err := d.openLengths(); err != nil { // a full disk must not stop the start
		opts.Logger.Warn("cannot open the directory for the length files of WALs", "path", path, "err", err)
	}
	d.checkDisk()
	return d, nil
}

// errDamagedIdentity is the error of a file that fails its checksum.
var errDamagedIdentity = errors.New(identityFile + " file is damaged")

// identify reads the identity, or makes a new one if it is missing or damaged. The frontends then
// miss the earlier one, and refuse the backend until the operator accepts that. The files stay.
func (d *dir) identify(opts Options) error {
	id, err := readIdentity(d.fs, d.path)
	if err == nil {
		d.id = id
		return nil
	}
	damaged := errors.Is(err, errDamagedIdentity)
	if !damaged && !oserror.IsNotExist(err) {
		return err
	}
	names, listErr := d.fs.List(d.path)
	if listErr != nil {
		return listErr
	}
	if damaged || slices.ContainsFunc(names, func(name string) bool { _, isID := number(name); return isID }) {
		opts.Logger.Error("a WAL directory has lost its identity, and gets a new one. Accepting the loss of the earlier one gives up none of its files: they are replayed",
			"path", d.path, "err", err)
	}
	if damaged {
		if err := fsutil.KeepDamaged(d.fs, d.fs.PathJoin(d.path, identityFile)); err != nil {
			return err
		}
	}
	fresh, err := uuid.NewRandomFromReader(opts.Rand)
	if err != nil {
		return err
	}
	d.id.uuid = fresh.String()
	d.made = true
	return writeIdentity(d.fs, d.path, d.id)
}

func readIdentity(fs vfs.FS, dir string) (identity, error) {
	b, err := fsutil.ReadFile(fs, fs.PathJoin(dir, identityFile))
	if err != nil {
		return identity{}, err
	}
	text, sum, ok := strings.Cut(string(b), "crc32c ")
	var crc uint32
	if _, err := fmt.Sscanf(sum, "%08x\n", &crc); !ok || err != nil || crc != crc32.Checksum([]byte(text), castagnoli) {
		return identity{}, errDamagedIdentity
	}
	var id identity
	var version int
	if n, err := fmt.Sscanf(text, "dorisgo wal directory %d\nuuid %s\nboot_epoch %d\n", &version, &id.uuid, &id.bootEpoch); n > 0 && version > identityVersion {
		return identity{}, fmt.Errorf("%w: %s has format version %d, newer than %d: start a newer dorisgo on this directory",
			ErrVersion, identityFile, version, identityVersion)
	} else if err != nil || version != identityVersion {
		return identity{}, errDamagedIdentity
	}
	return id, nil
}

// writeIdentity replaces the file in one step, durably.
func writeIdentity(fs vfs.FS, dir string, id identity) error {
	text := fmt.Sprintf("dorisgo wal directory %d\nuuid %s\nboot_epoch %d\n", identityVersion, id.uuid, id.bootEpoch)
	text += fmt.Sprintf("crc32c %08x\n", crc32.Checksum([]byte(text), castagnoli))
	path := fs.PathJoin(dir, identityFile)
	return fsutil.WriteSector(fs, path, path+".new", []byte(text))
}
