package be

import (
	"context"
	"io/fs"
	"net/http"

	"dorisgo/be/catalog"
	"dorisgo/be/write"
	"dorisgo/internal/s3serve"
	"dorisgo/meta"
)

// offerObjects lets frontends relay the pinned files, and returns what serves them to clients.
func (n *Node) offerObjects(pinned s3serve.Store) http.Handler {
	own := ownObjects{s3serve.BackendNode(n.ID), pinned}
	s3serve.Offer(n.rpc, own)
	server := s3serve.New(s3serve.Options{Store: own, Catalog: keyCatalog{n.Catalog, n.Resolver}, Secrets: n.cfg.Pool.Self().TicketKeys, Refused: n.audit.Login, Logger: n.log})
	n.Metrics.Registry().MustRegister(server)
	return server
}

// ownObjects restricts a store to the paths of one node.
type ownObjects struct {
	node  string
	store s3serve.Store
}

// Open implements s3serve.Store.
func (o ownObjects) Open(ctx context.Context, p s3serve.Path) (s3serve.Object, error) {
	if p.Node != o.node {
		return nil, fs.ErrNotExist
	}
	return o.store.Open(ctx, p)
}

// keyCatalog is the copy of the catalog as S3 keys are checked against it.
type keyCatalog struct {
	*catalog.Catalog
	resolver *write.Resolver
}

// TableName implements s3serve.Catalog.
func (c keyCatalog) TableName(id int64) (name meta.Scope, ok bool) {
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
func (c keyCatalog) CatchUp(ctx context.Context) error { return c.resolver.CatchUp(ctx) }
