package summary

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/internal/filesum"
	"dorisgo/storage/disk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablescan"
	"dorisgo/storage/tablet"
)

// A summary's file is named <stem>.<hash of its inputs>.<rows>.<bytes>.<checksum>.parquet, and nothing else
// records it. It needs no fsync, since a torn file fails the checksum. An empty file <stem>.<hash>.none marks
// a rowset that cannot be summarized, so that a restart does not try it again.
const countsFormat, unfitSuffix = "%d.%d.%x.parquet", "none"

func dirOf(root *disk.Root) string { return root.FS.PathJoin(root.Path, "summaries") }

func (d *definition) stem(rs *tablet.Rowset) string {
	return fmt.Sprintf("%d-%d-%s", d.view.ID, rs.TabletID, rs.ID)
}

// provide finds an entry's summary among the stored files or builds it, unless its rowset has changed since the survey.
func (u *upkeep) provide(ctx context.Context, e *entry, stored []string) (err error) {
	defer doriserr.Catch(u.Logger, &err)
	if err := e.def.prepare(ctx, u.Duck); err != nil {
		return err
	}
	t, err := u.Engine.Peek(ctx, e.rowset.PartitionID, e.rowset.TabletID)
	if err != nil {
		return err
	}
	defer t.Close()
	rs := tablescan.Rowset{Tablet: t, Rowset: e.rowset}
	if !slices.Contains(t.Rowsets, e.rowset) || keyOf(rs, e.view) != e.key {
		return nil
	}
	u.mu.Lock()
	dormant := e.dormant()
	e.looked = true
	u.mu.Unlock()
	if dormant && t.DeadCount(e.rowset) > 0 { // finding the dead rows would read the object
		return nil
	}
	dead, err := t.DeadPositions(ctx, e.rowset)
	if err != nil {
		return err
	}
	hash, root := sha256.New(), e.replica.Root()
	fmt.Fprintln(hash, e.view, e.def.SQL, rs.FileChecksum, hex.EncodeToString(deletesOf(rs)), dead)
	prefix := root.FS.PathJoin(dirOf(root), fmt.Sprintf("%s.%x.", e.stem, hash.Sum(nil)[:16]))
	for _, path := range stored {
		if u.adopt(ctx, e, prefix, path) == nil {
			return nil
		}
	}
	if dormant {
		return nil
	}
	path, err := u.write(ctx, e, rs, prefix)
	if err != nil {
		return err
	}
	return u.adopt(ctx, e, prefix, path)
}

// write builds a summary, and returns its path.
func (u *upkeep) write(ctx context.Context, e *entry, rs tablescan.Rowset, prefix string) (string, error) {
	root, tmp := e.replica.Root(), prefix+"tmp"
	if err := root.FS.MkdirAll(dirOf(root), 0o755); err != nil {
		return "", err
	}
	defer root.Unlink(tmp)
	codec := rowfile.Codec{FS: root.FS, GroupBytes: groupBytes}
	info, err := codec.Write(ctx, tmp, &rowfile.Spec{Columns: e.def.columns, Blocks: u.summarize(ctx, e.def, rs)})
	if errors.Is(err, errUnfit) {
		u.warn(e, err)
		f, err := root.FS.Create(prefix+unfitSuffix, "")
		if err != nil {
			return "", err
		}
		return prefix + unfitSuffix, f.Close()
	}
	if err != nil {
		return "", err
	}
	_, checksum, err := rowfile.Sum(ctx, root.FS, tmp)
	if err != nil {
		return "", err
	}
	path := prefix + fmt.Sprintf(countsFormat, info.Rows, info.RowBytes, checksum)
	return path, root.FS.Rename(tmp, path)
}

// adopt checks a file against its name, and gives it to an entry.
func (u *upkeep) adopt(ctx context.Context, e *entry, prefix, path string) (err error) {
	var summary *tablet.Rowset
	switch counts, ok := strings.CutPrefix(path, prefix); {
	case !ok:
		return fmt.Errorf("the summary %s is out of date", path)
	case counts != unfitSuffix:
		summary, err = u.check(ctx, e, path, counts)
	}
	if err == nil {
		u.mu.Lock()
		defer u.mu.Unlock()
		e.path, e.summary = path, summary
	}
	return err
}

// check reads a file through, and returns it as a rowset whose every read is checked again.
func (s *Store) check(ctx context.Context, e *entry, path, counts string) (*tablet.Rowset, error) {
	fs, rec := e.replica.Root().FS, rowset.Record{Kind: rowset.File}
	if _, err := fmt.Sscanf(counts, countsFormat, &rec.Rows, &rec.Bytes, &rec.FileChecksum); err != nil {
		return nil, fmt.Errorf("%s is not a summary: %w", path, err)
	}
	sums, checksum, err := rowfile.Sum(ctx, fs, path)
	if err != nil || checksum != rec.FileChecksum {
		return nil, errors.Join(fmt.Errorf("the summary %s is damaged", path), err)
	}
	rec.ID, rec.TabletID, rec.Columns, rec.FileBytes = e.rowset.ID, e.rowset.TabletID, e.def.columns, sums.Size
	source := &filesum.Source{
		Open: func(path string) (filesum.File, error) { return fs.Open(path) },
		Sums: func(context.Context) (filesum.Sums, error) { return sums, nil },
		Damaged: func(how string) error {
			s.damaged.Store(true)
			s.Logger.Warn("a summary of a materialized view is lost, and will be built again", "path", path, "how", how)
			// On this kind of error, the frontend runs the query again with the same replica.
			return doriserr.New(doriserr.VersionGone, "its summary is %s: run the statement again", how)
		},
	}
	return &tablet.Rowset{Record: rec, Derived: &tablet.Derived{From: e.rowset, Path: path, Source: source}}, nil
}
