package disk

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs/atomicfs"

	"dorisgo/storage/mend"
	"dorisgo/storage/record"
)

// restoreIdentity writes a missing or damaged IDENTITY again from Pebble's copy of the UUID. The
// boot epoch stays 0 until the next registration, which goes by the backend's other directories.
func (r *Root) restoreIdentity(cause error) error {
	id, err := r.storedUUID()
	if err != nil && isNotExist(cause) {
		return r.begin()
	}
	if err != nil {
		return fmt.Errorf("%w, and the copy in %s cannot be read either (%w): restore the directory, "+
			"or move its content elsewhere and start again", cause, r.MetaDir(), err)
	}
	r.Log.Error("the identity of a storage root was restored from its key-value store: nothing is lost, but check the disk", "root", r.Path, "err", cause)
	if !isNotExist(cause) {
		if err := r.keepReplaced(r.FS.PathJoin(r.Path, identityFile)); err != nil {
			return err
		}
	}
	r.id = identity{uuid: id, ready: true}
	return writeIdentity(r.FS, r.Path, r.id)
}

// storedUUID changes nothing, since the directory may belong to another program.
func (r *Root) storedUUID() (UUID, error) {
	desc, err := pebble.Peek(r.MetaDir(), r.FS)
	if err != nil || !desc.Exists {
		return UUID{}, errors.Join(pebble.ErrDBDoesNotExist, err)
	}
	o := r.options.Clone()
	o.ReadOnly, o.EventListener = true, nil
	db, err := pebble.Open(r.MetaDir(), o)
	if err != nil {
		return UUID{}, err
	}
	defer db.Close()
	v, closer, err := db.Get(record.Key(record.KeyIdentity))
	if err != nil {
		return UUID{}, err
	}
	defer closer.Close()
	rec, err := record.DecodeRoot(v)
	return rec.UUID, err
}

// restoreMarkers replaces the empty files whose names tell Pebble its MANIFEST and its format.
// The newest MANIFEST is the current one, and every release has written the same format.
func (r *Root) restoreMarkers() error {
	names, err := r.FS.List(r.MetaDir())
	if isNotExist(err) {
		return nil
	}
	newest, newestNumber := "", uint64(0)
	for _, name := range names {
		digits, isManifest := strings.CutPrefix(name, "MANIFEST-")
		if n, err := strconv.ParseUint(digits, 10, 64); isManifest && err == nil && n > newestNumber {
			newest, newestNumber = name, n
		}
	}
	if err != nil || newest == "" {
		return err
	}
	return errors.Join(r.restoreMarker("manifest", newest), r.restoreMarker("format-version", pebbleFormat.String()))
}

func (r *Root) restoreMarker(name, value string) error {
	marker, found, err := atomicfs.LocateMarker(r.FS, r.MetaDir(), name)
	if err != nil {
		return err
	}
	if found == "" {
		r.Log.Error("a missing file of the key-value store was restored: nothing is lost, but check the disk", "root", r.Path, "marker", name)
		err = marker.Move(value)
	}
	return errors.Join(err, marker.Close())
}

// giveUpStore continues with an empty Pebble if the operator has accepted the root's loss. Otherwise
// it refuses, because the missing files may still be found.
func (r *Root) giveUpStore(cause error) error {
	if !r.lossAccepted() {
		return corrupt("%s: put the files back, or give up this root's replicas with --accept-loss=%s (what is left of them is kept in %s)",
			cause, r.UUID, r.TrashPath())
	}
	if err := r.noteLoss(cause.Error(), mend.Everything); err != nil {
		return err
	}
	return r.startOver()
}
