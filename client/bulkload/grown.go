package bulkload

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dorisgo/client/streamload"
)

// When a file grows, its last chunk gets another label, though it begins with rows that are loaded. A label has no
// length, so the beginning of a new chunk is hashed line by line, and compared with the labels of the same offset.

// Lister is an Adviser that lists the finished loads whose labels have a prefix, oldest first, as *streamload.Client does.
type Lister interface {
	Adviser
	Finished(ctx context.Context, prefix string) ([]streamload.Finished, error)
}

// earlierChunk is what the label and the counts of a finished load tell of its chunk.
type earlierChunk struct {
	sum  [16]byte
	rows int64
}

// labelEnd takes apart what follows the prefix: the hash, the offset and the number among equal chunks.
var labelEnd = regexp.MustCompile(`^_([0-9a-f]{32})_(\d+)(_\d+)?`)

// earlierChunks are those that were loaded before this run, by their offsets.
func (r *run) earlierChunks(ctx context.Context, lister Lister) (map[int64][]earlierChunk, error) {
	r.listing.Lock()
	defer r.listing.Unlock()
	if r.earlier != nil {
		return r.earlier, nil
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	loads, err := lister.Finished(ctx, r.o.Prefix)
	if _, refused := errors.AsType[*streamload.Refusal](err); err != nil && !refused { // as by an older release
		return nil, err
	}
	r.earlier = map[int64][]earlierChunk{}
	for _, l := range loads {
		if m := labelEnd.FindStringSubmatch(strings.TrimPrefix(l.Label, r.o.Prefix)); m != nil && l.Rows > 0 {
			sum, _ := hex.DecodeString(m[1])
			offset, _ := strconv.ParseInt(m[2], 10, 64)
			r.earlier[offset] = append(r.earlier[offset], earlierChunk{[16]byte(sum), l.Rows})
		}
	}
	return r.earlier, nil
}

// skipLoaded takes from the start of a chunk what earlier runs have loaded, or warns if it cannot.
func (r *run) skipLoaded(ctx context.Context, c *chunk) error {
	lister, ok := r.o.Server.(Lister)
	for ok && !c.compared && (!c.form.whole || c.convert != nil) {
		earlier, err := r.earlierChunks(ctx, lister)
		if err != nil {
			return err
		}
		head, err := c.findHead(earlier[c.offset])
		if err != nil || head == nil {
			c.compared = true
			return nil //nolint:nilerr // sending the chunk meets the same error, and reports it
		}
		twin := labelEnd.FindStringSubmatch(strings.TrimPrefix(c.name, r.o.Prefix))[3]
		name := labelOf(r.o.Prefix, head.sum[:], c.offset) + twin
		asking, cancel := context.WithTimeout(ctx, askTime)
		a, err := lister.Advise(asking, name)
		cancel()
		_, refused := errors.AsType[*streamload.Refusal](err)
		switch {
		case err != nil && !refused:
			return err
		case err == nil && a.State == "" && a.Where == "": // its rows are gone
			c.compared = true
		case err != nil || a.State != "FINISHED" || c.form.whole:
			c.compared = true
			r.warn(c, "doubled", "the file has grown since an earlier run loaded its lines up to %d. They cannot be left out, and are loaded a second time", c.line+head.lines)
		case head.size == c.size: // only a line end is new
			c.name = name
			c.label = name
			c.compared = true
		default:
			if err := r.skipHead(c, head, name); err != nil {
				return err
			}
			c.name = labelOf(r.o.Prefix, c.sum, c.offset) + twin
			c.label = c.name
		}
	}
	return nil
}

// skipHead leaves the rest of a chunk. Its hash includes the head's label, since other files may grow by the same bytes.
func (r *run) skipHead(c *chunk, h *head, label string) error {
	rest := *c
	rest.offset = c.offset + h.size
	rest.spooledAt = c.spooledAt + h.size
	rest.size = c.size - h.size
	rest.line = c.line + h.lines
	rest.table = label
	sum := newHash(label)
	if err := rest.read(func(from io.Reader) error { _, err := io.Copy(sum, from); return err }); err != nil {
		return err
	}
	rest.sum = sum.Sum(nil)
	if rest.offset > 0 {
		rest.headers = c.form.rest
	}
	*c = rest
	r.warn(c, "grown", "the file has grown since an earlier run loaded its lines up to %d. They are left out: give another --label to load them again", c.line)
	if h.torn {
		r.warn(c, "torn", "an earlier run loaded line %d before it was complete, so the table may also have a part of it as a row", c.line+1)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.AlreadyLoadedBytes += h.size
	if r.o.Done != nil {
		r.o.Done(h.size, 0)
	}
	return nil
}

// warn keeps, of the warnings of one kind about a file, that about the latest place.
func (r *run) warn(c *chunk, kind, format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.Warnings = r.report.remark(r.report.Warnings, kind, c.source, -c.offset, fmt.Sprintf(format, args...))
}

// head is the beginning of a chunk that was a chunk of its own before.
type head struct {
	sum [16]byte
	// size and lines count its whole lines. torn says that it goes on into the middle of the next.
	size, lines int64
	torn        bool
}

// tornChunks is for how many of the newest chunks an end within a line is looked for, which takes a hash for each byte.
const tornChunks = 64

// findHead returns the longest of the earlier chunks that c begins with. It returns nil if c is one of them.
func (c *chunk) findHead(earlier []earlierChunk) (found *head, _ error) {
	if len(earlier) == 0 || slices.ContainsFunc(earlier, func(e earlierChunk) bool { return e.sum == [16]byte(c.sum) }) {
		return nil, nil
	}
	heads := int64(0)
	sums := map[[16]byte]bool{}
	lastLines := map[int64]bool{}
	if c.offset == 0 {
		heads = int64(c.form.heads)
	}
	for i, e := range earlier {
		sums[e.sum] = true
		if i >= len(earlier)-tornChunks {
			lastLines[heads+e.rows] = true
		}
	}
	fewest := slices.MinFunc(earlier, func(a, b earlierChunk) int { return cmp.Compare(a.rows, b.rows) }).rows
	hash := newHash(c.table)
	sum := make([]byte, 0, len(c.sum))
	eol := c.form.delimiter
	matches := func(b []byte) bool {
		hash.Write(b)
		sum = hash.Sum(sum[:0])
		return sums[[16]byte(sum)]
	}
	err := c.read(func(from io.Reader) error {
		in := bufio.NewReader(from)
		for read, start, lines := int64(0), int64(0), int64(0); ; {
			piece, err := in.ReadSlice(eol[len(eol)-1])
			if len(piece) == 0 {
				return err
			}
			read += int64(len(piece))
			text, ended := bytes.CutSuffix(piece, eol)
			text = bytes.TrimSuffix(text, []byte("\r"))
			end := piece[len(text):]
			for ; lastLines[lines+1] && read-start <= int64(in.Size()) && len(text) > 1; text = text[1:] {
				if matches(text[:1]) {
					found = &head{[16]byte(sum), start, lines, true}
				}
			}
			for _, part := range [...][]byte{text, end} { // the file may have lacked its last line end
				if !ended || lines+1 < fewest {
					hash.Write(part)
				} else if matches(part) {
					found = &head{[16]byte(sum), read, lines + 1, false}
				}
			}
			if ended {
				start, lines = read, lines+1
			}
		}
	})
	if !errors.Is(err, io.EOF) {
		return nil, err
	}
	return found, nil
}
