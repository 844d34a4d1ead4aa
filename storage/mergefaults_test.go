package storage_test

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/block"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// nthFault fails one change outside Pebble. A write that fails has written half of its bytes.
type nthFault struct {
	vfs.FS
	// left counts down the changes that succeed first. It is negative afterwards.
	left int
	err  error
}

func (n *nthFault) due(path string) bool {
	if strings.Contains(path, "/meta") {
		return false
	}
	n.left--
	return n.left == -1
}

func (n *nthFault) MaybeError(op errorfs.Op) error {
	changes := []errorfs.OpKind{errorfs.OpCreate, errorfs.OpMkdirAll, errorfs.OpRename, errorfs.OpFileSync}
	if slices.Contains(changes, op.Kind) && n.due(op.Path) {
		return n.err
	}
	return nil
}

func (n *nthFault) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := n.FS.Create(name, category)
	return tornFile{f, n, name}, err
}

type tornFile struct {
	vfs.File
	fault *nthFault
	name  string
}

func (f tornFile) Write(p []byte) (int, error) {
	if !f.fault.due(f.name) {
		return f.File.Write(p)
	}
	n, _ := f.File.Write(p[:len(p)/2])
	return n, f.fault.err
}

// scattered is the rowset of a version in tablet 11. Its keys overlap those of all others.
func scattered(version int64, cols []value.Column) storage.PendingRowset {
	rs, b := rows(version, version, 11), block.New(value.Types(cols))
	for i := range int64(300) {
		b.Col(0).AppendInt64(7*i + version%7)
		b.Col(1).AppendInt64(version)
		b.EndRow()
	}
	rs.Data = block.AppendEncoded(nil, b)
	rs.Columns, rs.Rows, rs.Bytes, rs.Checksum = cols, int64(b.Rows()), int64(len(rs.Data)), rowset.Checksum(rs.Data)
	return rs
}

// TestMergeFaults fails each step of a flush and of a compaction in turn. Their memory is so small
// that they sort on disk and merge in several passes.
func TestMergeFaults(t *testing.T) {
	const last = 21
	for _, how := range []value.Aggregation{value.NoAggregation, value.Sum} {
		for work, inlineLimit := range map[string]int64{"flush": 1 << 20, "compaction": 1} {
			t.Run(fmt.Sprint(work, " ", how), func(t *testing.T) {
				columns := []value.Column{cols[0], {UniqueID: 2, Name: "v", Type: cols[0].Type, Aggregation: how}}
				if how == value.Sum {
					columns[0].Aggregation = value.Group
				}
				fault := &nthFault{FS: vfs.NewMem(), left: -1}
				o := options(errorfs.Wrap(fault, errorfs.InjectorFunc(fault.MaybeError)))
				o.InlineLimitBytes, o.Files = inlineLimit, rowfile.Codec{GroupBytes: 5000, SortBytes: 50_000, TempDir: "/"}
				e := opened(t, o)
				for v := int64(2); v <= last; v++ {
					load(t, e, v, v, scattered(v, columns))
				}
				want, err := e.Checksum(t.Context(), part, 11, 0, last)
				noError(t, err)
				before := list(t, fault, "/r1/data/11")
				for step := 0; ; step++ {
					fault.left, fault.err = step, []error{syscall.ENOSPC, syscall.EIO}[step%2]
					if work == "flush" {
						err = e.Flush(t.Context(), 11)
					} else {
						_, err = e.Compact(t.Context(), 11)
					}
					failed := fault.left < 0
					fault.left = -1
					if got, err := e.Checksum(t.Context(), part, 11, 0, last); got != want || err != nil {
						t.Fatalf("step %d: the rows are %+v, want %+v: %v", step, got, want, err)
					}
					if failed != (err != nil) {
						t.Fatalf("step %d failed: %t, but the error is %v", step, failed, err)
					}
					if !failed {
						t.Logf("%d steps", step)
						break
					}
					if left := list(t, fault, "/r1/data/11"); !slices.Equal(left, before) {
						t.Fatalf("step %d leaves the files %v", step, left)
					}
				}
				if n := len(files(t, e, 11, last)); n != 1 {
					t.Errorf("%d files in the end", n)
				}
			})
		}
	}
}
