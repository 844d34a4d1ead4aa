package fehttp

import (
	"bytes"
	"encoding/json"
	"testing"
)

func TestEscapeControls(t *testing.T) {
	var got struct{ SQL string }
	err := json.Unmarshal(escapeControls([]byte("{\n\"sql\": \"a\n\\\"\t\\\\\"\n}")), &got)
	if want := "a\n\"\t\\"; err != nil || got.SQL != want {
		t.Errorf("%q, %v; want %q", got.SQL, err, want)
	}
}

// FuzzEscapeControls: JSON that needs no mending stays as it is.
func FuzzEscapeControls(f *testing.F) {
	f.Add([]byte("{\"a\\\\\":\n[\"\\\"\",\t1]}"))
	f.Fuzz(func(t *testing.T, body []byte) {
		if got := escapeControls(body); json.Valid(body) && !bytes.Equal(got, body) {
			t.Errorf("%q became %q", body, got)
		}
	})
}
