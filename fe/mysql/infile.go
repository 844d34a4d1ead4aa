package mysql

import (
	"cmp"
	"context"
	"io"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/fe/result"
)

var (
	// ErrNoLocalFiles refuses LOAD DATA for a client that sends no files.
	ErrNoLocalFiles = result.Errorf(1148, "42000", "The client does not allow LOAD DATA LOCAL: connect with --local-infile, or your driver's option for it")
	errPreparedFile = result.Errorf(1295, "HY000", "LOAD DATA is not supported in the prepared statement protocol")
)

// LocalFile asks the client for a file and passes it to read as it arrives. The reader
// returns io.EOF only if the file is complete, and fails once ctx has ended. LocalFile
// is called before any part of the result.
//
// Clients look for the answer only after they have sent everything, so the rest that
// read leaves is dropped. If that takes too long, the connection ends.
func (w *ResultWriter) LocalFile(ctx context.Context, name string, read func(io.Reader) error) error {
	c := w.c
	switch {
	case w.state != resultNone:
		return w.misuse("LocalFile")
	case w.binary:
		return errPreparedFile
	case !c.has(proto.CLIENT_LOCAL_FILES):
		return ErrNoLocalFiles
	}
	if err := cmp.Or(c.w.write([]byte("\xfb"+name)...), c.w.flush()); err != nil {
		return err
	}
	// The present buffer holds this statement and those after it.
	c.w.rebuffer(c.w.br.Size())
	file := &localFile{ctx: ctx, w: c.w}
	err := read(file)

	rest, cancel := context.WithTimeout(context.WithoutCancel(ctx), skipTime)
	defer cancel()
	file.ctx = rest
	if _, broken := io.Copy(io.Discard, file); broken != nil {
		err = cmp.Or(err, broken)
		_ = c.writeError(err) // the client may be gone
		_ = c.w.flush()
		c.w.werr = err
	}
	return err
}

// localFile reads the packets of a file. An empty one ends it.
type localFile struct {
	ctx context.Context
	w   *wire
	// left counts the unread bytes of the present packet. continued says that the
	// packet has the greatest length, so that the next one belongs to it even if empty.
	left      int
	continued bool
	err       error
}

func (f *localFile) Read(p []byte) (n int, err error) {
	if f.err != nil {
		return 0, f.err
	}
	if err := f.ctx.Err(); err != nil {
		return 0, err
	}
	n, f.err = f.read(p)
	return n, f.err
}

func (f *localFile) read(p []byte) (int, error) {
	w := f.w
	if err := w.progress(); err != nil {
		return 0, err
	}
	for f.left == 0 {
		n, err := w.header()
		if err != nil {
			return 0, unexpected(err)
		}
		if n == 0 && !f.continued {
			return 0, io.EOF
		}
		f.left, f.continued = n, n == maxChunk
	}
	n, err := w.br.Read(p[:min(len(p), f.left)])
	f.left -= n
	return n, unexpected(err)
}
