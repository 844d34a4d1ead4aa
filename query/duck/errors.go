package duck

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"dorisgo/doriserr"
)

// engineError is an error text of DuckDB, "<class> Error: <what>".
type engineError struct{ msg string }

func (e *engineError) Error() string { return e.msg }

// isOfClass reports whether err is a DuckDB error of one of the classes. It has to read the message, because
// DuckDB's C API reports the class of a planning error only as the message's prefix.
func isOfClass(err error, classes ...string) bool {
	e, ok := errors.AsType[*engineError](err)
	return ok && slices.ContainsFunc(classes, func(class string) bool { return strings.HasPrefix(e.msg, class+" Error") })
}

// invalidates reports whether DuckDB refuses all further work on the instance
// after this error.
func invalidates(err error) bool { return isOfClass(err, "FATAL", "INTERNAL") }

// wasInvalid reports whether the instance had been invalidated before, by
// somebody else's query: nothing was done and a new instance may be tried.
func wasInvalid(err error) bool {
	e, ok := errors.AsType[*engineError](err)
	return ok && strings.Contains(e.msg, "database has been invalidated")
}

// noMemory is DuckDB's text for an allocation that was refused.
const noMemory = "Allocation failure"

// advice matches the sentences at the end of an error from the first that names a setting of DuckDB,
// which no client can change.
var advice = regexp.MustCompile(`\. [^.]*\b(SET|PRAGMA) [a-z]+_[a-z_]+.*`)

// clientError words an engine error for a client: without the position in the
// translated SQL, which the client never saw.
func clientError(err error) error {
	e, ok := errors.AsType[*engineError](err)
	if !ok {
		return err
	}
	class, text, found := strings.Cut(e.msg, ": ")
	if !found {
		return doriserr.New(doriserr.Internal, "%s", firstLine(e.msg))
	}
	text = firstLine(text)
	if strings.HasPrefix(text, "Failure in decode") {
		text = "the bytes are not UTF-8 text: put hex() or to_base64() around the function that returns them"
	}
	if strings.HasPrefix(text, "Overflow in SUM of DECIMAL") {
		text = decimalOverflow
	}
	if strings.HasPrefix(text, "Max expression depth limit") {
		return doriserr.New(doriserr.Analysis, "the statement nests deeper than 1000 levels once it is translated. Each subquery of WITH is a level: "+
			"write fewer of them, or shorten chains of operators and functions")
	}
	text = advice.ReplaceAllString(text, "")
	if text == noMemory || text == noMemoryForSets {
		class = "Out of Memory Error" // DuckDB calls any failure of our functions invalid input
	}
	switch class {
	case "Out of Memory Error":
		if strings.Contains(e.msg, "max_temp_directory_size") {
			return doriserr.New(doriserr.ExceededLimit, "query needs more disk space than its backend has left for spilling (query_spill_limit)")
		}
		if text == noMemory || strings.HasSuffix(text, "(bad allocation)") {
			return doriserr.New(doriserr.ExceededLimit, "query needs more memory than its backend has left (mem_limit)")
		}
		return doriserr.New(doriserr.ExceededLimit, "query exceeds the memory limit (query_memory_limit): %s", text)
	case "Conversion Error", "Out of Range Error", "Binder Error", "Invalid Input Error", "Divide by Zero Error", "Mismatch Type Error", "Decimal Error":
		return doriserr.New(doriserr.Analysis, "%s", text)
	case "Not implemented Error":
		return doriserr.New(doriserr.Unsupported, "%s", text)
	}
	return doriserr.New(doriserr.Internal, "%s: %s", strings.TrimSuffix(class, " Error"), text)
}

func firstLine(s string) string {
	s, _, _ = strings.Cut(s, "\n")
	return s
}
