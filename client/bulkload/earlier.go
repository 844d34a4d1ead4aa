package bulkload

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"time"

	"dorisgo/client/streamload"
)

// askTime bounds a question to a frontend.
const askTime = time.Minute

var (
	// errNoAdvice marks an attempt that ended before anything was sent.
	errNoAdvice = errors.New("cannot look up the label")
	errEmptied  = errors.New("these bytes were loaded before, but the table is empty now: give another --label to load them again")
)

// advise decides the label and the headers of a chunk's next attempt. A reply stands in
// for the attempt's.
func (r *run) advise(ctx context.Context, c *chunk) (map[string]string, *streamload.Reply, error) {
	if c.kept {
		return nil, &streamload.Reply{Status: "Label Already Exists", ExistingJobStatus: "FINISHED"}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	a, err := r.o.Server.Advise(ctx, c.name)
	refusal, refused := errors.AsType[*streamload.Refusal](err)
	switch {
	case refused && c.label == c.name && (refusal.Route || refusal.Code == http.StatusUnauthorized || refusal.Code == http.StatusNotFound):
		return c.headers, nil, nil // the server gives no advice, or refuses the load as well, in the words that users know
	case refused && !refusal.Route:
		return nil, &streamload.Reply{Status: "FAILED", Message: refusal.Text}, nil
	case err != nil:
		return nil, nil, fmt.Errorf("%w: %w", errNoAdvice, err)
	}
	c.label = a.Label
	switch {
	case a.State != "":
		return nil, &streamload.Reply{Status: "Label Already Exists", ExistingJobStatus: a.State, Message: "label " + a.Label + " is " + a.State}, nil
	case a.Where == "":
		return c.headers, nil, nil
	}
	headers := maps.Clone(c.headers)
	if headers["where"] = a.Where; c.headers["where"] != "" {
		headers["where"] = "(" + c.headers["where"] + ") AND " + a.Where
	}
	r.note("%s: was loaded before; only the rows of truncated or dropped partitions are loaded again, the others count as unselected", c)
	return headers, nil, nil
}

// emptied reports whether a chunk whose label is finished cannot be in the table, because
// that is empty. It finds what no label tells: a DELETE of all rows, and a TRUNCATE on a
// server that gives no advice.
func (r *run) emptied(ctx context.Context, c *chunk) bool {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	r.counted.Do(func() {
		// Rows that are committed and not visible yet would not be counted.
		if state, err := r.o.Server.State(ctx, c.label); err == nil && (state == "VISIBLE" || state == "UNKNOWN") && c.stores() {
			n, err := r.o.Server.Count(ctx)
			r.empty = err == nil && n == 0
		}
	})
	return r.empty
}

// stores reports whether a table cannot be empty just after the chunk was loaded.
func (c *chunk) stores() bool {
	h := c.headers
	merge := strings.ToUpper(h["merge_type"])
	return c.rows && h["where"] == "" && h["hidden_columns"] == "" && (merge == "" || merge == "APPEND") &&
		!strings.Contains(strings.ToUpper(h["columns"]), "__DORIS_DELETE_SIGN__")
}
