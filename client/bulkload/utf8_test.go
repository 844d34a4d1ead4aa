package bulkload

import (
	"slices"
	"testing"
)

func TestUTF8InPieces(t *testing.T) {
	const good = "aé€\ufffd😀"
	for _, bad := range []string{"", "\xff", "\x80\x80\x80\x80\x80", "\xe2\x82", "\xe2\x82z" + good, "\xed\xa0\x80" + good} {
		text := []byte(good + bad)
		for size := 1; size <= len(text); size++ {
			var u utf8Check
			for piece := range slices.Chunk(text, size) {
				u.write(piece)
			}
			if u.valid != int64(len(good)) || (len(u.rest) > 0) != (bad != "") {
				t.Errorf("%q in pieces of %d: %d valid bytes, then %q", text, size, u.valid, u.rest)
			}
		}
	}
}
