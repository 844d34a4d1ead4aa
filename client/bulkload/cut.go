package bulkload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
)

// cutter reads sources from front to end and cuts them into chunks. One
// goroutine uses it.
type cutter struct {
	form *form
	// size is where a chunk ends at the next row end, in bytes.
	size int64
	// utf8 asks for a check of every chunk.
	utf8 bool
	// labelStart begins each label.
	labelStart string
	// emit takes a chunk over; an error ends the cutting.
	emit func(context.Context, *chunk) error
	// warn gets what an audit has found.
	warn func(*Source, []string)

	plan *plan
	// offset and line count the bytes and the lines of the source before the next chunk. before has the last of them, for Reading.After.
	offset, line int64
	before       []byte
	buf          []byte
	start, end   int
	eof          bool
}

// window is how much of a source is looked at in one go, in bytes.
const window = 512 << 10

// cut emits the chunks of one source. An error is the source's, or emit's.
func (c *cutter) cut(ctx context.Context, s *Source, p *plan) error {
	if c.buf == nil {
		c.buf = make([]byte, window)
	}
	r, closer, again, err := s.open(ctx, len(c.buf))
	if err != nil {
		return fmt.Errorf("cannot read %s: %w", s.Name, err)
	}
	defer closer.Close()
	if decode := c.form.reading.Decode; decode != nil {
		r, again = decode(r), false
	}
	if audit := c.form.reading.Audit; audit != nil {
		var end func() []string
		r, end = audited(r, audit)
		defer func() { c.warn(s, end()) }()
	}
	c.plan = p
	c.offset = 0
	c.line = 0
	c.before = nil
	for i := range p.loaded {
		known := &p.loaded[i]
		if err := c.section(ctx, r, s, known.at, nil, again); err != nil {
			return err
		}
		if err := c.section(ctx, r, s, known.at+known.Size, known, again); err != nil {
			return err
		}
		if c.offset != known.at+known.Size {
			return fmt.Errorf("%s %w", s.Name, errChanged)
		}
	}
	return c.section(ctx, r, s, p.end, nil, again)
}

// section emits the chunks up to an offset. An earlier run's chunk is not cut again.
func (c *cutter) section(ctx context.Context, r io.Reader, s *Source, end int64, known *span, again bool) error {
	c.start, c.end, c.eof = 0, 0, false
	r = io.LimitReader(r, end-c.offset)
	var split splitter
	if !c.form.whole && known == nil {
		split = c.form.splitter(c.offset == 0)
	}
	for c.offset < end {
		n, err := c.one(ctx, r, s, split, known, again)
		if err != nil || n == 0 {
			return err
		}
		c.offset += n
	}
	return nil
}

// one emits the next chunk and returns its size, 0 at the section's end.
func (c *cutter) one(ctx context.Context, r io.Reader, s *Source, split splitter, known *span, again bool) (size int64, err error) {
	offset := c.offset
	kept := known != nil && known.Kept
	reading := &c.form.reading
	p := &part{hash: newHash(c.form.meaning), eol: c.form.delimiter}
	convert := reading.Convert
	if reading.After != nil && offset > 0 && !kept {
		convert = reading.After(c.before)
	}
	if !again && !kept {
		if p.spool, err = spoolFile(); err != nil {
			return 0, err
		}
	}
	defer func() {
		if p.spool != nil {
			p.spool.Close()
		}
	}()
	for ended := false; !ended; {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		w := c.buf[c.start:c.end]
		n := len(w)
		if split != nil {
			n, ended = split.next(w, max(1, c.size-p.size), c.eof)
		}
		if err := p.take(w[:n], c.utf8 && !kept); err != nil {
			return 0, err
		}
		if reading.After != nil {
			c.before = append(c.before[max(0, len(c.before)-window):], w[:n]...)
		}
		c.start += n
		if ended {
			// The server would take a byte order mark at a body's start for none of
			// the data, which it is here.
			for c.end-c.start < len(mark) && !c.eof && err == nil {
				err = c.fill(r)
			}
			ended = !bytes.HasPrefix(c.buf[c.start:c.end], mark)
		} else if !c.eof || c.start < c.end {
			err = c.fill(r)
		} else {
			ended = true
		}
		if err != nil {
			return 0, fmt.Errorf("cannot read %s: %w", s.Name, err)
		}
	}
	if p.size == 0 {
		return 0, nil
	}
	ch := &chunk{source: s, form: c.form, offset: offset, size: p.size, headers: c.form.first, sum: p.hash.Sum(nil), spool: p.spool, kept: kept}
	if offset > 0 {
		ch.headers = c.form.rest
	}
	ch.convert = convert
	ch.line = c.line
	c.line = c.line + p.lines
	ch.rows = offset > 0 || p.lines > int64(c.form.heads) || p.lines == int64(c.form.heads) && p.open
	switch {
	case known == nil:
		ch.name = c.plan.stamp(ch, p.head).label(c.labelStart)
	case known.Sum != [sumBytes]byte(ch.sum):
		return 0, fmt.Errorf("%s %w", s.Name, errChanged)
	default:
		ch.name = known.Label
	}
	ch.label = ch.name
	if len(p.text.rest) > 0 {
		ch.bad = fmt.Errorf("not valid UTF-8 at byte %d of %s (--encoding names another encoding, such as windows-1252; --check_utf8=false sends it anyway)", offset+p.text.valid, s.Name)
	}
	p.spool = nil // the chunk's from here on
	return p.size, c.emit(ctx, ch)
}

// part is a chunk that grows.
type part struct {
	hash  hash.Hash
	head  []byte
	size  int64
	spool *os.File
	text  utf8Check
	// lines counts eol; open says that bytes follow the last.
	eol   []byte
	lines int64
	open  bool
}

func (p *part) take(b []byte, check bool) error {
	if len(b) == 0 {
		return nil
	}
	p.hash.Write(b)
	p.head = append(p.head, b[:min(len(b), headBytes-len(p.head))]...)
	p.size += int64(len(b))
	p.lines, p.open = p.lines+int64(bytes.Count(b, p.eol)), !bytes.HasSuffix(b, p.eol)
	if check {
		p.text.write(b)
	}
	if p.spool != nil {
		if _, err := p.spool.Write(b); err != nil {
			return fmt.Errorf("cannot spool a chunk (TMPDIR names another directory for it): %w", err)
		}
	}
	return nil
}

// fill adds to the window, or sets eof.
func (c *cutter) fill(r io.Reader) error {
	if c.start > 0 {
		c.end = copy(c.buf, c.buf[c.start:c.end])
		c.start = 0
	}
	if c.end == len(c.buf) { // less than a splitter's look-ahead
		c.buf = append(c.buf, make([]byte, len(c.buf))...)
	}
	for {
		n, err := r.Read(c.buf[c.end:])
		c.end += n
		switch {
		case errors.Is(err, io.EOF):
			c.eof = true
			return nil
		case err != nil:
			return err
		case n > 0:
			return nil
		}
	}
}

// spoolFile is a temporary file that is gone when it is closed.
func spoolFile() (*os.File, error) {
	f, err := os.CreateTemp("", "dorisgo-load-")
	if err != nil {
		return nil, fmt.Errorf("cannot make a temporary file for a stream's chunk: %w", err)
	}
	if err := os.Remove(f.Name()); err != nil {
		f.Close()
		return nil, fmt.Errorf("cannot make a temporary file for a stream's chunk: %w", err)
	}
	return f, nil
}
