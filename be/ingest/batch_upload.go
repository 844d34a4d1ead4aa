package ingest

import (
	"bytes"
	"errors"
	"io"
	"os"

	"dorisgo/internal/buffer"
)

const (
	// firstPiece is the memory that an upload takes without asking, as its connection's buffers do.
	firstPiece = 16 << 10
	// uploadGrowth is how many times the bytes that have come an upload makes room for.
	uploadGrowth = 8
)

// upload is the body of a direct write as it was sent. It takes memory as its bytes come, from a pool
// that nobody waits for: what finds no room there goes to the spool. So slow senders hold up nobody.
type upload struct {
	size int64
	// head is the start of the body, and tail the rest if there is one.
	head   *buffer.Buffer
	tail   *spooled
	file   *os.File
	memory holding
}

// receive reads a body, but no more than most bytes of it.
func (u *upload) receive(p *Pipeline, body io.Reader, most int64) error {
	u.head, u.memory.of = buffer.Get(int(min(most, firstPiece))), &p.uploads
	for u.size < most {
		if len(u.head.B) == cap(u.head.B) && !u.grow(min(most, uploadGrowth*u.size)) {
			return u.spool(p.o.Spool, &io.LimitedReader{R: body, N: most - u.size})
		}
		n, err := body.Read(u.head.B[u.size:cap(u.head.B)])
		u.size += int64(n)
		u.head.B = u.head.B[:u.size]
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
	}
	return nil
}

// grow makes room for n bytes in all, if the pool has it.
func (u *upload) grow(n int64) bool {
	pool, more := u.memory.of, n-u.memory.n
	if !pool.sem.TryAcquire(more) {
		return false
	}
	pool.held.Add(more)
	u.memory.n = n
	u.head.Grow(int(n - u.size))
	return true
}

func (u *upload) spool(s *Spool, rest *io.LimitedReader) (err error) {
	if s == nil {
		return errors.New("other requests use all of this backend's memory for direct writes; try again later")
	}
	before := rest.N
	if u.tail, err = s.take(rest); err != nil {
		return err
	}
	u.size += before - rest.N
	u.file, err = os.Open(u.tail.path)
	return err
}

func (u *upload) reader() io.Reader {
	if u.file == nil {
		return bytes.NewReader(u.head.B)
	}
	return io.MultiReader(bytes.NewReader(u.head.B), io.NewSectionReader(u.file, 0, u.size))
}

func (u *upload) release(p *Pipeline) {
	if u.head != nil {
		u.head.Release()
	}
	u.memory.free()
	if u.tail != nil {
		if err := errors.Join(u.file.Close(), u.tail.drop()); err != nil {
			p.o.Logger.Warn("cannot remove the body of a direct write from the spool", "error", err)
		}
	}
	*u = upload{}
}
