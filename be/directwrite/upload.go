package directwrite

import (
	"bytes"
	"errors"
	"io"
	"os"

	"dorisgo/be/ingest"
	"dorisgo/internal/buffer"
)

const (
	// firstPiece is the memory that an upload takes without asking, as its connection's buffers do.
	firstPiece = 16 << 10
	// uploadGrowth is the factor by which an upload's memory grows when it is full.
	uploadGrowth = 8
)

// upload holds the body of a direct write as it was sent. It takes memory as the bytes arrive, from a pool that nobody
// waits for, and writes the rest to the spool when the pool is empty. So a slow sender delays no other request.
type upload struct {
	size int64
	// head is the start of the body, and tail the rest if there is one.
	head *buffer.Buffer
	tail *ingest.Spooled
	file *os.File
	// held is the bytes that head has taken from the pool.
	held int64
}

// receive reads a body, but no more than most bytes of it.
func (u *upload) receive(p *ingest.Pipeline, body io.Reader, most int64) error {
	u.head = buffer.Get(int(min(most, firstPiece)))
	for u.size < most {
		if len(u.head.B) == cap(u.head.B) {
			room := min(most, uploadGrowth*u.size)
			if granted := p.Uploads.TryTake(room - u.held); !granted {
				return u.spool(p.Spool, &io.LimitedReader{R: body, N: most - u.size})
			}
			u.held = room
			u.head.Grow(int(room - u.size))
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

func (u *upload) spool(s *ingest.Spool, rest *io.LimitedReader) (err error) {
	if s == nil {
		return errors.New("other requests use all of this backend's memory for direct writes; try again later")
	}
	before := rest.N
	if u.tail, err = s.Take(rest); err != nil {
		return err
	}
	u.size += before - rest.N
	u.file, err = os.Open(u.tail.Path)
	return err
}

func (u *upload) reader() io.Reader {
	if u.file == nil {
		return bytes.NewReader(u.head.B)
	}
	return io.MultiReader(bytes.NewReader(u.head.B), io.NewSectionReader(u.file, 0, u.size))
}

func (u *upload) release(p *ingest.Pipeline) {
	if u.head != nil {
		u.head.Release()
	}
	p.Uploads.Give(u.held)
	if u.tail != nil {
		if err := errors.Join(u.file.Close(), u.tail.Drop()); err != nil {
			p.Logger.Warn("cannot remove the body of a direct write from the spool", "error", err)
		}
	}
	*u = upload{}
}
