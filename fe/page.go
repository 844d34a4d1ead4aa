package fe

import (
	"net/http"

	fehttp "dorisgo/fe/http"
	"dorisgo/fe/page"
	"dorisgo/internal/retry"
)

// Page serves the web page.
func (n *Node) Page() http.Handler {
	api := fehttp.New(fehttp.Options{Frontend: n.HTTPFrontend(), Logger: n.log})
	p := page.New(page.Config{
		Catalog: n.catalog, Guard: n.guard, Show: n.show, Dispatch: n.dispatch, Backends: n.Backends, Host: n.cfg.Host,
		Sessions: n.MySQL, API: api, Open: n.readiness.open, Outage: n.outage, Sign: n.cfg.Pool.Self().Sign, Change: n.changer.Change,
		Audit: n.audit, Logger: n.log,
	})
	n.http.RegisterOnShutdown(p.EndStreams)
	n.wg.Go(func() {
		for retry.Sleep(n.ctx, page.RecordPause) {
			p.Record(n.ctx)
		}
	})
	return p
}
