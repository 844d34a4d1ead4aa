package write

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/be/sink"
	"dorisgo/doriserr"
)

func TestRetryRule(t *testing.T) {
	var (
		moved    = doriserr.New(doriserr.FewReplicas, "moved")
		conflict = doriserr.New(doriserr.Conflict, "conflict")
		refused  = doriserr.New(doriserr.TxnState, "refused")
		lost     = doriserr.New(doriserr.Unknown, "lost")
		// doubted is a refusal that followed a lost answer.
		doubted = doriserr.Wrap(doriserr.Unknown, moved, "doubted")
		broken  = errors.New("broken")

		stream    = commitOptions{}
		rows      = commitOptions{repeatable: true}
		predicate = commitOptions{repeatable: true, deletes: true}
	)
	const ms, notCommitted = time.Millisecond, "the load was not committed: "
	for name, c := range map[string]struct {
		options commitOptions
		// answers has the leader's answer to each commit that must be asked for.
		answers []error
		// writeFails fails the write that follows those answers.
		writeFails bool
		timeout    time.Duration

		pauses time.Duration
		// abortedNow says that the abort precedes the return, and abortedLater begins the reason that the aborter gets.
		abortedNow   bool
		abortedLater string
	}{
		"success":                   {options: rows, answers: []error{nil}},
		"replicas move":             {options: rows, answers: []error{moved, moved, nil}, pauses: 300 * ms},
		"replicas keep moving":      {options: rows, answers: slices.Repeat([]error{moved}, 5), pauses: 1500 * ms, abortedLater: notCommitted},
		"time is up in a pause":     {options: rows, answers: []error{moved}, timeout: 50 * ms, pauses: 50 * ms, abortedLater: notCommitted},
		"a stream is written once":  {options: stream, answers: []error{moved}, abortedLater: notCommitted},
		"rows conflict":             {options: rows, answers: []error{conflict}, abortedLater: notCommitted},
		"another refusal":           {options: rows, answers: []error{refused}, abortedLater: notCommitted},
		"unknown outcome":           {options: rows, answers: []error{lost}, abortedLater: notCommitted},
		"unknown outcome of a move": {options: rows, answers: []error{moved, doubted}, pauses: 100 * ms, abortedLater: notCommitted},
		"the write fails":           {options: rows, writeFails: true, abortedNow: true},
		"the second write fails":    {options: rows, answers: []error{moved}, writeFails: true, pauses: 100 * ms, abortedNow: true},
		"a job's write fails":       {options: commitOptions{failure: refused}, writeFails: true, abortedNow: true},
		"DELETE meets both":         {options: predicate, answers: []error{conflict, moved, nil}, pauses: 100 * ms},
		"DELETE keeps conflicting":  {options: predicate, answers: slices.Repeat([]error{conflict}, 10), abortedLater: "the DELETE was not committed: "},
		"DELETE is in doubt":        {options: predicate, answers: []error{lost}, abortedLater: "the DELETE was not committed: "},
		"a pre-commit is in doubt":  {options: commitOptions{twoPhase: true}, answers: []error{lost}, abortedLater: "the load was not pre-committed: "},
		"a refusal frees the label": {options: commitOptions{freesLabel: true}, answers: []error{refused}, abortedNow: true},
		"a doubt frees no label":    {options: commitOptions{freesLabel: true}, answers: []error{lost}, abortedLater: notCommitted},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var last error
				writes, commits := 0, 0
				fe := &fakeFrontend{asksOnce: true, abort: func(context.Context) error { return nil }}
				fe.commit = func(context.Context) error {
					commits++
					if commits > len(c.answers) || commits != writes {
						t.Fatalf("commit %d follows write %d", commits, writes)
					}
					last = c.answers[commits-1]
					return last
				}
				ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(c.timeout, time.Hour))
				defer cancel()
				w, start := writerOn(fe), time.Now()
				_, err := w.drive(ctx, sink.Txn{ID: 7}, c.options, func(refusal error) (payload, error) {
					writes++
					if !errors.Is(refusal, last) {
						t.Errorf("write %d is told of %v, want %v", writes, refusal, last)
					}
					if c.writeFails && writes > len(c.answers) {
						last = broken
						return payload{}, broken
					}
					return payload{written: &sink.Written{}}, nil
				})
				if took := time.Since(start); !errors.Is(err, last) || commits != len(c.answers) || took != c.pauses {
					t.Errorf("got %v after %d commits and %s, want %v after %d and %s", err, commits, took, last, len(c.answers), c.pauses)
				}
				var later string
				for _, u := range w.aborter.queue {
					later += strings.TrimSuffix(u.reason, err.Error())
				}
				if now := len(fe.aborted) > 0; now != c.abortedNow || later != c.abortedLater {
					t.Errorf("aborted at once: %t, and later: %q; want %t and %q", now, later, c.abortedNow, c.abortedLater)
				}
			})
		})
	}
}
