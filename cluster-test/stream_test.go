package clustertest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// streamer sends Stream Loads to any FE and follows its redirect to a BE.
type streamer struct {
	http  *http.Client
	group string
	// labels gives each load a label and repeats it until its fate is known.
	labels bool
	// phases is two-phase commit: each fourth load is aborted.
	phases bool
	// backend, if set, gets the requests instead of an FE.
	backend string
	// lasts is how long the body of a load stays open, and how long a second phase waits.
	lasts time.Duration
}

func streams(s streamer) func(*cluster) sender {
	return func(c *cluster) sender {
		s := s
		s.http = c.http()
		return &s
	}
}

// http is a client that reaches nodes by their names.
func (c *cluster) http() *http.Client {
	return &http.Client{
		Transport: &http.Transport{DialContext: c.dial, ExpectContinueTimeout: 5 * time.Second},
		CheckRedirect: func(r *http.Request, _ []*http.Request) error {
			r.SetBasicAuth("root", rootPassword) // as curl --location-trusted
			return nil
		},
	}
}

func (s *streamer) close() { s.http.CloseIdleConnections() }

func (s *streamer) send(ctx context.Context, e *entry) error {
	ctx, cancel := context.WithTimeout(ctx, statementTime)
	defer cancel()
	var body bytes.Buffer
	for id := e.first; id < e.first+int64(e.rows); id++ {
		fmt.Fprintf(&body, "%d,%s\n", id, note(id))
	}
	if !s.labels {
		_, err := s.load(ctx, body.Bytes(), "")
		return err
	}
	label := fmt.Sprintf("chaos_%d", e.first)
	if err := s.repeat(ctx, func() (bool, error) {
		existing, err := s.load(ctx, body.Bytes(), label)
		return err == nil || existing == "FINISHED" || existing == "PRECOMMITTED", err
	}); err != nil || !s.phases {
		return err
	}
	operation, past := "commit", "already visible"
	if e.first%4 == 0 {
		operation, past = "abort", "already aborted"
	}
	if err := s.repeat(ctx, func() (bool, error) {
		m, err := s.put(ctx, "_stream_load_2pc", nil, map[string]string{"label": label, "txn_operation": operation})
		return m.Status == "Success" || strings.Contains(m.Msg, past), err
	}); err != nil {
		return err
	}
	if operation == "abort" {
		return refusal{errAborted}
	}
	return nil
}

var (
	// errUndecided is a labelled load whose fate did not become known.
	errUndecided = errors.New("a labelled load stayed undecided")
	// errAborted is a load that its client aborted.
	errAborted = errors.New("aborted by its client")
)

// repeat asks until the answer says that it is done, which a label makes safe.
func (s *streamer) repeat(ctx context.Context, ask func() (done bool, err error)) error {
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for {
		done, err := ask()
		if done {
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", errUndecided, err)
		}
	}
}

// load sends rows; existing is the state of an earlier load with the label.
func (s *streamer) load(ctx context.Context, body []byte, label string) (existing string, err error) {
	header := map[string]string{"Expect": "100-continue", "column_separator": ",", "columns": "id,note", "group_commit": s.group}
	if label != "" {
		header["label"] = label
	}
	if s.phases {
		header["two_phase_commit"] = "true"
	}
	m, err := s.put(ctx, table+"/_stream_load", body, header)
	return m.ExistingJobStatus, err
}

// reply is an answer of a BE, or of an FE, which only fills in Status and Msg.
type reply struct {
	Status, ExistingJobStatus, Message, Msg string
	TxnID                                   int64 `json:"TxnId"`
}

// put sends one request to the database's path.
func (s *streamer) put(ctx context.Context, path string, body []byte, header map[string]string) (m reply, err error) {
	addr := anyFE + ":8030"
	if s.backend != "" {
		addr = s.backend + ":8040"
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, fmt.Sprintf("http://%s/api/%s/%s", addr, database, path), bytes.NewReader(body))
	if err != nil {
		return m, err
	}
	if s.lasts > 0 && body != nil {
		req.GetBody = func() (io.ReadCloser, error) {
			return io.NopCloser(io.MultiReader(bytes.NewReader(body), silence(s.lasts))), nil
		}
		req.Body, _ = req.GetBody()
		req.ContentLength = -1
	}
	req.SetBasicAuth("root", rootPassword)
	for k, v := range header {
		req.Header.Set(k, v)
	}
	res, err := s.http.Do(req)
	if err != nil {
		return m, err
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		return m, err
	}
	if res.StatusCode == http.StatusServiceUnavailable {
		return m, refusal{fmt.Errorf("%s", bytes.TrimSpace(b))}
	}
	if err := json.Unmarshal(b, &m); err != nil {
		return m, fmt.Errorf("HTTP %d, %q: %w", res.StatusCode, b, err)
	}
	// A publish timeout is a committed load that will be visible.
	if m.Status == "Success" || m.Status == "Publish Timeout" {
		return m, nil
	}
	text := m.Message + m.Msg
	return m, answered(fmt.Errorf("HTTP %d, %s: %s", res.StatusCode, m.Status, text), m.Status+text)
}

// silence is an empty reader that takes its time.
type silence time.Duration

func (d silence) Read([]byte) (int, error) {
	time.Sleep(time.Duration(d))
	return 0, io.EOF
}
