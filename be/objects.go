package be

import (
	"context"
	"net/http"

	"dorisgo/be/catalog"
	"dorisgo/be/write"
	"dorisgo/internal/s3serve"
	"dorisgo/meta"
)

// offerObjects lets frontends relay the pinned files, and returns what serves them to clients.
func (n *Node) offerObjects() http.Handler {
	s3serve.Offer(n.rpc, n.Pins)
	server := s3serve.New(s3serve.Options{Store: n.Pins, Catalog: readersCatalog{n.Catalog, n.Resolver}, Secrets: n.cfg.Pool.Self().TicketKeys, Refused: n.audit.Login, Logger: n.log})
	n.Metrics.Registry().MustRegister(server)
	return server
}

// readersCatalog is the copy of the catalog as S3 keys and the tickets of scans are checked against it.
type readersCatalog struct {
	*catalog.Catalog
	resolver *write.Resolver
}

// TableName implements s3serve.Catalog.
func (c readersCatalog) TableName(id int64) (name meta.Scope, ok bool) {
	t, ok := c.TableByID(id)
	if !ok {
		return name, false
	}
	db, ok := c.DatabaseByID(t.DBID)
	if !ok {
		return name, false
	}
	return meta.Scope{DB: db.Name, Table: t.Name}, true
}

// CatchUp implements s3serve.Catalog.
func (c readersCatalog) CatchUp(ctx context.Context) error { return c.resolver.CatchUp(ctx) }

// Table implements scan.Catalog.
func (c readersCatalog) Table(db, name string) *meta.Table { return c.resolver.Find(db, name) }
