package disk

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/uuid"

	"dorisgo/doriserr"
	"dorisgo/internal/fsutil"
)

// UUID is a storage root's identity.
type UUID = uuid.UUID

// ParseUUID is the inverse of UUID.String.
func ParseUUID(s string) (UUID, error) {
	u, err := uuid.Parse(s)
	if err != nil || u.String() != s {
		return u, fmt.Errorf("%q is not a UUID", s)
	}
	return u, nil
}

const (
	identityFile = "IDENTITY"
	identityTmp  = identityFile + ".tmp"
	// identityMagic starts the file; the format version follows it, so that a
	// later build's file is refused by name whatever comes after.
	identityMagic = "dorisgo storage root, format "
	// FormatVersion is the format of a new storage root, and of the records in Pebble.
	FormatVersion = 1
	// keyRunsFormat is that of a root whose key indexes may have runs. It is the newest that this build reads.
	keyRunsFormat = 2
)

// identity is the content of a root's IDENTITY file (docs/internals/format/storage.md).
type identity struct {
	uuid UUID
	// bootEpoch is the last one that the BE registered with, 0 before its
	// first registration.
	bootEpoch uint64
	// ready is false while the root is being formatted: nothing was stored in
	// it yet, and formatting starts again.
	ready bool
	// keyRuns says that the root has keyRunsFormat.
	keyRuns bool
}

func (id identity) encode() []byte {
	format := FormatVersion
	if id.keyRuns {
		format = keyRunsFormat
	}
	body := fmt.Sprintf("%s%d\nuuid %s\nboot_epoch %d\nready %t\n", identityMagic, format, id.uuid, id.bootEpoch, id.ready)
	return fmt.Appendf(nil, "%scrc %08x\n", body, crc32.ChecksumIEEE([]byte(body)))
}

var errContent = errors.New("its content is damaged")

func decodeIdentity(b []byte) (id identity, err error) {
	first, _, _ := strings.Cut(string(b), "\n")
	version, ok := strings.CutPrefix(first, identityMagic)
	if !ok {
		return id, errContent
	}
	if v, err := strconv.ParseUint(version, 10, 32); err != nil {
		return id, errContent
	} else if v > keyRunsFormat {
		return id, fmt.Errorf("it was written in storage format %d, this build reads formats up to %d", v, keyRunsFormat)
	}
	var uuid string
	var sum uint32
	var format int
	if _, err := fmt.Sscanf(string(b), identityMagic+"%d\nuuid %36s\nboot_epoch %d\nready %t\ncrc %08x\n",
		&format, &uuid, &id.bootEpoch, &id.ready, &sum); err != nil {
		return id, errContent
	}
	id.keyRuns = format == keyRunsFormat
	if id.uuid, err = ParseUUID(uuid); err != nil || string(id.encode()) != string(b) {
		return id, errContent
	}
	return id, nil
}

// readIdentity returns fs.ErrNotExist if the directory has none.
func readIdentity(fsys vfs.FS, dir string) (identity, error) {
	path := fsys.PathJoin(dir, identityFile)
	f, err := fsys.Open(path)
	if err != nil {
		return identity{}, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, 4096))
	if err != nil {
		return identity{}, fmt.Errorf("cannot read %s: %w", path, err)
	}
	id, err := decodeIdentity(b)
	if err != nil && !errors.Is(err, errContent) && hasWrongFormat(b) {
		err = fmt.Errorf("%w. Its checksum shows that this number was changed, so have the file restored: rm %s", err, path)
	}
	if err != nil {
		return identity{}, fmt.Errorf("cannot read %s: %w", path, err)
	}
	return id, nil
}

// hasWrongFormat reports whether a file would be intact with the number of a known format.
func hasWrongFormat(b []byte) bool {
	_, rest, _ := strings.Cut(string(b), "\n")
	for format := FormatVersion; format <= keyRunsFormat; format++ {
		if _, err := decodeIdentity(fmt.Appendf(nil, "%s%d\n%s", identityMagic, format, rest)); err == nil {
			return true
		}
	}
	return false
}

func writeIdentity(fsys vfs.FS, dir string, id identity) error {
	return fsutil.WriteSector(fsys, fsys.PathJoin(dir, identityFile), fsys.PathJoin(dir, identityTmp), id.encode())
}

func isNotExist(err error) bool { return errors.Is(err, fs.ErrNotExist) }

// BootEpoch is the last one that was recorded, 0 if none was.
func (r *Root) BootEpoch() uint64 {
	r.idMu.Lock()
	defer r.idMu.Unlock()
	return r.id.bootEpoch
}

// SetBootEpoch records a boot epoch durably. It refuses to go back.
func (r *Root) SetBootEpoch(epoch uint64) error {
	r.idMu.Lock()
	defer r.idMu.Unlock()
	if epoch < r.id.bootEpoch {
		return doriserr.New(doriserr.StaleEpoch, "boot epoch %[3]d is outdated: storage root %[1]s has %[2]d", r.Path, r.id.bootEpoch, epoch)
	}
	if epoch == r.id.bootEpoch {
		return nil
	}
	id := r.id
	id.bootEpoch = epoch
	return r.setIdentity(id)
}

// AllowKeyRuns raises the root's format durably, so that a build that would miss the runs of key indexes refuses it.
func (r *Root) AllowKeyRuns() error {
	r.idMu.Lock()
	defer r.idMu.Unlock()
	if r.id.keyRuns {
		return nil
	}
	id := r.id
	id.keyRuns = true
	return r.setIdentity(id)
}

// setIdentity is called with idMu held.
func (r *Root) setIdentity(id identity) error {
	if err := writeIdentity(r.FS, r.Path, id); Passing(err) {
		return err
	} else if err != nil {
		return r.Fail(err.Error())
	}
	r.id = id
	return nil
}
