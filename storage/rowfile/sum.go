package rowfile

import (
	"context"
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/buffer"
	"dorisgo/internal/filesum"
	"dorisgo/storage/rowset"
)

// Sum reads a file through, and returns the sums of its blocks and the CRC32C of all of it.
func Sum(ctx context.Context, fs vfs.FS, path string) (sums filesum.Sums, whole uint32, err error) {
	f, err := fs.Open(path, vfs.SequentialReadsOption)
	if err != nil {
		return sums, 0, err
	}
	h := rowset.NewHash()
	_, err = Copy(ctx, io.MultiWriter(h, &sums), f)
	return sums, h.Sum32(), errors.Join(err, f.Close())
}

// Copy is io.Copy in larger steps, until ctx ends. The buffer is borrowed, since most files are far smaller.
func Copy(ctx context.Context, w io.Writer, r io.Reader) (int64, error) {
	const step = 256 << 10
	buf := buffer.Get(step)
	defer buf.Release()
	return io.CopyBuffer(w, Until(ctx, r), buf.B[:step])
}

// Until returns a reader that fails once ctx has ended.
func Until(ctx context.Context, r io.Reader) io.Reader { return ctxReader{ctx, r} }

type ctxReader struct {
	ctx context.Context
	io.Reader
}

// Read implements io.Reader.
func (r ctxReader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}
