package demo

import (
	"slices"
	"testing"
)

func TestWrap(t *testing.T) {
	for text, want := range map[string][]string{
		"short":              {"short"},
		"two words\nand one": {"two ", "words", "and one"},
		"127.0.0.1:9011":     {"127.0.0.", "1:9011"},
	} {
		if got := wrap(text, 8); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
