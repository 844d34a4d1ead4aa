package feiceberg

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"dorisgo/fe/dispatch"
	"dorisgo/internal/iceberg"
	"dorisgo/internal/s3serve"
	"dorisgo/meta"
)

const (
	// backdate is how far a snapshot's timestamp lies before the request that made it. DuckDB reads
	// a table as of the start of its transaction, and fails if the only snapshot is younger.
	backdate = 10 * time.Second
	// maxEarlier is how many older snapshots the metadata lists. An engine that refreshes a table in
	// the middle of planning must still find the one that it began with.
	maxEarlier = 16
)

// snapshot is a table at one version, in one choice of files. It never changes.
type snapshot struct {
	iceberg.Snapshot
	table int64
	// digest is equal for snapshots that say the same of the same files.
	digest digest
	// stem begins the names of its metadata and its manifest list.
	stem string
	// location is that of metadata.
	location string
	metadata []byte
	parts    []*part
	backends []int64
	// list makes the manifest list at the first call.
	list func() ([]byte, error)
}

// snapshotID is the same on every frontend for the same rows and columns. It is positive.
func snapshotID(t *meta.Table, versions []int64) int64 {
	b := fmt.Appendf(nil, "%d %d %d", t.ID, t.CreatedMs, t.SchemaVersion)
	for i, p := range t.Partitions {
		b = fmt.Appendf(b, " %d %d %d", p.ID, p.Epoch, versions[i])
	}
	sum := sha256.Sum256(b)
	return max(int64(binary.BigEndian.Uint64(sum[:])&math.MaxInt64), 1)
}

// tableUUID stays with a table through RENAME, TRUNCATE and RECOVER. A name that passes to another
// table gets that one's, as it gets other field ids and needs other keys. The time tells clusters
// apart: their ids are secret.
func tableUUID(t *meta.Table) string {
	return uuid.NewSHA1(uuid.NameSpaceURL, fmt.Appendf(nil, "%s#%d", s3serve.Location(t.ID), t.CreatedMs)).String()
}

// currentID is the id that a snapshot of a table would have now, 0 if the table is gone.
func (c *Catalog) currentID(table int64) (id int64) {
	var t *meta.Table
	var versions []int64
	c.cfg.Catalog.View(func(st *meta.State) {
		if t = st.Table(table); t == nil {
			return
		}
		for _, p := range t.Partitions {
			v, _ := st.PartitionVersion(p.ID)
			versions = append(versions, v.Visible)
		}
	})
	if t == nil {
		return 0
	}
	return snapshotID(t, versions)
}

// current pins the present files of a table for a user, and returns their snapshot. Backends are
// asked each time, so that no files of a dead or restarted one are offered.
func (c *Catalog) current(q *call, table int64) (*snapshot, pin, error) {
	asked := time.Now() // backends may take long to write files
	files, err := c.cfg.Files.PinFiles(q.Context(), q.user.Name, table)
	if err != nil {
		return nil, pin{}, err
	}
	schema := iceberg.SchemaOf(files.Table)
	columns, err := schema.MarshalJSON()
	if err != nil {
		return nil, pin{}, err
	}
	runs := cut(columns, files.Files)
	all := fmt.Appendf(columns, "%d %q", snapshotID(files.Table, files.Versions), files.Table.Comment)
	for _, r := range runs {
		all = append(all, r.digest[:]...)
	}
	sum := digest(sha256.Sum256(all))
	made, err, _ := c.making.Do(string(sum[:]), func() (any, error) {
		if s := c.shelf.find(table, func(s *snapshot) bool { return s.digest == sum }); s != nil {
			return s, nil
		}
		s := c.newSnapshot(files, schema, runs)
		s.digest, s.TimestampMs = sum, asked.Add(-backdate).UnixMilli()
		if err := s.describe(files.Table, c.shelf.readable(table)); err != nil {
			return nil, fmt.Errorf("cannot describe table %s: %w", files.Table.Name, err)
		}
		c.shelf.add(s)
		return s, nil
	})
	if err != nil {
		return nil, pin{}, err
	}
	s, held := made.(*snapshot), pin{files.Moment, files.Until}
	c.shelf.pinned(s, q.user.Name, held)
	return s, held, nil
}

// newSnapshot puts a snapshot together, with the parts of the table's last one where they fit.
func (c *Catalog) newSnapshot(files *dispatch.TableFiles, schema *iceberg.Schema, runs []run) *snapshot {
	dir := s3serve.Path{Table: files.Table.ID, Node: c.cfg.Node}
	s := &snapshot{table: dir.Table, stem: newStem()}
	s.location = dir.String() + s.stem + ".metadata.json"
	s.Snapshot = iceberg.Snapshot{
		ID: snapshotID(files.Table, files.Versions), Sequence: int64(files.Moment),
		ManifestList: dir.String() + s.stem + ".avro", Schema: schema,
	}
	known := map[digest]*part{}
	if last := c.shelf.find(s.table, func(*snapshot) bool { return true }); last != nil {
		for _, p := range last.parts {
			known[p.digest] = p
		}
	}
	for _, r := range runs {
		p := known[r.digest]
		if p == nil {
			p = newPart(dir, schema, r)
		}
		s.parts, s.backends = append(s.parts, p), append(s.backends, p.backends...)
		s.Totals.Add(p.files)
	}
	slices.Sort(s.backends)
	s.backends = slices.Clone(slices.Compact(s.backends))
	s.list = sync.OnceValues(func() ([]byte, error) {
		var all []iceberg.Manifest
		for _, p := range s.parts {
			manifests, err := p.manifests()
			if err != nil {
				return nil, err
			}
			all = append(all, manifests...)
		}
		return s.WriteList(all)
	})
	return s
}

// describe writes the metadata of s, which lists the first of others too.
func (s *snapshot) describe(t *meta.Table, others []*snapshot) (err error) {
	listed := []*iceberg.Snapshot{&s.Snapshot}
	for _, o := range others {
		known := slices.ContainsFunc(listed, func(l *iceberg.Snapshot) bool { return l.ID == o.ID })
		if !known && o.Sequence < s.Sequence && len(listed) <= maxEarlier {
			listed = append(listed, &o.Snapshot)
			// Some readers take the snapshot with the latest time for the current one.
			s.TimestampMs = max(s.TimestampMs, o.TimestampMs+1)
		}
	}
	slices.Reverse(listed)
	s.metadata, err = (&iceberg.Table{UUID: tableUUID(t), Location: s3serve.Location(t.ID), Comment: t.Comment, Snapshots: listed}).Metadata()
	return err
}

// size is about what s takes in memory without its parts: the metadata, as much for the schema, and
// the manifest list.
func (s *snapshot) size() int64 { return int64(4096 + 2*len(s.metadata) + 128*len(s.parts)) }

// Open implements s3serve.Store.
func (c *Catalog) Open(_ context.Context, at s3serve.Path) (s3serve.Object, error) {
	url, stem := at.String(), at.Name[:max(strings.IndexAny(at.Name, "-."), 0)]
	named := func(p *part) bool { return p.stem == stem }
	s := c.shelf.find(at.Table, func(s *snapshot) bool { return s.stem == stem || slices.ContainsFunc(s.parts, named) })
	if s == nil {
		return nil, fs.ErrNotExist
	}
	c.shelf.touch(s)
	switch url {
	case s.location:
		return s3serve.Bytes(s.metadata), nil
	case s.ManifestList:
		list, err := s.list()
		return s3serve.Bytes(list), err
	}
	if i := slices.IndexFunc(s.parts, named); i >= 0 {
		manifests, err := s.parts[i].manifests()
		if err != nil {
			return nil, err
		}
		for _, m := range manifests {
			if m.Path == url {
				return s3serve.Bytes(m.Data), nil
			}
		}
	}
	return nil, fs.ErrNotExist
}
