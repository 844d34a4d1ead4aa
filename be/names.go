package be

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"dorisgo/internal/fsutil"
	"dorisgo/meta"
)

const (
	// namesFile lies in a storage root (docs/internals/format/storage.md).
	namesFile = "NAMES"
	// recentNamesFile has the names that have changed since namesFile was written, so that a new partition does not cost as much as all.
	recentNamesFile = "NAMES.recent"
	// Up to fewNames are always written whole.
	fewNames    = 64
	namesFormat = 1
	// namesRetry is the pause after the file could not be written.
	namesRetry = time.Minute
)

// partitionName is what the catalog last said of a partition. Storage knows only ids, which
// mean nothing once the metadata have forgotten them.
type partitionName struct {
	DB        string `json:"database"`
	Table     string `json:"table"`
	TableID   int64  `json:"table_id"`
	Partition string `json:"partition"`
	// Unused says that queries do not read it: it is dropped, replaced or a shadow.
	Unused    bool   `json:"unused"`
	MetaEpoch uint64 `json:"meta_epoch"`
	// Index is the log index at which the rest was first seen.
	Index uint64 `json:"index"`
}

type namesRecord struct {
	Format     int                     `json:"format"`
	Partitions map[int64]partitionName `json:"partitions"`
}

// namesState is what noteNames remembers between its calls.
type namesState struct {
	// The names are those of this index, meta epoch, and these databases and tables.
	index, epoch uint64
	databases    map[int64]string
	tables       meta.Tracker
	// recent are the names that namesFile lacks. It is nil if that file has to be written first.
	recent    map[int64]partitionName
	unwritten bool
	failed    time.Time
}

// readNames takes the names from the first root that has them. Orphans can do without.
func (o *orphans) readNames() {
	for _, root := range o.n.Engine.Roots() {
		names, err := o.namesIn(root.Path, namesFile)
		if err == nil {
			recent, _ := o.namesIn(root.Path, recentNamesFile) // it is usually missing
			for id, name := range recent {
				// The file may be left from before namesFile was last written.
				if old := names[id]; cmp.Or(cmp.Compare(name.MetaEpoch, old.MetaEpoch), cmp.Compare(name.Index, old.Index)) > 0 {
					names[id] = name
				}
			}
			o.names.Set(names)
			return
		}
		if !errors.Is(err, fs.ErrNotExist) {
			o.n.log.Warn("cannot read the names of partitions", "root", root.Path, "err", err)
		}
	}
}

func (o *orphans) namesIn(root, file string) (map[int64]partitionName, error) {
	text, err := fsutil.ReadFile(o.n.cfg.FS, o.n.cfg.FS.PathJoin(root, file))
	if err != nil {
		return nil, err
	}
	r := namesRecord{Partitions: map[int64]partitionName{}}
	if err := json.Unmarshal(text, &r); err != nil {
		return nil, err
	}
	if r.Format != namesFormat || r.Partitions == nil {
		return nil, fmt.Errorf("the file has format %d, this build reads format %d", r.Format, namesFormat)
	}
	return r.Partitions, nil
}

// tableIDs are by partition. They include those of the catalog that have no names yet.
func (o *orphans) tableIDs() map[int64]int64 {
	ids := map[int64]int64{}
	for id, name := range o.names.Get() {
		ids[id] = name.TableID
	}
	for _, t := range o.n.Catalog.Tables() {
		for _, p := range t.AllPartitions() {
			ids[p.ID] = t.ID
		}
	}
	return ids
}

// noteNames follows the catalog, and writes the names to all roots when they have changed.
func (o *orphans) noteNames(context.Context) (err error) {
	if index, loaded := o.n.Catalog.Index(); loaded && index != o.index {
		o.follow(index)
	}
	if !o.unwritten || time.Since(o.failed) < namesRetry {
		return nil
	}
	if o.recent != nil {
		err = o.writeNames(recentNamesFile, o.recent)
	} else {
		err = o.writeNames(namesFile, o.names.Get())
	}
	o.unwritten = err != nil
	if err != nil {
		o.failed, o.recent = time.Now(), nil
	} else if o.recent == nil {
		o.recent = map[int64]partitionName{}
	}
	return err
}

func (o *orphans) writeNames(file string, names map[int64]partitionName) error {
	text, err := json.Marshal(namesRecord{namesFormat, names})
	if err != nil {
		return err
	}
	for _, root := range o.n.Engine.Roots() {
		if root.Err() == nil {
			err = errors.Join(err, fsutil.WriteFile(o.n.cfg.FS, o.n.cfg.FS.PathJoin(root.Path, file), text))
		}
	}
	return err
}

// follow names the partitions that the catalog places here, and those that are still stored. It visits only the
// tables that have changed, until rewriting the recent names has cost as much as writing all of them would.
func (o *orphans) follow(index uint64) {
	epoch, databases := o.n.cfg.Pool.Self().Identity().MetaEpoch, map[int64]string{}
	for _, db := range o.n.Catalog.Databases() {
		databases[db.ID] = db.Name
	}
	r := renaming{before: o.names.Get(), changed: map[int64]bool{}, index: index, epoch: epoch}
	all := o.recent == nil || len(r.before) <= fewNames || len(o.recent)*len(o.recent) > 2*len(r.before) || epoch != o.epoch || !maps.Equal(databases, o.databases)
	o.index, o.epoch, o.databases = index, epoch, databases
	stored := map[int64]bool{}
	if all {
		o.tables, r.names = meta.Tracker{}, map[int64]partitionName{}
		for _, replica := range o.n.Engine.Replicas() {
			stored[replica.PartitionID] = true
			r.retire(replica.PartitionID)
		}
	} else {
		r.names = maps.Clone(r.before)
	}
	o.tables.Update(o.n.Catalog.Tables(), func(old, now *meta.Table) {
		gone, _ := meta.ChangedPartitions(old, now)
		for _, p := range gone {
			r.retire(p.ID)
		}
		if now != nil && databases[now.DBID] != "" {
			r.noteTable(now, databases[now.DBID], o.n.ID, stored)
		}
	})
	o.names.Set(r.names)
	if all {
		if len(o.recent) > 0 || o.recent == nil && len(r.names) > fewNames || !maps.Equal(r.names, r.before) {
			o.recent, o.unwritten = nil, true
		}
		return
	}
	for id := range r.changed {
		if r.names[id] != r.before[id] {
			o.recent[id], o.unwritten = r.names[id], true
		}
	}
}

// renaming makes the names as of an index.
type renaming struct {
	before, names map[int64]partitionName
	// changed are the ids that may differ between the two.
	changed      map[int64]bool
	index, epoch uint64
}

func (r *renaming) note(id int64, name partitionName) {
	name.Index = r.before[id].Index
	if name != r.before[id] {
		name.Index, r.changed[id] = r.index, true
	}
	r.names[id] = name
}

// retire keeps the name of a partition that the catalog may no longer have.
func (r *renaming) retire(id int64) {
	if name, ok := r.before[id]; ok {
		// That metadata of a later epoch lack it does not say that it was dropped.
		name.Unused = name.Unused || name.MetaEpoch == r.epoch
		r.note(id, name)
	}
}

func (r *renaming) noteTable(t *meta.Table, db string, backendID int64, stored map[int64]bool) {
	here := func(tablet *meta.Tablet) bool {
		return slices.ContainsFunc(tablet.Replicas, func(r meta.Replica) bool { return r.BackendID == backendID })
	}
	for i, p := range t.AllPartitions() { // those in use come first
		if _, named := r.names[p.ID]; named || stored[p.ID] || slices.ContainsFunc(p.Tablets, here) {
			r.note(p.ID, partitionName{DB: db, Table: t.Name, TableID: t.ID, Partition: p.Name, Unused: i >= len(t.Partitions), MetaEpoch: r.epoch})
		}
	}
}
