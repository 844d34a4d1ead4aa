package bulkload

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"dorisgo/client/streamload"
)

var (
	errRewritten = errors.New("it has changed since it was loaded, and not only by new lines at its end, or it was loaded with other headers")
	errTorn      = errors.New("its last line was loaded before it was complete")
	errAlike     = errors.New("it begins with rows that were loaded under another name or from another folder. If it is that file, load it by the same path")
	errForgotten = errors.New("the table has forgotten its oldest loads, and this file may be among them")
)

// span is a chunk that an earlier run has loaded.
type span struct {
	stamp
	streamload.LoadedChunk
	// at is its offset now.
	at int64
}

func sizeOf(spans []span) (n int64) {
	for i := range spans {
		n += spans[i].Size
	}
	return n
}

// begins reports whether the next bytes may be the span's.
func (s *span) begins(in *bufio.Reader) bool {
	head, err := in.Peek(int(min(s.Size, headBytes)))
	return err == nil && checksum(head) == s.Head
}

// locate finds all of some chunks in a source. If the file has a part that failed, fixing it may have moved them.
func (f *form) locate(ctx context.Context, s *Source, chunks []span) (found []span, _ error) {
	end, gapless := int64(0), true
	for i := range chunks {
		gapless = gapless && chunks[i].Offset == end
		end = chunks[i].Offset + chunks[i].Size
	}
	for _, reach := range []int64{0, 2*end + window} {
		verdict := errRewritten // unless the source is long enough to tell
		err := s.scan(ctx, f.reading.Decode, func(in *bufio.Reader) (err error) {
			found, err = f.find(ctx, in, slices.Clone(chunks), reach)
			if err == nil || errors.Is(err, errRewritten) || errors.Is(err, errTorn) {
				verdict, err = err, nil
			}
			return err
		})
		switch {
		case err != nil:
			return nil, err
		case verdict == nil:
			return found, nil
		case gapless, errors.Is(verdict, errTorn):
			return nil, verdict
		}
	}
	return nil, errRewritten
}

// nextChunks is how many chunks are looked for at each line. Those of a fixed file are only roughly in order.
const nextChunks = 16

// find reads up to the last of some chunks. They are at their offsets or, unless reach is 0, at any line before that offset.
func (f *form) find(ctx context.Context, in *bufio.Reader, left []span, reach int64) (found []span, _ error) {
	for at := int64(0); len(left) > 0; {
		next := left[:min(len(left), nextChunks)]
		if reach == 0 {
			if _, err := in.Discard(int(max(0, left[0].Offset-at))); err != nil {
				return nil, err
			}
			at, next = max(at, left[0].Offset), left[:1]
		}
		i := slices.IndexFunc(next, func(c span) bool { return c.begins(in) })
		if i < 0 {
			if at >= reach {
				return nil, errRewritten
			}
			line, err := f.readLine(in)
			if err = cmp.Or(err, ctx.Err()); err != nil {
				return nil, err
			}
			at += int64(len(line))
			continue
		}
		c := left[i]
		copy(left[1:], left[:i])
		if err := cmp.Or(f.verify(in, &c.stamp), ctx.Err()); err != nil {
			return nil, err
		}
		c.at, left = at, left[1:]
		found, at = append(found, c), at+c.Size
	}
	return found, nil
}

// readLine returns a long line in pieces.
func (f *form) readLine(in *bufio.Reader) ([]byte, error) {
	line, err := in.ReadSlice(f.delimiter[len(f.delimiter)-1])
	if errors.Is(err, bufio.ErrBufferFull) {
		return line, nil
	}
	return line, err
}

// verify reads a chunk's bytes. A line has to end with them, or just after.
func (f *form) verify(in *bufio.Reader, s *stamp) error {
	hash, n := newHash(f.meaning), min(int(s.Size), len(f.delimiter))
	if _, err := io.CopyN(hash, in, s.Size-int64(n)); err != nil {
		return err
	}
	end, err := in.Peek(n)
	if hash.Write(end); err != nil || [sumBytes]byte(hash.Sum(nil)) != s.Sum {
		return cmp.Or(err, errRewritten)
	}
	ended := bytes.Equal(end, f.delimiter)
	if _, err := in.Discard(n); err != nil || ended {
		return err
	}
	if next, _ := in.Peek(len(f.delimiter) + 1); len(next) > 0 && !bytes.HasPrefix(next, f.delimiter) && string(next) != "\r\n" {
		return errTorn
	}
	return nil
}
