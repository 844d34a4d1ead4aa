package bulkload

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"

	"github.com/pierrec/lz4/v4"

	"dorisgo/client/streamload"
)

// chunk is a part of a source that is loaded by one request.
type chunk struct {
	source *Source
	form   *form
	// offset is that of the first byte in the source's unpacked bytes, size the
	// number of bytes.
	offset, size int64
	// line counts the lines before it.
	line int64
	// convert is Reading.Convert.
	convert func(w io.Writer, r io.Reader, first bool) error
	// rows says that it has more than head lines.
	rows bool
	// name is the label that follows from the bytes, label the one that they are sent
	// under: another, if the rows of an earlier load are gone.
	name, label string
	headers     map[string]string
	sum         []byte
	// spool holds the bytes of a source that cannot be read twice; it belongs to the chunk.
	spool *os.File
	// kept says that the table has all its rows from an earlier run.
	kept bool
	// bad is why the chunk must not be sent.
	bad error
}

// String names the chunk in messages.
func (c *chunk) String() string {
	return fmt.Sprintf("%s, bytes %d to %d", c.source.Name, c.offset, c.offset+c.size)
}

// close gives up the spooled bytes.
func (c *chunk) close() {
	if c.spool != nil {
		c.spool.Close()
	}
}

// open starts to read the chunk's bytes for a request.
func (c *chunk) open(sent func(int)) (io.ReadCloser, error) {
	r, closer, err := c.section()
	if err != nil {
		return nil, err
	}
	return &verified{Closer: closer, chunk: c, r: bufio.NewReaderSize(r, readStep), hash: newHash(c.form.meaning), left: c.size, sent: sent}, nil
}

func (c *chunk) section() (io.Reader, io.Closer, error) {
	if c.spool != nil {
		return io.NewSectionReader(c.spool, 0, c.size), io.NopCloser(nil), nil
	}
	f, err := os.Open(c.source.Name)
	return io.NewSectionReader(f, c.offset, c.size), f, err
}

// body is what a request sends: the bytes, converted and in an LZ4 frame if need be.
func (c *chunk) body(compress bool, sent func(int)) streamload.Body {
	if !compress && c.convert == nil {
		return streamload.Body{Length: c.size, Open: func() (io.ReadCloser, error) { return c.open(sent) }}
	}
	return streamload.Body{Length: -1, Open: func() (io.ReadCloser, error) {
		r, err := c.open(sent)
		if err != nil {
			return nil, err
		}
		pr, pw := io.Pipe()
		go func() {
			// Without an error this is the end of the body; with one it has no end and the
			// request fails. The reader closes pr when it needs no more.
			pw.CloseWithError(errors.Join(c.write(pw, r, compress), r.Close()))
		}()
		return pr, nil
	}}
}

func (c *chunk) write(w io.Writer, r io.Reader, compress bool) error {
	if compress {
		z := lz4.NewWriter(w)
		if err := c.write(z, r, false); err != nil {
			return err
		}
		return z.Close()
	}
	if c.convert != nil {
		if err := c.convert(w, r, c.offset == 0); err != nil {
			return err
		}
		w = io.Discard // the bytes are known to be the label's only at their end
	}
	_, err := io.Copy(w, r)
	return err
}

// errChanged says that bytes are not those that were hashed.
var errChanged = errors.New("changed while it was loaded")

// readStep is how much of a chunk is read from its file at a time.
const readStep = 128 << 10

// verified hands out the last bytes of a chunk only after all were found to be those of the label. So no load under a
// label completes with other bytes.
type verified struct {
	io.Closer
	chunk *chunk
	r     io.Reader
	hash  hash.Hash
	left  int64
	sent  func(int)
}

func (v *verified) Read(p []byte) (int, error) {
	n, err := v.r.Read(p)
	v.hash.Write(p[:n])
	v.left -= int64(n)
	switch name := v.chunk.source.Name; {
	case err != nil && !errors.Is(err, io.EOF):
		return 0, fmt.Errorf("cannot read %s: %w", name, err)
	case (v.left == 0 || err != nil) && !bytes.Equal(v.hash.Sum(nil), v.chunk.sum):
		return 0, fmt.Errorf("%s %w", name, errChanged)
	}
	if v.sent != nil {
		v.sent(n)
	}
	return n, err
}
