package load

import (
	"bytes"
	"errors"
	"io"

	"dorisgo/doriserr"
	"dorisgo/internal/buffer"
)

// Sizes of an Input's window in bytes.
const (
	windowSize = 256 << 10
	minWindow  = 128
	// DefaultMaxRow is the longest row (CSV record, JSON value) in bytes.
	DefaultMaxRow = 64 << 20
	// maxWindow bounds the longest row whatever is asked for: cells of a Batch
	// have 31 bits.
	maxWindow = 1 << 30
)

var bom = []byte{0xEF, 0xBB, 0xBF}

// Input is a growing window over a body. A decoder looks at Bytes, asks for
// More if a row is not complete, and consumes rows with Advance. It is used by
// one goroutine.
type Input struct {
	r        io.Reader
	buf      []byte
	pooled   *buffer.Buffer
	pos, end int
	eof      bool
	err      error
	maxRow   int
	// lines is how many bytes lineEnd the body has before buf[counted].
	lineEnd byte
	lines   int64
	counted int
}

// NewInput makes an input. The hint is the expected size of the body in bytes,
// or -1; maxRow bounds the window, and so the longest row, 0 for DefaultMaxRow
// (a window of the usual size is there in any case).
// Close returns its memory.
func NewInput(r io.Reader, hint int64, maxRow int) *Input {
	if maxRow <= 0 {
		maxRow = DefaultMaxRow
	}
	in := &Input{r: r, maxRow: min(maxRow, maxWindow), lineEnd: '\n'}
	size := windowSize
	if hint >= 0 && hint < windowSize/2 {
		size = max(minWindow, int(hint)+1)
	}
	in.pooled = buffer.Get(size)
	in.buf = in.pooled.B[:size:size]
	return in
}

// InputOf is a body that is in memory already. Its first line has the number line.
func InputOf(body []byte, line int64) *Input {
	return &Input{buf: body, end: len(body), eof: true, maxRow: maxWindow, lineEnd: '\n', lines: line - 1}
}

// Close gives the window back. Slices of Bytes are invalid from then on.
func (in *Input) Close() {
	if in.pooled != nil {
		in.pooled.Release()
		in.pooled = nil
	}
	in.buf, in.pos, in.end, in.eof = nil, 0, 0, true
}

// Bytes is what was read and not consumed. It is valid until More or Close.
func (in *Input) Bytes() []byte { return in.buf[in.pos:in.end] }

// EOF says that Bytes is all that is left.
func (in *Input) EOF() bool { return in.eof }

// RowLimit names what sets MaxRow, for errors.
const RowLimit = "csv_max_line_bytes, which is at most a sixteenth of mem_limit unless it is set"

// MaxRow is the longest row in bytes.
func (in *Input) MaxRow() int { return in.maxRow }

// Advance consumes n bytes.
func (in *Input) Advance(n int) { in.pos += n }

// EndLinesWith lets Line count another byte than LF. It is called before anything is consumed.
func (in *Input) EndLinesWith(end byte) { in.lineEnd = end }

// Line is the number, from 1, of the line in which b begins. b is cut from Bytes, and keeps
// its capacity.
func (in *Input) Line(b []byte) int64 {
	in.countTo(cap(in.buf) - cap(b))
	return in.lines + 1
}

func (in *Input) countTo(at int) {
	if end := []byte{in.lineEnd}; at >= in.counted {
		in.lines += int64(bytes.Count(in.buf[in.counted:at], end))
	} else {
		in.lines -= int64(bytes.Count(in.buf[at:in.counted], end))
	}
	in.counted = at
}

// More adds at least one byte to the window, or sets EOF. Any error but io.EOF
// of the reader is returned, again and again. A window that would pass the
// longest row is an ExceededLimit error.
func (in *Input) More() error {
	if in.eof {
		return in.err
	}
	if err := in.room(); err != nil {
		in.eof, in.err = true, err
		return err
	}
	for range 100 {
		n, err := in.r.Read(in.buf[in.end:])
		in.end += n
		if err != nil {
			in.eof = true
			if !errors.Is(err, io.EOF) {
				in.err = err
			}
			return in.err
		}
		if n > 0 {
			return nil
		}
	}
	in.eof, in.err = true, io.ErrNoProgress
	return in.err
}

// room makes place for at least one more byte behind the window.
func (in *Input) room() error {
	if in.end < len(in.buf) {
		return nil
	}
	if in.pos > 0 {
		in.countTo(in.pos)
		in.end = copy(in.buf, in.buf[in.pos:in.end])
		in.pos, in.counted = 0, 0
		// A row that fills most of the window makes it grow at once, so that
		// moving it costs no more than reading it did.
		if in.end <= len(in.buf)/2 {
			return nil
		}
	}
	if len(in.buf) >= in.maxRow {
		if in.end < len(in.buf) {
			return nil
		}
		return TooLarge("a row exceeds the limit of %d bytes (%s); check the line delimiter, enclose and format headers", in.maxRow, RowLimit)
	}
	grown := make([]byte, min(in.maxRow, 2*len(in.buf)))
	copy(grown, in.buf[:in.end])
	if in.pooled != nil {
		in.pooled.Release()
		in.pooled = nil
	}
	in.buf = grown
	return nil
}

// SkipBOM drops a UTF-8 byte order mark at the very start of the body. It is
// called before anything else.
func (in *Input) SkipBOM() error {
	for in.end-in.pos < len(bom) && !in.eof {
		if err := in.More(); err != nil {
			return err
		}
	}
	if bytes.HasPrefix(in.Bytes(), bom) {
		in.Advance(len(bom))
	}
	return nil
}

// SizeError is an ExceededLimit error that the size of the input has caused, so that a retry would get it again.
type SizeError struct{ error }

func (e SizeError) Unwrap() error { return e.error }

// TooLarge returns a SizeError.
func TooLarge(format string, args ...any) error {
	return SizeError{doriserr.New(doriserr.ExceededLimit, format, args...)}
}
