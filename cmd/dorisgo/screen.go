package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"sync"
	"unicode"
	"unicode/utf8"

	"golang.org/x/term"
)

func onTerminal(f any) bool {
	_, guarded := f.(*guardedTerminal)
	file, ok := f.(*os.File)
	return guarded || ok && term.IsTerminal(int(file.Fd()))
}

// guardedTerminal shows control characters as escapes. Values, names and errors are other people's text, which a
// terminal would otherwise obey. It is safe for concurrent use.
type guardedTerminal struct {
	raw io.Writer

	mu sync.Mutex
	// held is the start of a character that the last write has cut.
	held []byte
}

// guard returns where a command prints to f.
func guard(f *os.File) io.Writer {
	if !onTerminal(f) {
		return f
	}
	return &guardedTerminal{raw: f}
}

// unguarded is for the command's own control sequences.
func unguarded(w io.Writer) io.Writer {
	if t, ok := w.(*guardedTerminal); ok {
		return t.raw
	}
	return w
}

// Write implements io.Writer.
func (t *guardedTerminal) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	var out bytes.Buffer
	for t.held = append(t.held, p...); utf8.FullRune(t.held); {
		r, size := utf8.DecodeRune(t.held)
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			fmt.Fprintf(&out, `\x%02x`, r)
		} else {
			out.WriteRune(r)
		}
		t.held = t.held[size:]
	}
	_, err := t.raw.Write(out.Bytes())
	return len(p), err
}
