package wal

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
)

// Both copies of a file have the same frames at the same offsets, so the shorter one can be
// completed from the other.

// batchBytes is the length at which FramesAfter adds no further frame.
const batchBytes = 1 << 20

// Position is the end of a frame, or of the header.
type Position struct {
	Offset int64
	// Sum is the checksum that the next frame names.
	Sum uint32
}

// FramesAfter returns the next sound frames of a group's file. There are none if the file ends
// before, or if it is not here. The file may still be written.
func (m *Manager) FramesAfter(label string, after Position) ([]byte, error) {
	path := m.pathOf(label)
	if path == "" {
		return nil, nil
	}
	r, _, err := m.OpenReader(path)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if after.Offset < r.off || after.Offset >= r.size {
		return nil, nil
	}
	r.off, r.before = after.Offset, after.Sum
	var frames []byte
	for len(frames) < batchBytes {
		start, before := len(frames), r.before
		if err := r.nextFrame(); err != nil {
			if len(frames) > 0 || ended(err) {
				break
			}
			return nil, err
		}
		frames = append(append(frames, make([]byte, frameHeader)...), r.rest...)
		sealFrame(frames[start:], r.seed, before)
	}
	return frames, nil
}

// ended reports whether an error of nextFrame says that no sound frame is left.
func ended(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, ErrTorn) }

func (m *Manager) pathOf(label string) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	for path, f := range m.files {
		if f.info.Label == label {
			return path
		}
	}
	return ""
}

// Extend writes the frames that fetch returns behind the last sound one of a closed file, until it
// returns none. fetch is FramesAfter on the other copy. Extend returns how many bytes it added;
// after an error the file may have only some of them.
//
// A crash may leave a bad frame before a sound one. Such a file counts as damaged, and rightly: a
// copy that lacks two frames lacks acknowledged rows.
func (m *Manager) Extend(path string, fetch func(Position) ([]byte, error)) (added int64, err error) {
	r, _, err := m.OpenReader(path)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	for err == nil {
		err = r.nextFrame()
	}
	if !ended(err) {
		return 0, err
	}
	for end, size := (Position{r.off, r.before}), r.size; ; {
		frames, err := fetch(end)
		if err != nil || len(frames) == 0 {
			return added, err
		}
		next, ok := follow(end, frames, r.seed)
		if !ok {
			return added, fmt.Errorf("the frames for offset %d of %s do not continue the file", end.Offset, path)
		}
		if next.Offset > size {
			frames = slices.Concat(frames, make([]byte, blocks(next.Offset)-next.Offset))
			m.charge(path, blocks(next.Offset)-size)
			size = blocks(next.Offset)
		}
		added += next.Offset - end.Offset
		if err := m.writeAt(path, frames, end.Offset); err != nil {
			return added, fmt.Errorf("cannot extend %s: %w", path, err)
		}
		end = next
	}
}

// follow returns where frames end; false unless they are sound and continue the file from p.
func follow(p Position, frames []byte, seed uint32) (Position, bool) {
	for len(frames) >= frameHeader {
		f, ok := parseFrame(frames, seed)
		n := frameHeader + int(f.length)
		if !ok || f.before != p.Sum || n > len(frames) || crc32.Checksum(frames[frameHeader:n], castagnoli) != f.payloadSum {
			break
		}
		p, frames = Position{p.Offset + int64(n), f.sum}, frames[n:]
	}
	return p, len(frames) == 0
}

// charge counts n more bytes of a file, whatever the limit: their rows may be acknowledged.
func (m *Manager) charge(path string, n int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if f := m.files[path]; f != nil {
		f.grow(m.dirOf(path), n)
	}
}

func (m *Manager) writeAt(path string, p []byte, off int64) error {
	f, err := m.fs.OpenReadWrite(path, category)
	if err != nil {
		return err
	}
	if _, err = f.WriteAt(p, off); err == nil {
		err = f.SyncData()
	}
	return errors.Join(err, f.Close())
}
