package fe

import (
	"net/http"

	"dorisgo/fe/page"
)

// Page serves the web page.
func (n *Node) Page() http.Handler {
	p := page.New(page.Config{Exec: n.Exec, MySQL: n.MySQL, Open: n.standing.open, Sign: n.cfg.Pool.Self().Sign, Logger: n.log})
	n.http.RegisterOnShutdown(p.EndStreams)
	return p
}
