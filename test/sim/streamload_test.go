package sim

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
)

func (cl *client) streamLoad(l *load) (visible bool, err error) {
	var rows strings.Builder
	for _, fields := range l.fields() {
		rows.WriteString(strings.ReplaceAll(fmt.Sprintln(fields...), " ", "\t"))
	}
	headers := map[string]string{"group_commit": string(l.mode)}
	if l.token {
		headers["group_commit_token"] = fmt.Sprint("load-", l.id)
	}
	if l.columns != "" {
		headers["columns"] = l.columns
	}
	if l.newKeys != "" {
		headers["partial_columns"], headers["partial_update_new_key_behavior"] = "true", l.newKeys
	}
	maps.Copy(headers, l.headers)
	if l.secondPhase > 0 {
		headers["two_phase_commit"] = "true"
	}
	reply, err := cl.put(l.at, l.table()+"/_stream_load", headers, rows.String(), l.lasts)
	if err != nil {
		return false, err
	}
	cl.streamed = reply
	switch err := errors.New(reply.Status + " " + reply.Message); {
	case reply.Status == "Unknown":
		return false, err
	case reply.Status == "Publish Timeout":
		return false, nil
	case reply.Status != "Success":
		return false, refusal{err}
	case l.secondPhase > 0:
		time.Sleep(l.secondPhase)
		return false, cl.commit(l, reply.TxnID)
	}
	return l.mode != async, nil
}

// commit repeats a second phase as an exactly-once sink does. It has to succeed in the end, whatever
// happens to the cluster.
func (cl *client) commit(l *load, txnID int64) (err error) {
	for end := time.Now().Add(3 * time.Minute); time.Now().Before(end); time.Sleep(time.Second) {
		var reply loadReply
		reply, err = cl.put(nil, "_stream_load_2pc", map[string]string{"txn_operation": "commit", "txn_id": fmt.Sprint(txnID)}, "", 0)
		if reply.Status == "Success" || strings.Contains(reply.Msg, "is already committed") || strings.Contains(reply.Msg, "is already visible") {
			return nil
		}
		err = cmp.Or(err, errors.New(reply.Msg))
		cl.c.note(cl.name, "the second phase of %s: %v", l, err)
	}
	cl.c.problem("%s is pre-committed and cannot be committed: %v", l, err)
	return err
}

// abortForgotten ends the pre-committed loads whose clients never heard of that, as an operator would.
func (c *cluster) abortForgotten() {
	if c.t.Failed() && c.progress == nil { // a lack of progress leaves the other checks meaningful
		return
	}
	time.Sleep(calm / 2)
	var open []*txn.Txn
	c.view(func(st *meta.State) { open = st.UndecidedTxns() })
	for _, t := range open {
		if t.State == txn.Precommitted {
			_, _ = c.client().put(nil, "_stream_load_2pc", map[string]string{"txn_operation": "abort", "txn_id": fmt.Sprint(t.ID)}, "", 0) // check finds what is left
		}
	}
}

// loadReply is the answer to either phase.
type loadReply struct {
	Status, Message, Msg, Label string
	TxnID                       int64
}

// put sends a request to a backend, or to the frontend if that is nil. The body ends after lasts,
// and is then chunked unless the headers give its length.
func (cl *client) put(at *node, path string, headers map[string]string, body string, lasts time.Duration) (reply loadReply, err error) {
	cl.maxWait += lasts
	defer func() { cl.maxWait -= lasts }()
	err = cl.call(func(ctx context.Context) error {
		addr := cl.c.fe[cl.fe].addr(feHTTPPort)
		if at != nil {
			addr = at.addr(beHTTPPort)
		}
		r, err := http.NewRequestWithContext(ctx, http.MethodPut, fmt.Sprintf("http://%s/api/%s/%s", addr, cl.database, path), strings.NewReader(body))
		if err != nil {
			return err
		}
		if lasts > 0 {
			early := len(body) - 1 // a body of known length ends with its last byte
			if headers["Content-Length"] == "" {
				early, r.ContentLength = len(body), -1
			}
			r.GetBody = func() (io.ReadCloser, error) {
				return io.NopCloser(io.MultiReader(strings.NewReader(body[:early]), pause(lasts), strings.NewReader(body[early:]))), nil
			}
			r.Body, _ = r.GetBody()
		}
		r.SetBasicAuth("root", "")
		r.Header.Set("Expect", "100-continue")
		for name, value := range headers {
			r.Header.Set(name, value)
		}
		answer, err := cl.http.Do(r)
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil {
			return err
		}
		_ = json.Unmarshal(text, &reply) // what has no status is a refusal
		reply.Status, reply.Message = cmp.Or(reply.Status, answer.Status), cmp.Or(reply.Message, strings.Join(strings.Fields(string(text)), " "))
		return nil
	})
	if err == nil && reply.Status != "Success" {
		cl.turn()
	}
	return reply, err
}

// pause is an empty reader that takes its time.
type pause time.Duration

func (p pause) Read([]byte) (int, error) {
	time.Sleep(time.Duration(p))
	return 0, io.EOF
}
