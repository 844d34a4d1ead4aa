package promql

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestCompression(t *testing.T) {
	for _, c := range []struct {
		accepted string
		length   int
		zipped   bool
	}{
		{"gzip", 100_000, true}, {"br, GZIP; q=0.5", 2000, true}, {"gzip", 10, false},
		{"", 2000, false}, {"identity", 2000, false}, {"gzip;q=0", 2000, false},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil)
		r.Header.Set("Accept-Encoding", c.accepted)
		text := strings.Repeat("a", c.length)
		sendData(w, r, text, nil, nil)
		var body io.Reader = w.Body
		zipped := w.Result().Header.Get("Content-Encoding") == "gzip"
		if zipped {
			var err error
			if body, err = gzip.NewReader(body); err != nil {
				t.Fatal(err)
			}
		}
		got, err := io.ReadAll(body)
		if err != nil || zipped != c.zipped || string(got) != `{"status":"success","data":"`+text+`"}` {
			t.Errorf("%+v: zipped = %t, %v, %.50s", c, zipped, err, got)
		}
	}
}
