package groupcommit

import (
	"cmp"
	"context"
	"errors"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
)

// notInLog says that the command surely had no effect.
func notInLog(err error) bool {
	return doriserr.Is(err, doriserr.NotLeader) || doriserr.Is(err, doriserr.NotAdmitted)
}

// ErrUnanswered accompanies the refusal of a begin that the Sink had sent before without an
// answer. That attempt may still take effect.
var ErrUnanswered = errors.New("an earlier attempt got no answer")

var errStopping = doriserr.New(doriserr.Stopping, "be is stopping")

// notJoined is the answer to a load whose time is up before it joined a group:
// none of its rows is stored.
func notJoined(ctx context.Context, waitedFor string, cause error) error {
	return doriserr.Wrap(doriserr.NotAdmitted, cmp.Or(cause, ctx.Err()), "timeout: the load waited for %s and was not stored", waitedFor)
}

// notBegun is the answer to loads whose group could not begin.
func notBegun(err error) error {
	if doriserr.Decided(err) || doriserr.Is(err, doriserr.Stopping) {
		return err
	}
	return doriserr.Wrap(doriserr.NotAdmitted, err, "no group can be opened, the load was not stored")
}

// asClientError is the answer to the waiters of a sync group that failed.
func asClientError(err error) error {
	if doriserr.Decided(err) {
		return err
	}
	kind := doriserr.Internal
	if doriserr.Is(err, doriserr.NoBackend) {
		kind = doriserr.NoBackend // another backend may reach the replicas
	}
	return doriserr.Wrap(kind, err, "group commit failed, none of its rows is stored")
}

// unknownSync is the answer to a sync load whose time is up. All loads of a
// sync group share its fate, so the label's state tells it.
func unknownSync(label string) error {
	return doriserr.New(doriserr.Unknown, "timeout: the outcome of the load is unknown, it is that of label %s", label)
}

// unknownAsync is the answer to an async load whose record was not confirmed.
// It names no label: a replay may bring the group without this load.
func unknownAsync() error {
	return doriserr.New(doriserr.Unknown, "timeout: the outcome of the load is unknown, its rows may appear later")
}

// newBackoff paces calls that are repeated until they succeed.
func newBackoff() retry.Backoff { return retry.Backoff{Min: 50 * time.Millisecond, Max: time.Second} }
