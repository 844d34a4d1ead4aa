package fe

import (
	"context"
	"net/http"
	"time"

	"dorisgo/doriserr"
	fehttp "dorisgo/fe/http"
	feiceberg "dorisgo/fe/iceberg"
	"dorisgo/internal/s3serve"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// askTime bounds another frontend's answer to a request to the Iceberg catalog.
const askTime = 20 * time.Second

// startIceberg starts the Iceberg catalog. Unless closed is empty, it refuses every request for that reason.
func (n *Node) startIceberg(closed string, access func(*http.Request, s3serve.Grant) (s3serve.Access, error)) *feiceberg.Catalog {
	catalog := feiceberg.New(feiceberg.Config{
		Catalog: n.catalog, Guard: n.guard, Files: n.dispatch, Node: s3serve.FrontendNode(n.Raft.ID()), Secrets: n.cfg.Pool.Self().TicketKeys,
		Host: n.cfg.Host, Access: access, AskOthers: n.askOthers, FromOther: fehttp.IsDelegated, Audit: n.cfg.Audit, Logins: n.audit, Logger: n.log,
		Admit: func(r *http.Request) error {
			if closed != "" {
				return doriserr.New(doriserr.AccessDenied, "The Iceberg catalog is off: %s", closed)
			}
			if n.MySQL.CheckTransport(r.TLS != nil) != nil {
				return doriserr.New(doriserr.AccessDenied, "require_secure_transport is true: the Iceberg catalog answers only over HTTPS (enable_https)")
			}
			return n.readiness.open()
		},
	})
	n.iceberg.Store(catalog)
	n.wg.Go(func() { catalog.Run(n.ctx) })
	return catalog
}

// askOthers returns the first success with which another live frontend answers a request, or nil.
func (n *Node) askOthers(r *http.Request, body []byte) *fepb.RedirectReply {
	all := meta.Read(n.Raft, (*meta.State).Frontends)
	q := fehttp.Delegated(r)
	q.Body = body
	// Just after a start or a join, a healthy frontend may not have been heard from. It is asked last.
	var alive, unheard []*meta.Frontend
	for _, f := range all {
		switch seen, answers := n.members.Load().Seen(f.ID); {
		case f.ID == n.Raft.ID():
		case answers:
			alive = append(alive, f)
		case seen.At.IsZero():
			unheard = append(unheard, f)
		}
	}
	for _, f := range append(alive, unheard...) {
		reply, err := n.ask(r.Context(), f, q)
		if err != nil {
			n.log.Warn("a frontend does not answer a request to the Iceberg catalog", "frontend", f.ID, "err", err)
		} else if reply.Status < http.StatusMultipleChoices {
			return reply
		}
	}
	return nil
}

func (n *Node) ask(ctx context.Context, f *meta.Frontend, q *fepb.RedirectRequest) (*fepb.RedirectReply, error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	return n.clientOf(f).Redirect(ctx, q)
}
