// Package clone copies a tablet to another backend that lacks versions of it, or to a backup and back.
// A Source turns it into streams of bytes and a Target takes them in; both check all data on the way.
package clone

import (
	"bytes"
	"context"
	"errors"
	"hash"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/storage"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// Rowset is a rowset on its way to another BE. One without a Record is the key
// index of a UNIQUE tablet, with its delete marks; it comes last.
type Rowset struct {
	// Record is the source's record and Columns its column list, both as
	// docs/internals/format/rowset.md has them.
	Record, Columns []byte
	// Bytes is the length of the data: rows in the block codec, or the file.
	Bytes int64
	// Sorted says that the entries of a key index come in the order of their keys.
	Sorted bool
}

// Source is what another BE lacks of a tablet. It may be read by several goroutines; Close is
// called once, when they are done.
type Source struct {
	// Keep is the version through which the other BE's rowsets stay, Through the
	// one through which it is gap-free with Rowsets, published or not.
	Keep, Through int64
	Rowsets       []Rowset

	view *replica.View
}

// Open pins a Source. Its arguments and errors are those of storage.Engine.ViewForClone.
func Open(ctx context.Context, e *storage.Engine, partitionID, tabletID int64, ends []int64, least int64) (*Source, error) {
	v, keep, err := e.ViewForClone(ctx, partitionID, tabletID, ends, least)
	if err != nil {
		return nil, err
	}
	s := &Source{Keep: keep, Through: v.Version, view: v}
	for _, rs := range v.Rowsets {
		s.Rowsets = append(s.Rowsets, describe(v.Record(rs)))
	}
	if !v.Unique() {
		return s, nil
	}
	size, err := s.writeIndex(io.Discard)
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	s.Rowsets = append(s.Rowsets, Rowset{Bytes: size, Sorted: v.Index.ExportsSorted()})
	return s, nil
}

// describe gives the same bytes for a rowset whenever it was replaced.
func describe(rec rowset.Record) Rowset {
	rec.ReplacedAtMs = 0
	return Rowset{Record: rowset.AppendRecord(nil, &rec), Columns: rowset.AppendColumns(nil, rec.Columns), Bytes: rec.DiskBytes()}
}

// Close releases what is pinned.
func (s *Source) Close() error { return s.view.Close() }

// Read streams the data of Rowsets[i]. It ends with an error instead of io.EOF
// if they are not as the record says.
func (s *Source) Read(ctx context.Context, i int) (io.ReadCloser, error) {
	if i < len(s.view.Rowsets) {
		return read(ctx, s.view, s.view.Rowsets[i])
	}
	r, w := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, err := s.writeIndex(w)
		w.CloseWithError(err)
	}()
	return indexReader{r, done}, nil
}

func (s *Source) writeIndex(w io.Writer) (int64, error) {
	return s.view.Index.Export(s.view.DB, w)
}

// indexReader streams an index out of a goroutine, which ends with Close.
type indexReader struct {
	*io.PipeReader
	done chan struct{}
}

// Close implements io.Closer.
func (r indexReader) Close() error {
	err := r.PipeReader.Close()
	<-r.done
	return err
}

func read(ctx context.Context, v *replica.View, rs *tablet.Rowset) (io.ReadCloser, error) {
	if rs.Kind != rowset.File {
		data, err := v.InlineData(ctx, rs)
		if err != nil {
			return nil, v.NoteDamage(err)
		}
		return io.NopCloser(bytes.NewReader(data)), nil
	}
	file := v.Store.File(rs)
	f, err := v.Root().FS.Open(file.Path, vfs.SequentialReadsOption)
	if err != nil {
		return nil, v.NoteDamage(file.Source.Blame(err))
	}
	damaged := func() error { return v.NoteDamage(file.Source.Damaged("damaged")) }
	return &checkedReader{Reader: rowfile.Until(ctx, f), Closer: f, left: rs.FileBytes, want: rs.FileChecksum, hash: rowset.NewHash(), note: damaged}, nil
}

// checkedReader fails at the end of a file, or before, if the file is not as
// long as it should be or has another checksum.
type checkedReader struct {
	io.Reader
	io.Closer
	left int64
	want uint32 // 0 = not known
	hash hash.Hash32
	note func() error // records the damage
}

// Read implements io.Reader.
func (r *checkedReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	r.hash.Write(p[:n])
	r.left -= int64(n)
	if r.left < 0 || errors.Is(err, io.EOF) && (r.left != 0 || r.want != 0 && r.hash.Sum32() != r.want) {
		return n, r.note()
	}
	return n, err
}
