package salvage

import (
	"bufio"
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// LostRowset names the rows of a damaged rowset.
type LostRowset struct {
	// Path is where its file is, empty if it has none any more.
	Path string
	// Start and End are the versions that brought the rows.
	Start, End int64
	// Rows leaves out those of a UNIQUE tablet that were replaced or deleted.
	Rows int64
	// FirstKey and LastKey bound their keys, as keyText writes them. They are empty if that is not known.
	FirstKey, LastKey string
	// KeysPath is a file with a line for each key, of a UNIQUE tablet whose loss was accepted and whose key index is intact.
	KeysPath string
	// Unpublished says that the rows were committed but never readable, so that they have replaced no others.
	Unpublished bool
	// Missing says that it stands for a Gap, of which only the versions are known.
	Missing bool
}

// describe names what is lost. With accept the paths are those in s.dir.
func (s *salvage) describe(ctx context.Context, accept bool) (list []LostRowset, err error) {
	for i, rs := range slices.Concat(s.live, s.waiting) {
		l := LostRowset{Start: rs.Start, End: rs.End, Rows: rs.Rows, Unpublished: i >= len(s.live)}
		if s.hasFile(rs) {
			l.Path = s.t.Store.Path(rs.ID)
			if accept {
				l.Path = s.keptPath(rs)
			}
		}
		switch {
		case !pk.Unique(rs.Columns) || l.Unpublished:
			l.FirstKey, l.LastKey = s.keysInFooter(ctx, rs)
		case accept:
			err = s.saveKeys(ctx, rs, &l)
		default:
			err = s.listKeys(ctx, rs, &l, io.Discard)
		}
		if errors.Is(err, keyrun.ErrDamaged) { // the delete marks still count the live rows
			err = s.removeKeys([]LostRowset{l})
			l.Rows, l.FirstKey, l.LastKey, l.KeysPath = s.t.LiveRows(rs), "", "", ""
		}
		if err != nil {
			return nil, err
		}
		list = append(list, l)
	}
	for _, g := range s.gaps {
		list = append(list, LostRowset{Start: g.Start, End: g.End, Missing: true})
	}
	return list, nil
}

// keysInFooter finds the bounds of a file's keys, unless the damage is near them.
func (s *salvage) keysInFooter(ctx context.Context, rs *tablet.Rowset) (first, last string) {
	if rs.Kind != rowset.File {
		return "", ""
	}
	file, r, err := rowfile.Open(ctx, s.t.Store.File(rs))
	if err != nil {
		return "", ""
	}
	defer file.Close()
	if len(r.Groups()) == 0 || !r.BoundedBy(rs.Columns) {
		return "", ""
	}
	low, high := r.Groups()[0].Low, ""
	for _, g := range r.Groups() {
		low, high = min(low, g.Low), max(high, g.High)
	}
	text := keyText(rs.Columns)
	return text([]byte(low)), text([]byte(high))
}

// saveKeys is listKeys into a file beside the one that is set aside.
func (s *salvage) saveKeys(ctx context.Context, rs *tablet.Rowset, l *LostRowset) error {
	fs := s.t.Root.FS
	if err := fs.MkdirAll(s.dir, 0o755); err != nil {
		return err
	}
	l.KeysPath = strings.TrimSuffix(s.keptPath(rs), rowio.FileSuffix) + ".keys"
	f, err := fs.Create(l.KeysPath, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	w := bufio.NewWriter(f)
	return errors.Join(s.listKeys(ctx, rs, l, w), w.Flush(), f.Sync(), f.Close(), fsutil.SyncDir(fs, s.dir), fsutil.SyncDir(fs, fs.PathDir(s.dir)))
}

// removeKeys undoes saveKeys, since the rows are not given up after all.
func (s *salvage) removeKeys(lost []LostRowset) (err error) {
	for _, l := range lost {
		if l.KeysPath != "" {
			err = errors.Join(err, s.t.Root.FS.Remove(l.KeysPath))
		}
	}
	return err
}

// listKeys writes the keys whose live rows a rowset of a UNIQUE tablet has, and counts them in l.
func (s *salvage) listKeys(ctx context.Context, rs *tablet.Rowset, l *LostRowset, w io.Writer) (err error) {
	now := s.t.ViewLive() // versions may have been published until the damage was noted
	defer func() { err = errors.Join(err, now.Close()) }()
	v, err := now.IndexView()
	if err != nil {
		return err
	}
	text := keyText(tablet.Newest(s.view.Rowsets).Columns)
	l.Rows = 0
	err = v.Walk(pk.Range{}, func() bool { return ctx.Err() == nil }, func(hit pk.Hit) error {
		if tablet.Covering(s.view.Rowsets, hit.Row) != rs {
			return nil
		}
		l.Rows, l.LastKey = l.Rows+1, text(hit.Key)
		if l.Rows == 1 {
			l.FirstKey = l.LastKey
		}
		_, err := io.WriteString(w, l.LastKey+"\n")
		return err
	})
	return errors.Join(err, v.Close(), ctx.Err())
}

var keyEscapes = strings.NewReplacer(`\`, `\\`, "\t", `\t`, "\n", `\n`)

// keyText returns what writes an encoded key as SELECT INTO OUTFILE would in MySQL: with tabs between
// its columns, backslashes as escapes and \N for NULL. A key that cannot be decoded gives "".
func keyText(cols []value.Column) func(key []byte) string {
	row := noRows(rowset.Keys(cols))
	return func(key []byte) string {
		row.Reset()
		if pk.DecodeKey(row, key) != nil {
			return ""
		}
		texts := make([]string, row.NumCols())
		for i := range texts {
			texts[i] = `\N`
			if !row.Col(i).IsNull(0) {
				texts[i] = keyEscapes.Replace(string(value.AppendText(nil, row.Col(i).Type(), row.Col(i).Raw(0))))
			}
		}
		return strings.Join(texts, "\t")
	}
}
