package pk

import (
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2"
)

// Keeps fails with doriserr.VersionGone if r no longer has the index at a version.
func (x Index) Keeps(r pebble.Reader, version int64) error {
	v, err := x.View(r, version)
	if err != nil {
		return err
	}
	return errors.Join(v.checkKept(), v.Close())
}

// ExportAt is Export of the index as it was at a version that View accepts, without history.
func (x Index) ExportAt(r pebble.Reader, version int64, w io.Writer) (_ int64, err error) {
	v, err := x.View(r, version)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, v.Close()) }()
	return x.export(w, func(emit func(k, v []byte) error) error {
		if err := scan(r, x.key(sectionMarks, nil), x.versionKey(sectionMarks, version+1), emit); err != nil {
			return err
		}
		return scan(r, x.key(sectionKeys, nil), x.key(sectionKeys+1, nil), func(k, newest []byte) error {
			key := k[len(x.Prefix)+1:]
			e, err := v.entryAt(key, newest)
			if err != nil || !e.exists() {
				return err
			}
			if e.deleted {
				err = emit(append(x.versionKey(sectionDeletes, e.Version), key...), nil)
			}
			return errors.Join(err, emit(k, e.encode()))
		})
	})
}
