package s3serve

import (
	"net/http"
	"net/url"
	"path"
	"testing"
)

// FuzzParseURL: an object has one spelling, which cannot leave its folder.
func FuzzParseURL(f *testing.F) {
	for _, key := range []string{small, large, "7/fe0a-b/m.avro", "07/be1/x", "7/be+1/x", "7/fe/x", "7/be1/../x", "7/be1//x", "7/be1/"} {
		f.Add(bucketURL + key)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if p, ok := ParseURL(text); ok && (p.String() != text || path.Clean(p.Key()) != p.Key() || (&url.URL{Path: p.Key()}).EscapedPath() != p.Key()) {
			t.Errorf("%q is %+v", text, p)
		}
	})
}

func FuzzClaim(f *testing.F) {
	f.Add(reader, uint32(7), uint32(1800000000))
	f.Add("DG.1.2.cm9vdA", uint32(0), uint32(0))
	f.Fuzz(func(t *testing.T, text string, table, until uint32) {
		want := claim{text, int64(table), int64(until)}
		if got, ok := parseClaim(want.id()); !ok || got != want || escape(want.id()) != want.id() {
			t.Errorf("%+v became %+v", want, got)
		}
		if c, ok := parseClaim(text); ok && c.id() != text {
			t.Errorf("%q is %+v", text, c)
		}
	})
}

func FuzzParseRange(f *testing.F) {
	for _, header := range []string{"bytes=0-", "bytes=-1", "bytes=3-9223372036854775807", "bytes=--1", "bytes=+1-2", "bytes=1a1-", "bytes=-"} {
		f.Add(header, uint32(10))
		f.Add(header, uint32(0))
	}
	f.Fuzz(func(t *testing.T, header string, size uint32) {
		if from, to, ok := parseRange(header, int64(size)); ok && (from < 0 || from > to || to > int64(size)) {
			t.Errorf("%q of %d bytes is %d to %d", header, size, from, to)
		}
	})
}

// FuzzSignature: what is signed with another secret is refused with an error of S3.
func FuzzSignature(f *testing.F) {
	r := newRig()
	r.key.Secret = "wrong"
	signed := r.request("GET", small).Header
	f.Add(signed.Get("Authorization"), signed.Get("X-Amz-Date"), small, "x-id=GetObject")
	f.Add("", "", "", "X-Amz-Algorithm="+algorithm+"&X-Amz-Expires=1&X-Amz-Date=20250101T000000Z&X-Amz-SignedHeaders=host&X-Amz-Credential=a/20250101/r/s3/aws4_request&X-Amz-Signature="+noPayload)
	f.Fuzz(func(t *testing.T, authorization, date, key, query string) {
		req := &http.Request{Method: "GET", URL: &url.URL{Path: "/dorisgo/" + key, RawQuery: query}, Header: http.Header{"Authorization": {authorization}, "X-Amz-Date": {date}}}
		if w, code := r.answer(req); code == "" || w.Code != 400 && w.Code != 403 {
			t.Errorf("%d %s", w.Code, w.Body)
		}
	})
}
