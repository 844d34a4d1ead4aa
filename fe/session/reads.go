package session

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
)

// Reads says which writes a statement waits for before it reads a table (docs/contract.md).
type Reads struct {
	// Own is read_own_writes = on, strict or all. All is the last of them.
	Own, All bool
	// After is read_after_txn. It is never changed in place.
	After []int64
	// Timeout is read_own_writes_timeout_ms.
	Timeout time.Duration
}

// The names of the variables behind Reads.
const (
	readOwnWrites = "read_own_writes"
	readTimeout   = "read_own_writes_timeout_ms"
	readAfterTxn  = "read_after_txn"
)

// readAll is the value of read_own_writes that waits for the writes of every client.
const readAll = "all"

// maxReadAfter is how many transactions read_after_txn may name.
const maxReadAfter = 256

// Reads is what the session's variables say.
func (s *Session) Reads() Reads { return s.reads }

func (s *Session) setReadOwnWrites(v Value) {
	s.reads.Own = v.Str != "off"
	s.reads.All = v.Str == readAll
}

// checkReadOwnWrites takes all, strict (which means on), and whatever a boolean variable takes.
func checkReadOwnWrites(name, text string) (string, error) {
	if word := strings.ToLower(text); word == "strict" || word == readAll {
		return word, nil
	}
	switch on, err := (&Variable{Name: name}).toBool(text); {
	case err != nil:
		return "", doriserr.New(doriserr.WrongVariableValue, "Variable '%s' can't be set to the value of '%.100s': expected on, off, strict or all", name, text)
	case on.Int != 0:
		return "on", nil
	}
	return "off", nil
}

func checkTxnIDs(name, text string) (string, error) {
	if _, ok := parseTxnIDs(text); !ok {
		return "", doriserr.New(doriserr.WrongVariableValue, "Variable '%s' can't be set to the value of '%.100s': expected at most %d transaction ids separated by commas, or '' for none",
			name, text, maxReadAfter)
	}
	return text, nil
}

// parseTxnIDs leaves out 0, which is the id in the reply to a load without rows.
func parseTxnIDs(text string) (ids []int64, ok bool) {
	if text == "" {
		return nil, true
	}
	if len(text) > 24*maxReadAfter || strings.Count(text, ",") >= maxReadAfter {
		return nil, false
	}
	for item := range strings.SplitSeq(text, ",") {
		id, err := strconv.ParseInt(strings.TrimSpace(item), 10, 64)
		if err != nil || id < 0 {
			return nil, false
		}
		if id > 0 && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids, true
}
