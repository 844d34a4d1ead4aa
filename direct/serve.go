package direct

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/audit"
	"dorisgo/internal/route"
	"dorisgo/load/record"
	"dorisgo/meta/priv"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
)

const (
	// requestTime bounds a request, from its headers to its answer.
	requestTime = time.Minute
	// drainBytes is how much of a refused body is read, so that its sender gets to see the answer.
	drainBytes = 1 << 30
)

// Node is what a frontend or a backend does for the routes.
type Node struct {
	// Host is the name that it advertises.
	Host string
	// Audit may be nil.
	Audit *audit.Events
	// Refusals is told the outcome of each write.
	Refusals *Refusals
	// LogIn checks a password.
	LogIn func(ctx context.Context, user, password string) error
	// Ready says why it should get no requests, if so.
	Ready func() error
	// Databases are the names of those that a user may see.
	Databases func(user string) []string
	// Write stores the rows of a body. Its error is that of the whole request.
	Write func(ctx context.Context, h *bepb.DirectHead, body io.Reader) (*bepb.DirectReply, error)
}

// Rule is who may use the route.
func (rt *Route) Rule() *priv.Rule { return priv.For("FE BE " + rt.Pattern) }

// Handler serves the route on a node.
func (rt *Route) Handler(n *Node) http.HandlerFunc {
	open := rt.Rule().Open()
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), requestTime)
		defer cancel()
		deadline, _ := ctx.Deadline()
		_ = http.NewResponseController(w).SetReadDeadline(deadline) // without a connection no read blocks
		body := r.Body
		h := &bepb.DirectHead{
			Protocol: rt.protocol.name, Client: r.RemoteAddr, Length: r.ContentLength,
			Encoding: valid(r.Header.Get("Content-Encoding")), Mode: valid(r.Header.Get("Group_commit")),
		}
		var reply *bepb.DirectReply
		var err, wrong error
		if rt.describe != nil { // first, since it may say in which form a refusal is wanted
			wrong = rt.describe(r, h)
		}
		if plain := record.PlainName(h.Db); plain != h.Db && h.Db != "" {
			h.Db, h.SentDb = plain, []byte(h.Db)
		}
		if !open {
			h.User, err = n.logIn(ctx, r)
			n.Audit.HTTPLogin("http", r, h.User, err)
		}
		writes := err == nil && rt.describe != nil
		err = cmp.Or(err, wrong)
		if err == nil {
			reply, err = rt.serve(ctx, n, r, h, body)
		}
		if err != nil && writes {
			n.Audit.Load(Refused(h, err))
		}
		if err != nil {
			reply = rt.protocol.Refuse(h, err)
		}
		if rt.describe != nil {
			n.note(h, reply, writes)
		}
		if r.Header.Get("Expect") == "" { // a read would ask such a client for its body
			_, _ = io.CopyN(io.Discard, body, drainBytes)
		}
		if shorten := rt.protocol.shorten; shorten != nil {
			reply.Body = shorten(r, reply.Body)
		}
		rt.protocol.send(w, reply)
	}
}

func (rt *Route) serve(ctx context.Context, n *Node, r *http.Request, h *bepb.DirectHead, body io.Reader) (*bepb.DirectReply, error) {
	if rt.probe != nil {
		return rt.probe(n, h.User, r), nil
	}
	h.Option = valid(h.Option)
	if ddl.CheckDatabaseName(h.Db) != nil {
		return nil, invalid("%.80q cannot name a database: a name has 1 to 64 bytes", h.Db)
	}
	var err error
	if h.Token, err = tokenOf(r.Header); err != nil {
		return nil, err
	}
	return n.Write(ctx, h, body)
}

// tokenOf returns the key of a request's token, or 0.
func tokenOf(header http.Header) (uint64, error) {
	text := cmp.Or(header.Get("Group_commit_token"), header.Get("Idempotency-Key"))
	number, err := strconv.ParseInt(cmp.Or(header.Get("Group_commit_token_number"), "1"), 10, 64)
	switch {
	case text == "" && header["Group_commit_token"] == nil && header["Idempotency-Key"] == nil:
		return 0, nil
	case text == "" || len(text) > txn.MaxTokenText:
		return 0, invalid("a group_commit_token or Idempotency-Key must have 1 to %d bytes", txn.MaxTokenText)
	case err != nil || number < 1:
		return 0, invalid("group_commit_token_number must be a positive integer")
	}
	return txn.TokenKey(text, number), nil
}

func (n *Node) logIn(ctx context.Context, r *http.Request) (user string, err error) {
	user, password := credentials(r)
	switch {
	case r.Header.Get("Origin") != "":
		// Any web site could have its visitors' browsers post to 127.0.0.1, where root often has no password.
		return user, doriserr.New(doriserr.NoPrivilege, "browsers may not write to this path: leave out the header Origin")
	case user == "":
		return "", doriserr.New(doriserr.AccessDenied, "log in with Basic authentication, or with the token user:password")
	case route.Rebound(r, password, n.Host):
		return user, doriserr.New(doriserr.AccessDenied, route.ForeignName)
	}
	return user, n.LogIn(ctx, user, password)
}

// credentials are those of Basic authentication, of a token, or of InfluxDB's parameters u and p.
func credentials(r *http.Request) (user, password string) {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	switch strings.ToLower(scheme) {
	case "basic":
		user, password, _ = r.BasicAuth()
		return user, password
	case "token", "bearer":
		// Any other token is empty, as Vector's is beside u and p, or another product's secret,
		// which must not come back as the name of a user.
		if user, password, ok := strings.Cut(token, ":"); ok {
			return user, password
		}
	}
	query := r.URL.Query()
	return query.Get("u"), query.Get("p")
}

// note passes the outcome of a write on to Refusals.
func (n *Node) note(h *bepb.DirectHead, reply *bepb.DirectReply, loggedIn bool) {
	db := h.Db
	// Whoever cannot log in must not crowd out the real databases with made-up names.
	if !loggedIn && !slices.Contains(n.Databases(priv.Root), db) || ddl.CheckDatabaseName(db) != nil {
		db = ""
	}
	user := ""
	if loggedIn {
		user = h.User
	}
	n.Refusals.note(db, user, h, reply)
}

// Answer says what has become of a batch whose loads have ended. The whole request fails if one table's load did: not
// every sender retries single rows.
func (p *Protocol) Answer(h *bepb.DirectHead, b *record.Batch) (reply *bepb.DirectReply) {
	if err := b.Err(); err != nil {
		reply = p.failure(h, statusOf(err), err.Error())
	} else {
		reply = p.answer(h, b)
	}
	reply.Accepted, reply.Refusals = outcomesOf(b)
	return reply
}

// Refuse answers a request that has failed as a whole.
func (p *Protocol) Refuse(h *bepb.DirectHead, err error) *bepb.DirectReply {
	reply := p.failure(h, statusOf(err), valid(err.Error()))
	in, _ := errors.AsType[record.TableError](err)
	reply.Refusals = []*bepb.DirectRefusal{newRefusal(in.Table, reasonOf(err), err.Error())}
	return reply
}

// Refused describes such a request for the audit log.
func Refused(h *bepb.DirectHead, err error) audit.Load {
	return audit.Load{Module: audit.StreamLoad, Via: h.Protocol, Client: h.Client, User: h.User, DB: h.Db, Status: "Fail", Err: err}
}

// statusOf is 503, which makes the clients of every protocol retry, unless the fault is surely the request's.
func statusOf(err error) int {
	if errors.Is(err, errMediaType) {
		return http.StatusUnsupportedMediaType
	}
	switch doriserr.KindOf(err) {
	case doriserr.AccessDenied:
		if priv.IsTemporary(err) {
			return http.StatusServiceUnavailable
		}
		return http.StatusUnauthorized
	case doriserr.NoPrivilege, doriserr.NoDatabasePrivilege:
		return http.StatusForbidden
	case doriserr.PacketTooLarge:
		return http.StatusRequestEntityTooLarge
	case doriserr.BadProperty, doriserr.DataQuality:
		return http.StatusBadRequest
	case doriserr.TokenUsed:
		return http.StatusConflict
	}
	return http.StatusServiceUnavailable
}

func (p *Protocol) send(w http.ResponseWriter, reply *bepb.DirectReply) {
	header := w.Header()
	maps.Copy(header, p.headers)
	for name, text := range reply.Headers {
		header.Set(name, text)
	}
	switch reply.Status {
	case http.StatusUnauthorized:
		header.Set("WWW-Authenticate", `Basic realm="dorisgo"`)
	case http.StatusServiceUnavailable:
		// An operator takes longer, and senders would use up their retries if this replaced their own backoff.
		if len(reply.Refusals) == 0 || reply.Refusals[0].Reason == ReasonUnavailable {
			header.Set("Retry-After", "1")
		}
	}
	if reply.ContentType != "" {
		header.Set("Content-Type", reply.ContentType)
		header.Set("Content-Length", strconv.Itoa(len(reply.Body)))
	}
	w.WriteHeader(int(reply.Status))
	_, _ = w.Write(reply.Body) // a client that is gone needs no answer
}
