package streamload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// Refusal is a frontend's answer to a question that it will not answer, however often it
// is asked.
type Refusal struct {
	// Code is the answer's, or else the HTTP status: 401 without a login or privilege, 404
	// without the database, the table or the route. It is 421 if every endpoint is a MySQL port.
	Code int
	Text string
	// Route says that the server does not know the question: it is a backend, an older
	// release or another product.
	Route bool
	// Login says that the login was refused, and not just a privilege.
	Login bool
}

// Error implements error.
func (r *Refusal) Error() string { return r.Text }

// Advice is how to send a load that may have been made before.
type Advice struct {
	Label string
	// State is empty if the load is to be sent, under Label. Otherwise it is the
	// ExistingJobStatus of an earlier one; FINISHED says that the table has its rows.
	State string
	// Where, unless it is empty, chooses the rows that the table lacks.
	Where string
}

// Advise asks how to send a load with a label, so that the table has its rows once: the
// label may be finished and its rows truncated or dropped.
func (c *Client) Advise(ctx context.Context, label string) (*Advice, error) {
	a := &Advice{}
	if err := c.ask(ctx, c.path()+"_load_label?label="+url.QueryEscape(label), a); err != nil {
		return nil, err
	}
	if a.Label == "" {
		return nil, &Refusal{Code: http.StatusNotFound, Text: "the answer names no label", Route: true}
	}
	return a, nil
}

// History is what a table has of files: see reload.History.
type History struct {
	Era               string
	Ordered, Replaces bool
	ForgottenMs       int64
	Chunks            []LoadedChunk
}

// LoadedChunk is a part of a file: see reload.Chunk.
type LoadedChunk struct {
	Label      string
	Kept, Gone bool
}

// History lists the chunks whose labels begin with a prefix.
func (c *Client) History(ctx context.Context, prefix string) (h History, _ error) {
	err := c.ask(ctx, c.path()+"_loaded_chunks?prefix="+url.QueryEscape(prefix), &h)
	return h, err
}

// State asks for the state of a label's transaction, in Doris' words: VISIBLE,
// COMMITTED, PREPARE, PRECOMMITTED, ABORTED, UNKNOWN. Only frontends know.
func (c *Client) State(ctx context.Context, label string) (state string, _ error) {
	if err := c.ask(ctx, "/api/"+url.PathEscape(c.o.DB)+"/get_load_state?label="+url.QueryEscape(label), &state); err != nil {
		return "", fmt.Errorf("cannot get the state of label %s: %w", label, err)
	}
	return state, nil
}

// Count is the number of the table's rows. It takes SELECT_PRIV.
func (c *Client) Count(ctx context.Context) (int64, error) {
	var data struct{ Size *int64 }
	if err := c.ask(ctx, c.path()+"_count", &data); err != nil {
		return 0, err
	}
	if data.Size == nil {
		return 0, &Refusal{Code: http.StatusNotFound, Text: "the answer has no number of rows", Route: true}
	}
	return *data.Size, nil
}

// Column is a column of the table.
type Column struct {
	Name string
	// Type is as the server spells it, except that a date is DATE, and a decimal has its digits: DECIMAL(12,2).
	Type    string
	Comment string
}

// Columns are the table's, in order.
func (c *Client) Columns(ctx context.Context) ([]Column, error) {
	var data struct {
		Properties []struct {
			Column
			Precision, Scale string
		}
	}
	err := c.ask(ctx, c.path()+"_schema", &data)
	var columns []Column
	for _, p := range data.Properties {
		if p.Type == "DATEV2" {
			p.Type = "DATE"
		} else if strings.HasPrefix(p.Type, "DECIMAL") && p.Scale != "" {
			p.Type = "DECIMAL(" + p.Precision + "," + p.Scale + ")"
		}
		columns = append(columns, p.Column)
	}
	return columns, err
}

// MySQLAddress is host:port at which a frontend takes statements.
func (c *Client) MySQLAddress(ctx context.Context) (string, error) {
	var data struct{ QueryPort int }
	if err := c.ask(ctx, "/api/bootstrap", &data); err != nil {
		return "", err
	}
	if data.QueryPort == 0 {
		return "", errors.New("the frontend does not tell it: the login is wrong")
	}
	return net.JoinHostPort(c.bases[c.next.Load()].Hostname(), strconv.Itoa(data.QueryPort)), nil
}

// ask reads the data of a route from the first endpoint that knows it.
// An error that is no *Refusal may pass.
func (c *Client) ask(ctx context.Context, route string, data any) error {
	var errs []error
	var unknown *Refusal
	start := c.next.Load()
	for i := range c.bases {
		at := (start + int64(i)) % int64(len(c.bases))
		err := c.askAt(ctx, c.bases[at].String()+route, data)
		refusal, refused := errors.AsType[*Refusal](err)
		switch {
		case refused && refusal.Route:
			unknown = refusal
		case refused, err == nil:
			c.next.Store(at)
			return err
		default:
			errs = append(errs, err)
		}
	}
	if unknown != nil {
		return unknown
	}
	if !slices.ContainsFunc(errs, func(err error) bool { return !errors.Is(err, errMySQLPort) }) {
		return &Refusal{Code: http.StatusMisdirectedRequest, Text: errors.Join(errs...).Error()}
	}
	return errors.Join(errs...)
}

// path is that of the table's routes.
func (c *Client) path() string {
	return "/api/" + url.PathEscape(c.o.DB) + "/" + url.PathEscape(c.o.Table) + "/"
}

func (c *Client) askAt(ctx context.Context, at string, data any) error {
	for range hops {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, at, http.NoBody)
		if err != nil {
			return err
		}
		req.SetBasicAuth(c.o.User, c.o.Password)
		res, err := c.http.Do(req)
		if errors.Is(err, errMySQLPort) {
			return fmt.Errorf("%s: %w", req.URL.Host, errMySQLPort)
		}
		if err != nil {
			return fmt.Errorf("no answer from %s: %w", req.URL.Host, plain(err))
		}
		// A frontend that wants TLS redirects to its other port; no backend has an answer.
		to, err := res.Location()
		if err != nil || res.StatusCode != http.StatusTemporaryRedirect || to.Scheme != "https" {
			return readData(res, data)
		}
		discard(res)
		to.User = nil
		at = to.String()
	}
	return fmt.Errorf("more than %d redirects", hops)
}

// maxData bounds the answer to a question in bytes.
const maxData = 16 << 20

// readData takes a frontend's answer and closes it.
func readData(res *http.Response, data any) error {
	defer res.Body.Close()
	b, err := io.ReadAll(io.LimitReader(res.Body, maxData))
	if err != nil {
		return fmt.Errorf("the answer of %s broke off: %w", res.Request.URL.Host, plain(err))
	}
	var r struct {
		Code int
		Data json.RawMessage
	}
	ours := json.Unmarshal(b, &r) == nil
	var text string
	if json.Unmarshal(r.Data, &text) != nil {
		text = fmt.Sprintf("HTTP %d: %s", res.StatusCode, excerpt(b))
	}
	switch status := res.StatusCode; {
	case status >= 500 && status != http.StatusNotImplemented, status == http.StatusTooManyRequests, status == http.StatusRequestTimeout:
		return errors.New(text)
	case status == http.StatusUnauthorized:
		return &Refusal{Code: status, Text: text, Login: true}
	case status != http.StatusOK || !ours:
		return &Refusal{Code: status, Text: text, Route: true}
	case r.Code != 0:
		return &Refusal{Code: r.Code, Text: text}
	case json.Unmarshal(r.Data, data) != nil:
		return &Refusal{Code: status, Text: text, Route: true}
	}
	return nil
}
