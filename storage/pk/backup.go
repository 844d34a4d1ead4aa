package pk

import (
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/keyrun"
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
		return v.walk(Range{}, keyrun.Scan, always, func(key []byte, e entry) error { return x.emitEntry(key, e, emit) })
	})
}
