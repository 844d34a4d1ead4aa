package s3serve

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/internal/signer"
)

const (
	algorithm  = "AWS4-HMAC-SHA256"
	timeLayout = "20060102T150405Z"
	// maxSkew and maxPresigned are S3's limits.
	maxSkew      = 15 * time.Minute
	maxPresigned = 7 * 24 * time.Hour
	// maxSignedHeaders bounds the work for somebody who has proved nothing yet.
	maxSignedHeaders = 64
	// noPayload is the SHA-256 of nothing.
	noPayload = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
)

// signature is a request's signature V4, from its Authorization header or its query.
type signature struct {
	keyID string
	// scope is the day, the region, "s3" and "aws4_request".
	scope []string
	at    time.Time
	// validFor is 0 unless the URL is presigned.
	validFor time.Duration
	// request is the SHA-256 of the canonical request, mac what the client has made of it.
	request [sha256.Size]byte
	mac     []byte
}

// signatureFields are the parts of a signature as they were sent.
type signatureFields struct {
	credential, headers, mac, at, payload string
	// malformed is the code for mistakes in them.
	malformed code
}

func parseSignature(r *http.Request, query url.Values) (*signature, *refusal) {
	name, list, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	switch {
	case name == algorithm:
		return fieldsOfHeader(r, list).parse(r, query)
	case name == "" && query.Get("X-Amz-Algorithm") == algorithm:
		return parsePresigned(r, query)
	case name == "AWS" || query.Has("AWSAccessKeyId") || query.Has("X-Amz-Algorithm") || strings.HasPrefix(name, "AWS4-"):
		return nil, invalidRequest.because("The authorization mechanism is not supported. Please use %s.", algorithm)
	}
	return nil, accessDenied.because("The request is not signed. Load the table from the Iceberg catalog at /iceberg, and use the key that comes with it (vended credentials).")
}

func fieldsOfHeader(r *http.Request, list string) signatureFields {
	f := signatureFields{at: r.Header.Get("X-Amz-Date"), payload: cmp.Or(r.Header.Get("X-Amz-Content-Sha256"), noPayload), malformed: malformedHeader}
	if date, err := http.ParseTime(r.Header.Get("Date")); err == nil && f.at == "" {
		f.at = date.UTC().Format(timeLayout)
	}
	for field := range strings.SplitSeq(list, ",") {
		switch name, value, _ := strings.Cut(strings.TrimSpace(field), "="); name {
		case "Credential":
			f.credential = value
		case "SignedHeaders":
			f.headers = value
		case "Signature":
			f.mac = value
		}
	}
	return f
}

func parsePresigned(r *http.Request, query url.Values) (*signature, *refusal) {
	seconds, err := strconv.ParseInt(query.Get("X-Amz-Expires"), 10, 32)
	validFor := time.Duration(seconds) * time.Second
	if err != nil || validFor <= 0 || validFor > maxPresigned {
		return nil, malformedQuery.because("X-Amz-Expires must be between 1 and %.0f seconds.", maxPresigned.Seconds())
	}
	f := signatureFields{
		credential: query.Get("X-Amz-Credential"), headers: query.Get("X-Amz-SignedHeaders"), mac: query.Get("X-Amz-Signature"),
		at: query.Get("X-Amz-Date"), payload: cmp.Or(query.Get("X-Amz-Content-Sha256"), "UNSIGNED-PAYLOAD"), malformed: malformedQuery,
	}
	s, no := f.parse(r, query)
	if no == nil {
		s.validFor = validFor
	}
	return s, no
}

func (f signatureFields) parse(r *http.Request, query url.Values) (*signature, *refusal) {
	at, err := time.Parse(timeLayout, f.at)
	if err != nil {
		return nil, f.malformed.because("X-Amz-Date must be a time like %s.", timeLayout)
	}
	credential := strings.SplitN(f.credential, "/", 5)
	if len(credential) != 5 || credential[1] != at.Format("20060102") || credential[3] != "s3" || credential[4] != "aws4_request" {
		return nil, f.malformed.because("The credential must be <key id>/<day of X-Amz-Date>/<region>/s3/aws4_request.")
	}
	headers := strings.SplitN(f.headers, ";", maxSignedHeaders+1)
	distinct := slices.Compact(slices.Sorted(slices.Values(strings.SplitN(strings.ToLower(f.headers), ";", maxSignedHeaders+1))))
	if len(headers) > maxSignedHeaders || len(distinct) != len(headers) || !slices.Contains(headers, "host") {
		return nil, f.malformed.because("The signed headers must be at most %d different ones, with host among them.", maxSignedHeaders)
	}
	mac, err := hex.DecodeString(f.mac)
	if err != nil || len(mac) != sha256.Size {
		return nil, f.malformed.because("The signature must have %d hexadecimal digits.", 2*sha256.Size)
	}
	lines := []string{r.Method, strings.ReplaceAll(escape(r.URL.Path), "%2F", "/"), canonicalQuery(query)}
	for _, name := range headers {
		lines = append(lines, name+":"+canonicalHeader(r, name))
	}
	lines = append(lines, "", f.headers, f.payload)
	return &signature{keyID: credential[0], scope: credential[1:], at: at, request: sha256.Sum256([]byte(strings.Join(lines, "\n"))), mac: mac}, nil
}

// escape leaves only the unreserved characters of RFC 3986 as they are.
func escape(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

func canonicalQuery(query url.Values) string {
	var pairs [][2]string
	for name, values := range query {
		for _, value := range values {
			if name != "X-Amz-Signature" {
				pairs = append(pairs, [2]string{escape(name), escape(value)})
			}
		}
	}
	slices.SortFunc(pairs, func(a, b [2]string) int { return slices.Compare(a[:], b[:]) })
	joined := make([]string, len(pairs))
	for i, p := range pairs {
		joined[i] = p[0] + "=" + p[1]
	}
	return strings.Join(joined, "&")
}

func canonicalHeader(r *http.Request, name string) string {
	if name == "host" {
		return r.Host
	}
	var values []string
	for _, v := range r.Header.Values(name) {
		values = append(values, strings.Join(strings.Fields(v), " "))
	}
	return strings.Join(values, ",")
}

// checkTime refuses a signature that is too old to be sent again, or from the future.
func (s *signature) checkTime(now time.Time) *refusal {
	age := now.Sub(s.at)
	switch {
	case age < -maxSkew || s.validFor == 0 && age > maxSkew:
		return skewed.because("The request was signed at %s, and here it is %s. The clocks may differ by %.0f minutes.",
			s.at.Format(time.RFC3339), now.UTC().Format(time.RFC3339), maxSkew.Minutes())
	case s.validFor > 0 && age > s.validFor:
		return accessDenied.because("The presigned URL has expired.")
	}
	return nil
}

// madeWith reports whether the client has signed with this secret.
func (s *signature) madeWith(secret string) bool {
	toSign := strings.Join([]string{algorithm, s.at.Format(timeLayout), strings.Join(s.scope, "/"), hex.EncodeToString(s.request[:])}, "\n")
	mac := []byte("AWS4" + secret)
	for _, part := range append(slices.Clip(s.scope), toSign) {
		mac = signer.Sign(mac, "%s", part)
	}
	return signer.Equal(mac, s.mac)
}
