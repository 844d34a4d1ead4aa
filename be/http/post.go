package behttp

import (
	"errors"
	"mime"
	"net/http"
	"strings"

	"dorisgo/be/ingest"
	"dorisgo/doriserr"
	"dorisgo/load"
)

var errMediaType = invalid("a POST needs the header Content-Type: application/json, or the header format")

// completePost adds the headers of a Stream Load that a POST implies. It refuses web pages, since any site could
// have its visitors' browsers post to 127.0.0.1. A form of an old browser has no Origin, but cannot claim to be JSON.
func completePost(h http.Header) error {
	if h.Get("Origin") != "" {
		return doriserr.New(doriserr.NoPrivilege, "browsers may not write to this path: leave out the header Origin")
	}
	if h.Get("Two_phase_commit") != "" {
		return invalid("a POST cannot have two phases: send a PUT")
	}
	if key := h.Values("Idempotency-Key"); key != nil && h.Values("Group_commit_token") == nil {
		h["Group_commit_token"] = key
	}
	if h.Get("Format") == "" {
		if mediaType, _, _ := mime.ParseMediaType(h.Get("Content-Type")); !strings.Contains(mediaType, "json") {
			return errMediaType
		}
		h.Set("Format", "json")
	}
	if strings.EqualFold(h.Get("Format"), "json") && h.Get("Strip_outer_array") == "" && h.Get("Read_json_by_line") == "" {
		h.Set("Strip_outer_array", "auto")
	}
	return nil
}

// statusOfPost is 503, which makes senders retry, unless the same request would fail again.
func statusOfPost(w http.ResponseWriter, err error) int {
	if _, ok := errors.AsType[load.SizeError](err); ok {
		return http.StatusRequestEntityTooLarge
	}
	if coded, ok := errors.AsType[*ingest.CodedError](err); errors.Is(err, errMediaType) || ok && coded.Code == "DATA_FILE_TYPE_ERROR" {
		return http.StatusUnsupportedMediaType
	}
	switch doriserr.KindOf(err) {
	case doriserr.AccessDenied:
		return challenge(w, err)
	case doriserr.NoPrivilege, doriserr.NoDatabasePrivilege:
		return http.StatusForbidden
	case doriserr.UnknownDatabase, doriserr.UnknownTable:
		return http.StatusNotFound
	case doriserr.LabelExists, doriserr.DuplicateEntry, doriserr.TokenUsed:
		return http.StatusConflict
	case doriserr.Parse, doriserr.Analysis, doriserr.UnknownColumn, doriserr.ColumnCount, doriserr.DataQuality, doriserr.OutOfRange,
		doriserr.NullViolation, doriserr.Unsupported, doriserr.BadProperty, doriserr.LabelFormat, doriserr.WrongObject:
		return http.StatusBadRequest
	}
	w.Header().Set("Retry-After", "1")
	return http.StatusServiceUnavailable
}
