package promql

import (
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"

	"dorisgo/load/prometheus"
)

const (
	maxFormBytes = 1 << 20
	// transferTime is how long a client may take to send its form, and to read the answer.
	transferTime = time.Minute
)

// form reads the parameters of a request. A method returns its fallback for a parameter that is missing or wrong.
type form struct {
	url.Values
	// err is about the first wrong parameter.
	err error
	// patterns is the length of the regular expressions that checkLength has seen.
	patterns int
}

func readForm(w http.ResponseWriter, r *http.Request) form {
	connection := http.NewResponseController(w)
	_ = connection.SetReadDeadline(time.Now().Add(transferTime)) // without a connection no read blocks
	r.Body = http.MaxBytesReader(w, r.Body, maxFormBytes)
	if err := r.ParseForm(); err != nil {
		return form{err: badData(fmt.Sprintf("cannot read the parameters, which may have up to %d bytes: %s", maxFormBytes, err))}
	}
	_ = connection.SetReadDeadline(time.Time{}) // or else the deadline would cancel a long query
	return form{Values: r.Form}
}

func (f *form) refuse(name, cause string) {
	if f.err == nil {
		f.err = badData(fmt.Sprintf("invalid parameter %q: %s", name, cause))
	}
}

func (f *form) require(names ...string) {
	for _, name := range names {
		if f.Get(name) == "" {
			f.refuse(name, "it is missing")
		}
	}
}

// endless has the texts by which some clients ask for all times.
var endless = map[string]int64{"-292273086-05-16T16:47:06Z": prometheus.MinTime, "292277025-08-18T07:12:54.999999999Z": prometheus.MaxTime}

func (f *form) time(name string, fallback time.Time) time.Time {
	text := f.Get(name)
	if text == "" {
		return fallback
	}
	if seconds, err := strconv.ParseFloat(text, 64); err == nil && !math.IsNaN(seconds) {
		const farthest = 1e14 // keeps the engine's sums of milliseconds from overflowing
		return time.UnixMilli(int64(math.Round(1000 * min(max(seconds, -farthest), farthest))))
	}
	if t, err := time.Parse(time.RFC3339Nano, text); err == nil {
		return t
	}
	if ms, ok := endless[text]; ok {
		return time.UnixMilli(ms)
	}
	f.refuse(name, fmt.Sprintf("%.80q is neither a Unix time in seconds nor in the form of RFC 3339", text))
	return fallback
}

func (f *form) duration(name string, fallback time.Duration) time.Duration {
	text := f.Get(name)
	if text == "" {
		return fallback
	}
	if seconds, err := strconv.ParseFloat(text, 64); err == nil && seconds >= 0.001 && seconds < math.MaxInt64/1e9 {
		return time.Duration(math.Round(seconds * 1e9))
	}
	if d, err := model.ParseDuration(text); err == nil && d > 0 {
		return time.Duration(d)
	}
	f.refuse(name, fmt.Sprintf("%.80q is not a positive duration, such as 15 or 1m", text))
	return fallback
}

// limit returns 0 if there is none.
func (f *form) limit() int {
	text := f.Get("limit")
	n, err := strconv.ParseUint(text, 10, 62)
	if err != nil && text != "" {
		f.refuse("limit", fmt.Sprintf("%.80q is not a whole number", text))
	}
	return int(n)
}

// checkLength refuses a text of more than maxTokens, and regular expressions that would take too much memory to compile.
func (f *form) checkLength(name, text string) {
	lexer := parser.Lex(text)
	for range maxTokens {
		var item parser.Item
		lexer.NextItem(&item)
		if item.Typ == parser.EOF || item.Typ == parser.ERROR || f.err != nil {
			return
		}
		if item.Typ == parser.STRING {
			f.patterns += patternLength(item.Val)
		}
		if f.patterns > maxFormBytes {
			f.refuse(name, fmt.Sprintf("its regular expressions have more than %d characters, with every repetition spelled out", maxFormBytes))
		}
	}
	f.refuse(name, fmt.Sprintf("it has more than %d names, values and operators", maxTokens))
}

// selectors returns the matchers of each match[], or one empty list if there is none.
func (f *form) selectors() [][]*labels.Matcher {
	texts := f.Values["match[]"]
	for _, text := range texts {
		f.checkLength("match[]", text)
	}
	if len(texts) == 0 || f.err != nil {
		return [][]*labels.Matcher{nil}
	}
	selectors, err := promQL.ParseMetricSelectors(texts)
	if err != nil {
		f.refuse("match[]", err.Error())
	}
	return selectors
}
