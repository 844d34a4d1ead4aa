package s3serve

import (
	"encoding/xml"
	"fmt"
	"net/http"
	"strconv"
)

// code is an error of S3. SDKs decide by it whether to try again or to correct their clock.
type code struct {
	name   string
	status int
}

var (
	accessDenied       = code{"AccessDenied", http.StatusForbidden}
	expiredToken       = code{"ExpiredToken", http.StatusBadRequest}
	invalidKey         = code{"InvalidAccessKeyId", http.StatusForbidden}
	invalidRange       = code{"InvalidRange", http.StatusRequestedRangeNotSatisfiable}
	invalidRequest     = code{"InvalidRequest", http.StatusBadRequest}
	malformedHeader    = code{"AuthorizationHeaderMalformed", http.StatusBadRequest}
	malformedQuery     = code{"AuthorizationQueryParametersError", http.StatusBadRequest}
	noSuchKey          = code{"NoSuchKey", http.StatusNotFound}
	notImplemented     = code{"NotImplemented", http.StatusNotImplemented}
	preconditionFailed = code{"PreconditionFailed", http.StatusPreconditionFailed}
	skewed             = code{"RequestTimeTooSkewed", http.StatusForbidden}
	slowDown           = code{"SlowDown", http.StatusServiceUnavailable}
	unavailable        = code{"ServiceUnavailable", http.StatusServiceUnavailable}
	wrongSignature     = code{"SignatureDoesNotMatch", http.StatusForbidden}
)

// refusal is the answer to a request that is not served.
type refusal struct {
	code
	message string
}

func (c code) because(format string, args ...any) *refusal {
	return &refusal{c, fmt.Sprintf(format, args...)}
}

func (f *refusal) write(w http.ResponseWriter) {
	if f.status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "1")
	}
	// The answer to HEAD has no body to say it in.
	w.Header().Set("X-Amz-Error-Code", f.name)
	w.Header().Set("X-Amz-Error-Message", f.message)
	writeXML(w, f.status, struct {
		XMLName       xml.Name `xml:"Error"`
		Code, Message string
	}{Code: f.name, Message: f.message})
}

func writeXML(w http.ResponseWriter, status int, v any) {
	body, err := xml.Marshal(v)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/xml")
	w.Header().Set("Content-Length", strconv.Itoa(len(xml.Header)+len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(append([]byte(xml.Header), body...)) // a client that is gone needs no answer
}
