package bulkload

import (
	"context"
	"errors"
	"io"
)

// Reading is how one source is read.
type Reading struct {
	// Headers are Stream Load's, in place of those of the Options.
	Headers map[string]string
	// Decode, if set, gives the bytes that are cut: for encodings in which a line end is no
	// byte of its own.
	Decode func(io.Reader) io.Reader
	// Convert, if set, writes what is sent for a chunk, line for line. first says that the
	// chunk is the source's first. Several goroutines call it.
	Convert func(w io.Writer, r io.Reader, first bool) error
	// After, if set, gives the Convert for a chunk that follows some bytes. It is for lines that depend on those before.
	After func(before []byte) func(w io.Writer, r io.Reader, first bool) error
	// Log says that the file may be rotated: renamed, and begun again under its old name.
	Log bool
	// Audit, if set, reads the bytes while they are cut, in a goroutine of its own, and returns
	// more warnings.
	Audit func(io.Reader) []string
	// Encoded says that the bytes are UTF-8 only after Convert, and Whole that they cannot be
	// cut before it.
	Encoded, Whole bool
	// Constants are what the Headers add to each row from outside the bytes. They are part of the labels.
	Constants string
	// Found and Warnings are for the report.
	Found    string
	Warnings []string
}

// StopError is an error of Options.Prepare that every source would meet.
type StopError struct {
	Err error
	// Passing says that a later run may not meet it.
	Passing bool
}

// Error implements error.
func (e *StopError) Error() string { return e.Err.Error() }

// Unwrap is the cause.
func (e *StopError) Unwrap() error { return e.Err }

// form is that of the chunks of a source that is read in a given way.
func (o *Options) form(reading *Reading) (*form, error) {
	f, err := newForm(reading.Headers)
	if err != nil {
		return nil, err
	}
	f.reading, f.whole = *reading, f.whole || reading.Whole
	f.meaning = reading.Constants
	for _, name := range []string{"columns", "where", "merge_type", "delete"} {
		if text := o.Headers[name]; text != "" {
			f.meaning += "\x00" + name + ":" + text
		}
	}
	if o.Compress {
		if f.first["compress_type"] != "" {
			return nil, errors.New("the files are compressed already (header compress_type): --compress would do it twice")
		}
		f.first["compress_type"], f.rest["compress_type"] = "lz4", "lz4"
	}
	return f, nil
}

// prepare finds the form of a source.
func (r *run) prepare(ctx context.Context, s *Source) (*form, error) {
	if r.o.Prepare == nil {
		return r.o.form(&Reading{Headers: r.o.Headers})
	}
	reading, err := r.o.Prepare(ctx, s)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if reading.Found != "" {
		r.report.Found = r.report.remark(r.report.Found, reading.Found, s, -1, reading.Found)
	}
	r.report.warn(s, reading.Warnings)
	return r.o.form(reading)
}

// audited shows what is read from r to audit as well. end waits for its warnings.
func audited(r io.Reader, audit func(io.Reader) []string) (_ io.Reader, end func() []string) {
	from, to := io.Pipe()
	warnings := make(chan []string)
	go func() {
		found := audit(from)
		_, _ = io.Copy(io.Discard, from) // a pipe has no error but its end
		warnings <- found
	}()
	return io.TeeReader(r, to), func() []string {
		to.Close()
		return <-warnings
	}
}
