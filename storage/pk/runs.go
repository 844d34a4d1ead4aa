package pk

import (
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/keyrun"
)

// Pin returns the index with its present runs, for reads from a snapshot of Pebble that was just taken.
// No Trim may come in between. The caller calls Unpin.
func (x Index) Pin() Index {
	x.pinned = x.Runs.Pin()
	return x
}

// Unpin ends a Pin.
func (x Index) Unpin() { x.pinned.Release() }

// entrySections are those that runs take the place of.
var entrySections = []byte{sectionDeletes, sectionForgot, sectionHistory, sectionKeys}

// MergeRuns is keyrun.Set.Merge. On the last lane it first moves the entries into a run that the index still has in Pebble.
func (x Index) MergeRuns(lane keyrun.Lane, room int64, check func() error) (bool, error) {
	if lane < keyrun.Lanes-1 || x.Runs.Len() == 0 || x.Runs.Complete() {
		return x.Runs.Merge(lane, room, check)
	}
	size, err := x.DB.EstimateDiskUsage(x.key(sectionHistory, nil), x.key(sectionKeys+1, nil))
	if err != nil || int64(size) > room {
		return false, err
	}
	return true, x.Runs.Adopt(x.eachInPebble, func(b *pebble.Batch) (err error) {
		for _, section := range entrySections {
			err = errors.Join(err, b.DeleteRange(x.key(section, nil), x.key(section+1, nil), nil))
		}
		return err
	}, check)
}

// eachInPebble is a keyrun.Source. Once an index has a run, only Trim changes these entries.
func (x Index) eachInPebble(visit func(key []byte, e keyrun.Entry, later int64) error) (err error) {
	it, err := x.DB.NewIter(nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, it.Close()) }()
	oldest, err := x.number(it, sectionOldest)
	if err != nil {
		return err
	}
	return scan(x.DB, x.key(sectionKeys, nil), x.key(sectionKeys+1, nil), func(k, newest []byte) error {
		key := k[len(x.Prefix)+1:]
		return x.goBack(it, key, newest, func(e entry, encoded []byte, later int64) (bool, error) {
			return e.Version > oldest, visit(key, encoded, later)
		})
	})
}

// exportRuns emits the entries of the runs as the keys that they would be in Pebble, which every release
// can import. They overwrite what was emitted before.
func (x Index) exportRuns(r pebble.Reader, emit func(k, v []byte) error) (err error) {
	it, err := r.NewIter(nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, it.Close()) }()
	oldest, err := x.number(it, sectionOldest)
	if err != nil {
		return err
	}
	return x.pinned.Each(func(key []byte, encoded keyrun.Entry, later int64) error {
		e, err := decodeEntry(encoded)
		switch {
		case err != nil:
		case later == 0:
			err = x.emitEntry(key, e, emit)
		case later > oldest:
			err = emit(x.historyKey(later, key), encoded)
		}
		if err != nil || x.pinned.Complete() || e.Version <= oldest {
			return err
		}
		// It has replaced the entry in Pebble, unless another one of the key follows.
		before, err := get(it, x.key(sectionKeys, key))
		if len(before) == 0 {
			return err
		}
		return emit(x.historyKey(e.Version, key), before)
	})
}

// emitEntry emits the keys that make an entry the newest of its key.
func (x Index) emitEntry(key []byte, e entry, emit func(k, v []byte) error) (err error) {
	if e.deleted {
		err = emit(append(x.versionKey(sectionDeletes, e.Version), key...), nil)
	}
	return errors.Join(err, emit(x.key(sectionKeys, key), e.encode()))
}
