package bulkload

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"dorisgo/client/streamload"
	"dorisgo/load"
)

// The statuses of a report.
const (
	Success = "Success"
	// Partial: some chunks are loaded, others are not.
	Partial = "Partial"
	// Failed: no chunk is loaded.
	Failed = "Failed"
)

// NoColumn begins a Reading's warning of fields that are left out, which makes the server's needless.
const NoColumn = "the table has no "

// result is what became of a chunk.
type result uint8

const (
	loaded result = iota
	already
	failed
	unknown
	// untried: the run was over before the chunk's turn.
	untried
)

// outcome is a chunk's end.
type outcome struct {
	chunk  *chunk
	result result
	reply  *streamload.Reply
	reason string
	// passing says that the same request may fare better later.
	passing bool
}

func (o *outcome) rows() int64 {
	if o.result != loaded {
		return 0
	}
	return o.reply.LoadedRows
}

// Report is the outcome of a run. Rows are those that the server counted; it
// tells none for chunks that earlier runs loaded.
type Report struct {
	// Status is Success, Partial or Failed.
	Status      string
	Interrupted bool `json:",omitempty"`
	// TotalRows are the rows of the chunks that this run sent, failed ones as far
	// as the server counted them.
	TotalRows, FailLoadRows, LoadedRows, FilteredRows, UnselectedRows int64
	// UnconvertedValues are those of the loaded rows that became NULL.
	UnconvertedValues int64 `json:",omitempty"`
	// LoadBytes are the bytes that this run loaded, AlreadyLoadedBytes those that
	// were loaded before.
	LoadBytes, AlreadyLoadedBytes int64
	LoadTimeMs                    int64
	// Chunks are counted by their outcome.
	Chunks ChunkCounts
	// LoadFiles are the sources, in order.
	LoadFiles []string
	// UnreadFiles are the sources that were not read to their end.
	UnreadFiles []string `json:",omitempty"`
	LabelPrefix string
	// Found says how files were read, and Warnings what may not be as it was meant: the first
	// of each kind.
	Found, Warnings []Remark `json:",omitempty"`
	// Failures are the first of the chunks and files that are not loaded.
	Failures []Failure `json:",omitempty"`

	unread  map[*Source]bool
	sources []*Source
	// passing says that some failure may not come again.
	passing bool
}

// ChunkCounts are numbers of chunks.
type ChunkCounts struct {
	Loaded, AlreadyLoaded, Failed int
	// Unknown are those whose outcome could not be learnt, NotTried those that were
	// cut when the run was over.
	Unknown, NotTried int
}

// Failure is a chunk, or a file, that is not loaded.
type Failure struct {
	File string
	// Offset and Bytes are the chunk's place in the unpacked file; Bytes is 0 for
	// a failure of the file.
	Offset, Bytes int64
	Label         string `json:",omitempty"`
	Reason        string
	ErrorURL      string `json:",omitempty"`
	FirstError    string `json:",omitempty"`
	// Cure is what to change, if the reason does not say so.
	Cure string `json:",omitempty"`
	// Unknown says that it may be loaded.
	Unknown bool `json:",omitempty"`
}

// maxFailures bounds the list of a report.
const maxFailures = 100

func newReport(o *Options, sources []*Source) *Report {
	r := &Report{LabelPrefix: o.Prefix, LoadFiles: []string{}, unread: map[*Source]bool{}, sources: sources}
	for _, s := range sources {
		r.LoadFiles = append(r.LoadFiles, s.Name)
		r.unread[s] = true
	}
	return r
}

// read notes that a source was cut to its end, or why not.
func (r *Report) read(s *Source, err error) {
	if err == nil {
		delete(r.unread, s)
		return
	}
	if stop, ok := errors.AsType[*StopError](err); ok {
		r.passing = r.passing || stop.Passing
	}
	r.fail(Failure{File: s.Name, Reason: err.Error()})
}

func (r *Report) fail(f Failure) {
	if len(r.Failures) < maxFailures {
		r.Failures = append(r.Failures, f)
	}
}

// add notes a chunk's outcome.
func (r *Report) add(o *outcome) {
	if o.reply != nil {
		for _, w := range o.reply.Warnings {
			r.Warnings = r.remark(r.Warnings, kindOf(w), o.chunk.source, o.chunk.offset, inFile(w, o.chunk.line))
		}
	}
	switch o.result {
	case loaded:
		r.Chunks.Loaded++
		r.LoadBytes += o.chunk.size
		r.TotalRows += o.reply.TotalRows
		r.LoadedRows += o.reply.LoadedRows
		r.FilteredRows += o.reply.FilteredRows
		r.UnselectedRows += o.reply.UnselectedRows
		r.UnconvertedValues += o.reply.UnconvertedValues
		if first := o.reply.FirstErrorMsg; o.reply.FilteredRows > 0 && first != "" {
			r.Warnings = r.remark(r.Warnings, "filtered", o.chunk.source, o.chunk.offset, strings.TrimSpace("the first filtered row: "+first+" "+o.reply.ErrorURL))
		}
		return
	case already:
		r.Chunks.AlreadyLoaded++
		r.AlreadyLoadedBytes += o.chunk.size
		return
	case untried:
		r.Chunks.NotTried++
		return
	case failed:
		r.Chunks.Failed++
	case unknown:
		r.Chunks.Unknown++
	}
	f := Failure{File: o.chunk.source.Name, Offset: o.chunk.offset, Bytes: o.chunk.size, Label: o.chunk.label, Reason: o.reason, Unknown: o.result == unknown}
	r.passing = r.passing || o.passing || f.Unknown
	if o.reply != nil {
		f.ErrorURL, f.FirstError, f.Cure = o.reply.ErrorURL, o.reply.FirstErrorMsg, cure(o.reply)
		r.TotalRows += o.reply.TotalRows
		r.FailLoadRows += o.reply.TotalRows
	}
	r.fail(f)
}

func (r *Report) finish(took time.Duration, interrupted bool) {
	r.LoadTimeMs, r.Interrupted = took.Milliseconds(), interrupted
	for _, s := range r.sources {
		if r.unread[s] {
			r.UnreadFiles = append(r.UnreadFiles, s.Name)
		}
	}
	if slices.ContainsFunc(r.Warnings, func(x Remark) bool { return strings.HasPrefix(x.Text, NoColumn) }) {
		r.Warnings = slices.DeleteFunc(r.Warnings, func(x Remark) bool { return strings.HasPrefix(x.Text, load.UnreadKeys) })
	}
	done := r.Chunks.Loaded + r.Chunks.AlreadyLoaded
	switch {
	case r.Chunks.Failed+r.Chunks.Unknown+r.Chunks.NotTried == 0 && len(r.UnreadFiles) == 0:
		r.Status = Success
	case done > 0:
		r.Status = Partial
	default:
		r.Status = Failed
	}
}

// WriteText writes the report for people.
func (r *Report) WriteText(w io.Writer) {
	state := r.Status
	if r.Interrupted {
		state += ", interrupted"
	}
	seconds := float64(r.LoadTimeMs) / 1000
	fmt.Fprintf(w, "%s: %d rows loaded, %d filtered, %d unselected in %.1f s (%.0f rows/s, %.1f MB/s)\n", state,
		r.LoadedRows, r.FilteredRows, r.UnselectedRows, seconds, rate(float64(r.LoadedRows), seconds), rate(float64(r.LoadBytes)/1e6, seconds))
	fmt.Fprintf(w, "chunks: %d loaded (%d bytes), %d already loaded before (%d bytes), %d failed, %d of unknown outcome, %d not tried\n",
		r.Chunks.Loaded, r.LoadBytes, r.Chunks.AlreadyLoaded, r.AlreadyLoadedBytes, r.Chunks.Failed, r.Chunks.Unknown, r.Chunks.NotTried)
	for _, x := range r.Found {
		fmt.Fprintf(w, "found: %s\n", x)
	}
	if r.UnconvertedValues > 0 {
		fmt.Fprintf(w, "warning: %d values could not be converted and are NULL\n", r.UnconvertedValues)
	}
	for _, x := range r.Warnings {
		fmt.Fprintf(w, "warning: %s\n", x)
	}
	for _, f := range r.Failures {
		f.describe(w)
	}
	for _, f := range r.UnreadFiles {
		fmt.Fprintf(w, "not read completely: %s\n", f)
	}
	switch {
	case r.Status != Success && (r.passing || r.Interrupted):
		fmt.Fprintf(w, "run the same command again to load what is missing; what is loaded is not loaded twice (label prefix %s)\n", r.LabelPrefix)
	case r.Status == Partial:
		fmt.Fprintf(w, "once the cause is fixed, run the same command again: what is loaded is not loaded twice (label prefix %s)\n", r.LabelPrefix)
	case r.Status == Success && r.Chunks.AlreadyLoaded > 0:
		fmt.Fprintf(w, "to load the same bytes once more, use a label prefix other than %s\n", r.LabelPrefix)
	}
}

func rate(n, seconds float64) float64 {
	if seconds <= 0 {
		return 0
	}
	return n / seconds
}

func (f *Failure) describe(w io.Writer) {
	what := "not loaded"
	if f.Unknown {
		what = "outcome unknown"
	}
	if f.Bytes == 0 {
		fmt.Fprintf(w, "%s: %s: %s\n", what, f.File, f.Reason)
		return
	}
	fmt.Fprintf(w, "%s: %s, bytes %d to %d, label %s: %s\n", what, f.File, f.Offset, f.Offset+f.Bytes, f.Label, f.Reason)
	if f.FirstError != "" {
		fmt.Fprintf(w, "  first error: %s\n", f.FirstError)
	}
	if f.ErrorURL != "" {
		fmt.Fprintf(w, "  rows in error: %s\n", f.ErrorURL)
	}
	if f.Cure != "" {
		fmt.Fprintf(w, "  what to do: %s\n", f.Cure)
	}
}
