package duck

import (
	"bufio"
	"slices"
	"strings"
	"testing"
)

// oneChunk is a footer with a split chunk of 10 bytes at offset 4, and a path to skip.
const oneChunk = "\x49\x1c\x19\x1c\x3c" + "\x15\x0e\x19\x15\x12\x19\x18\x01a\x46\x14\x26\x08" + "\x00\x00\x00\x00"

func FuzzFooterChunks(f *testing.F) {
	f.Add(oneChunk)
	f.Fuzz(func(t *testing.T, footer string) {
		var got []columnChunk
		r := compactReader{r: bufio.NewReader(strings.NewReader(footer))}
		r.chunks(func(c columnChunk) { got = append(got, c) })
		if len(got) > len(footer) || footer == oneChunk && !slices.Equal(got, []columnChunk{{Span{4, 14}, 0, true}}) {
			t.Errorf("the chunks are %v", got)
		}
	})
}
