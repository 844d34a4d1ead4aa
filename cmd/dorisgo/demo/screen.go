package demo

import (
	"fmt"
	"io"
	"strings"
	"sync"
)

const prompt = "demo> "

// screen prints messages and the line of figures. It is safe for concurrent use.
//
// On a terminal the figures stay in the line above the prompt, and messages are inserted above them. The
// terminal stays in line mode and keeps what the user is typing, so a demo that is killed leaves it usable.
type screen struct {
	out io.Writer
	// width is nil without a terminal.
	width func() int

	mu      sync.Mutex
	figures string
	// prompting says that the cursor is in the prompt's line.
	prompting bool
}

// The terminal's control sequences.
const (
	saveCursor, restoreCursor = "\x1b7", "\x1b8"
	up, down                  = "\x1b[A", "\x1b[B"
	// scroll moves down within the column, and scrolls at the bottom.
	scroll                = "\x1bD"
	insertLine, clearLine = "\x1b[L", "\x1b[K"
)

func (s *screen) say(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	text := fmt.Sprintf(format, args...)
	if !s.prompting {
		fmt.Fprintln(s.out, text)
		return
	}
	for _, line := range wrap(text, s.width()-1) {
		fmt.Fprint(s.out, scroll, up, saveCursor, up, "\r", insertLine, line, restoreCursor, down)
	}
}

func wrap(text string, width int) (lines []string) {
	for line := range strings.SplitSeq(text, "\n") {
		for len(line) > width {
			end := strings.LastIndexByte(line[:width], ' ') + 1
			if end == 0 {
				end = width
			}
			lines = append(lines, line[:end])
			line = line[end:]
		}
		lines = append(lines, line)
	}
	return lines
}

func (s *screen) showFigures(line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.width == nil {
		fmt.Fprintln(s.out, line)
		return
	}
	s.figures = line[:min(len(line), s.width()-1)]
	if s.prompting {
		fmt.Fprint(s.out, saveCursor, up, "\r", s.figures, clearLine, restoreCursor)
	}
}

// showPrompt is called before each wait for a command.
func (s *screen) showPrompt() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.width != nil {
		fmt.Fprint(s.out, s.figures, "\n", prompt)
		s.prompting = true
	}
}

// leavePrompt is called when the user has entered a line, or the demo ends.
func (s *screen) leavePrompt(entered bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.prompting && !entered {
		fmt.Fprintln(s.out)
	}
	s.prompting = false
}
