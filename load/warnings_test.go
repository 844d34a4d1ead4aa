package load

import (
	"slices"
	"testing"
)

func TestWarningsNameMessages(t *testing.T) {
	r := &Rows{m: &Mapping{}, o: RowOptions{Locate: func(line int64) (string, int64) { return "t[0]", 100 + line }}}
	in := InputOf([]byte("a\nb\n"), 7)
	if err := r.Begin(in); err != nil {
		t.Fatal(err)
	}
	r.Warn(in.Bytes()[2:], "is odd.")
	r.WarnOfFirst("is even.")
	if got := r.Warnings(); !slices.Equal(got, []string{"The message at offset 108 of t[0] is odd.", "The message at offset 107 of t[0] is even."}) {
		t.Errorf("got %q", got)
	}
}
