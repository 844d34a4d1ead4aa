package behttp

import (
	"cmp"
	"encoding/json/jsontext"
	"io"
	"net/http"
	"strconv"

	"dorisgo/be/ingest"
	"dorisgo/doriserr"
)

// replyBytes is room for the reply to a good load.
const replyBytes = 1 << 10

// AppendAnswer appends the answer to a Stream Load: Doris' keys in Doris' order, four spaces, a newline.
func AppendAnswer(dst []byte, r *ingest.Result) []byte {
	w := object{buf: append(dst, '{')}
	w.number("TxnId", cmp.Or(r.TxnID, -1))
	w.text("Label", r.Label)
	w.text("Comment", r.Comment)
	if r.GroupCommit {
		w.raw("GroupCommit", "true")
	} else {
		w.text("TwoPhaseCommit", strconv.FormatBool(r.TwoPhase))
	}
	w.text("Status", r.Status)
	if r.ExistingStatus != "" {
		w.text("ExistingJobStatus", r.ExistingStatus)
	}
	if r.Duplicate {
		w.raw("Duplicate", "true")
	}
	w.text("Message", r.Message)
	if doriserr.Is(r.Err, doriserr.SchemaChanged) || doriserr.Is(r.Err, doriserr.Blocked) {
		w.raw("Retryable", "true") // Doris' codes for these are those of bad rows and bad requests
	}
	w.number("NumberTotalRows", r.Counts.Total)
	w.number("NumberLoadedRows", r.Counts.Loaded)
	w.number("NumberFilteredRows", r.Counts.Filtered)
	w.number("NumberUnselectedRows", r.Counts.Unselected)
	if r.Counts.Unconverted > 0 {
		w.number("NumberUnconvertedValues", r.Counts.Unconverted)
	}
	w.number("LoadBytes", r.Bytes)
	w.number("LoadTimeMs", r.LoadTime.Milliseconds())
	if !r.GroupCommit {
		w.number("BeginTxnTimeMs", r.BeginTime.Milliseconds())
	}
	w.number("StreamLoadPutTimeMs", r.PlanTime.Milliseconds())
	w.number("ReadDataTimeMs", r.ReadTime.Milliseconds())
	w.number("WriteDataTimeMs", r.WriteTime.Milliseconds())
	w.number("ReceiveDataTimeMs", r.ReadTime.Milliseconds())
	if !r.GroupCommit {
		w.number("CommitAndPublishTimeMs", r.CommitTime.Milliseconds())
	}
	if r.ErrorURL != "" {
		w.text("ErrorURL", r.ErrorURL)
	}
	if r.FirstError != "" {
		w.text("FirstErrorMsg", r.FirstError)
	}
	if len(r.Warnings) > 0 {
		w.texts("Warnings", r.Warnings)
	}
	return w.end()
}

// object writes a JSON object whose keys keep their order.
type object struct {
	buf  []byte
	some bool
}

func (o *object) key(k string) {
	if o.some {
		o.buf = append(o.buf, ',')
	}
	o.some = true
	o.buf = append(o.buf, "\n    \""...)
	o.buf = append(o.buf, k...)
	o.buf = append(o.buf, `": `...)
}

func (o *object) raw(k, v string) {
	o.key(k)
	o.buf = append(o.buf, v...)
}

func (o *object) number(k string, v int64) {
	o.key(k)
	o.buf = strconv.AppendInt(o.buf, v, 10)
}

func (o *object) text(k, v string) {
	o.key(k)
	o.buf = appendJSONText(o.buf, v)
}

func (o *object) texts(k string, list []string) {
	o.raw(k, "[")
	for i, v := range list {
		if i > 0 {
			o.buf = append(o.buf, ',')
		}
		o.buf = appendJSONText(append(o.buf, "\n        "...), v)
	}
	o.buf = append(o.buf, "\n    ]"...)
}

func (o *object) end() []byte { return append(o.buf, "\n}\n"...) }

// appendJSONText appends s as a JSON string that leaves <, > and & alone. Bytes
// that are not UTF-8 become replacement signs: this is text for people.
func appendJSONText(dst []byte, s string) []byte {
	dst, _ = jsontext.AppendQuote(dst, s) // the error only reports such bytes
	return dst
}

// jsonType is shared by all replies.
var jsonType = []string{"application/json"}

func writeJSON(w http.ResponseWriter, status int, body []byte) {
	w.Header()["Content-Type"] = jsonType
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	// A client that is gone needs no answer.
	_, _ = w.Write(body)
}

func writeText(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Content-Length", strconv.Itoa(len(text)))
	w.WriteHeader(status)
	// A client that is gone needs no answer.
	_, _ = io.WriteString(w, text)
}
