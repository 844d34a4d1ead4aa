package s3serve

import (
	"encoding/xml"
	"net/http"
	"net/url"
	"strings"
)

// serveBucket answers what clients ask about the bucket on their way to an object.
func serveBucket(w http.ResponseWriter, r *http.Request, query url.Values, table int64) *refusal {
	if r.Method == http.MethodHead {
		w.Header().Set("X-Amz-Bucket-Region", region)
		return nil
	}
	if query.Has("location") {
		// An empty one means us-east-1.
		writeXML(w, http.StatusOK, struct {
			XMLName xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ LocationConstraint"`
		}{})
		return nil
	}
	// File systems that miss an object ask whether it is a directory, and report that it is
	// missing only if it is not. Any other list would be wrong if it were empty.
	prefix := query.Get("prefix")
	key, directory := strings.CutSuffix(prefix, "/")
	if _, ok := parseKey(key); !ok || !directory {
		return accessDenied.because("Objects cannot be listed: only a snapshot says which files make up a table. Read it through the Iceberg catalog at /iceberg.")
	}
	if no := checkTable(key, table); no != nil {
		return no
	}
	writeXML(w, http.StatusOK, struct {
		XMLName      xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ ListBucketResult"`
		Name, Prefix string
		KeyCount     int
		IsTruncated  bool
	}{Name: Bucket, Prefix: prefix})
	return nil
}
