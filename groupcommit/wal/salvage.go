package wal

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
)

// Span is a frame, or damaged bytes between sound frames.
type Span struct {
	Start, End int64
	Sound      bool
	// Loads are those in it, without their rows; of a damaged part as far as they
	// can be made out.
	Loads []Record
}

// Survey says what of a damaged file is sound. Its error is that of the header, of
// the file system, or of visit, which gets the payload of each sound frame.
func Survey(fs vfs.FS, path string, visit func(payload []byte) error) (Header, []Span, error) {
	r, h, err := OpenReader(fs, path)
	if err != nil {
		return h, nil, err
	}
	defer r.Close()
	var spans []Span
	for r.off < r.size {
		f, err := r.soundFrameAt(r.off)
		if err != nil {
			return h, nil, err
		}
		s := Span{Start: r.off}
		if f != nil {
			s.End = r.off + frameHeader + int64(f.length)
			s.Loads, s.Sound = loadsOf(r.buf[:f.length])
		}
		if s.Sound {
			err = visit(r.buf[:f.length])
		} else if f == nil {
			if s.End, err = r.nextSound(r.off + 1); err == nil && s.End < 0 {
				s.End, err = r.lastByte()
			}
			if err == nil && s.End > r.off+frameHeader {
				damaged := make([]byte, s.End-r.off-frameHeader)
				err = r.readAt(damaged, r.off+frameHeader)
				s.Loads, _ = loadsOf(damaged)
			}
		}
		if err != nil {
			return h, nil, err
		}
		if s.End == s.Start {
			break // padding
		}
		spans = append(spans, s)
		r.off = s.End
	}
	return h, spans, nil
}

// loadsOf are a payload's loads without their rows; whole is false if something
// is left that is none.
func loadsOf(payload []byte) (loads []Record, whole bool) {
	for len(payload) > 0 {
		rec, rest, ok := parseRecord(payload)
		if !ok {
			return loads, false
		}
		rec.Encoded = nil
		loads, payload = append(loads, rec), rest
	}
	return loads, true
}

// Salvage writes the sound frames of a damaged file that was quarantined into a new
// one beside it. The backend takes that back (Restore), and commits its rows
// together with the news of what is lost. The damaged file is kept for a time.
func Salvage(fs vfs.FS, path string) (to string, err error) {
	tmp := fs.PathDir(path)
	if fs.PathBase(tmp) != tmpDir {
		return "", fmt.Errorf("%s does not lie in %s of a WAL directory", path, tmpDir)
	}
	h, spans, err := Survey(fs, path, func([]byte) error { return nil })
	if err != nil {
		return "", err
	}
	saved, lost, rows := 0, 0, 0
	for _, s := range spans {
		if s.Sound {
			saved++
			continue
		}
		lost += len(s.Loads)
		for _, l := range s.Loads {
			rows += l.Rows
		}
	}
	if saved == 0 {
		return "", fmt.Errorf("%s has no sound frame", path)
	}
	if saved < len(spans) {
		h.Facts = append(h.Facts, Fact{lostFact, fmt.Sprintf("%d loads of %d rows, as far as the damaged part of the WAL can be read", lost, rows)})
	}
	var salt [8]byte
	rand.Read(salt[:])
	h.Salt, h.TxnID, h.OwnerEpoch = binary.LittleEndian.Uint64(salt[:]), 0, 0
	name := func(reason Reason) string {
		return fs.PathJoin(tmp, fmt.Sprintf("%d_%d_%s.%d.%s", h.DBID, h.TableID, h.FileName(), time.Now().Unix(), reason))
	}
	to = name(Salvaged)
	if err := copySound(fs, path, to+".new", &h); err != nil {
		return "", errors.Join(fmt.Errorf("cannot write %s: %w", to, err), fs.Remove(to+".new"))
	}
	if err := fsutil.Rename(fs, to+".new", to); err != nil {
		return "", err
	}
	// What was sound in it is as good as replayed.
	return to, errors.Join(fs.Rename(path, name(Torn)), fsutil.SyncDir(fs, tmp))
}

func copySound(fs vfs.FS, from, to string, h *Header) error {
	f, err := fs.Create(to, category)
	if err != nil {
		return err
	}
	head, seed := appendHeader(nil, h)
	_, err = f.Write(head)
	size, before := int64(len(head)), seed
	if err == nil {
		_, _, err = Survey(fs, from, func(payload []byte) error {
			frame := append(make([]byte, frameHeader), payload...)
			before = sealFrame(frame, seed, before)
			size += int64(len(frame))
			_, err := f.Write(frame)
			return err
		})
	}
	if err == nil {
		_, err = f.Write(make([]byte, blocks(size)-size))
	}
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// lostFact names the fact that says what a file has lost.
const lostFact = "lost"

// Lost says which acknowledged rows the file was salvaged without, empty if none.
func (h *Header) Lost() string { return h.fact(lostFact) }
