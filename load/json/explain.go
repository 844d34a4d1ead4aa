package json

import (
	"bytes"
	stdjson "encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"dorisgo/meta"
	types "dorisgo/value"
)

var tooDeep = fmt.Sprintf("%s: values are nested more than %d deep", notJSON, maxDepth)

// syntaxError is the reason to filter a value that the scanner has refused. The standard library
// finds the place, so that the scanner need not keep track of it.
func syntaxError(b []byte, byLine bool) string {
	err := stdjson.NewDecoder(bytes.NewReader(b)).Decode(new(stdjson.RawMessage))
	syntax, ok := errors.AsType[*stdjson.SyntaxError](err)
	switch {
	case ok:
		at := min(max(int(syntax.Offset)-1, 0), len(b))
		return fmt.Sprintf("%s: %s, at byte %d%s", notJSON, syntax, at+1, near(b[at:]))
	case errors.Is(err, io.ErrUnexpectedEOF) && byLine:
		return notJSON + ": the line ends inside a value. If values continue over several lines, `read_json_by_line` must be FALSE"
	case err == nil && (b[0] == '{' || b[0] == '['):
		return tooDeep
	}
	return notJSON + ": expected a value" + near(b)
}

// near quotes the start of b for a message.
func near(b []byte) string {
	if len(b) == 0 {
		return ""
	}
	return fmt.Sprintf(" near '%s'", bytes.ToValidUTF8(types.TruncateUTF8(b, 16), []byte("?")))
}

func (rr *rowReader) warnRepeated(earlier []byte, key value) {
	rr.repeated = true
	rr.rows.Warn(key.raw, "has the keys %.100s and %.100s for one column, and only the last value is stored: rename one of them.", earlier, key.raw)
}

// checkIgnored warns of a key that the load does not read, with special advice if its sender means it to delete rows.
func (rr *rowReader) checkIgnored(name []byte, key value) {
	var advice string
	switch {
	case !bytes.HasPrefix(name, []byte("__")) || rr.rows.Mapping().Table().Keys != meta.UniqueKeys:
	case bytes.EqualFold(name, []byte(meta.DeleteSignColumn)):
		advice = "use " + rr.rows.Setting("hidden_columns", meta.DeleteSignColumn)
	case string(name) == "__op", string(name) == "__deleted" && !rr.rows.Mapping().Deletes(): // StarRocks' and Debezium's
		advice = "use " + rr.rows.Setting("columns", "…,"+string(name)) + " with " + rr.rows.Setting("merge_type", "MERGE") + " and " + rr.rows.Setting("delete", "…")
	}
	switch {
	case advice != "" && !rr.warned:
		rr.warned = true
		rr.rows.Warn(key.raw, "has the key %s, which was ignored and deletes no row: %s.", name, advice)
	case advice == "" && rr.paths == nil: // paths choose among the keys on purpose
		rr.rows.NoteUnread(name, key.raw)
	}
}

// checkUnmatched warns, at the end of a body, of the entries of jsonpaths that no row has had.
func (rr *rowReader) checkUnmatched() {
	if len(rr.unmatched) == 0 || len(rr.unmatched) == len(rr.paths) { // then no row was loaded
		return
	}
	names := make([]string, len(rr.unmatched))
	for i, f := range rr.unmatched {
		names[i] = rr.rows.Mapping().FieldName(f)
	}
	rr.rows.WarnOfFirst("and all that follow have nothing at the jsonpaths of %.200s: check the spelling, in which case counts.", strings.Join(names, ", "))
	rr.unmatched = rr.unmatched[:0]
}
