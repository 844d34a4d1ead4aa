package fe

import (
	"context"
	"io/fs"

	fehttp "dorisgo/fe/http"
	"dorisgo/internal/s3serve"
	"dorisgo/meta"
	"dorisgo/raftfsm"
	"dorisgo/rpc/peer"
)

// objects are the S3 objects of the whole cluster, as this frontend serves them.
type objects struct{ n *Node }

// Open implements s3serve.Store. A path names a node by its id, and only the catalog says where that is.
func (o objects) Open(ctx context.Context, p s3serve.Path) (s3serve.Object, error) {
	if p.Node == s3serve.FrontendNode(o.n.Raft.ID()) {
		return ownObjects(o).Open(ctx, p)
	}
	be, fe := o.owner(p)
	if be == nil && fe == nil { // it may have joined a moment ago
		if err := o.n.Raft.TryCatchUp(ctx); err != nil {
			return nil, err
		}
		be, fe = o.owner(p)
	}
	switch {
	case be != nil:
		return o.n.Backends.OpenObject(ctx, be, p)
	case fe != nil && fe.RPCAddr != "":
		return s3serve.OpenRemote(ctx, o.n.cfg.Pool, peer.Node{UUID: fe.ID, Addr: fe.RPCAddr}, p)
	}
	return nil, fs.ErrNotExist
}

func (o objects) owner(p s3serve.Path) (be *meta.Backend, fe *meta.Frontend) {
	o.n.Raft.View(func(st *meta.State) {
		if id, ok := p.Backend(); ok {
			be = st.Backend(id)
		} else if id, ok := p.Frontend(); ok {
			fe = st.Frontend(id)
		}
	})
	return be, fe
}

// ownObjects is empty until there is a store: other frontends may ask before the HTTP port opens.
type ownObjects struct{ n *Node }

// Open implements s3serve.Store.
func (o ownObjects) Open(ctx context.Context, p s3serve.Path) (s3serve.Object, error) {
	store := o.n.iceberg.Load()
	if store == nil {
		return nil, fs.ErrNotExist
	}
	return store.Open(ctx, p)
}

// keyCatalog is the metadata as S3 keys are checked against it.
type keyCatalog struct{ raft *raftfsm.Node }

// User implements s3serve.Catalog.
func (c keyCatalog) User(name string) (u *meta.User) {
	c.raft.View(func(st *meta.State) { u = st.User(name) })
	return u
}

// Role implements s3serve.Catalog.
func (c keyCatalog) Role(name string) (r *meta.Role) {
	c.raft.View(func(st *meta.State) { r = st.Role(name) })
	return r
}

// TableName implements s3serve.Catalog.
func (c keyCatalog) TableName(id int64) (name meta.Scope, ok bool) {
	c.raft.View(func(st *meta.State) {
		if t := st.Table(id); t != nil && st.Database(t.DBID) != nil {
			name, ok = meta.Scope{DB: st.Database(t.DBID).Name, Table: t.Name}, true
		}
	})
	return name, ok
}

// CatchUp implements s3serve.Catalog.
func (c keyCatalog) CatchUp(ctx context.Context) error { return c.raft.TryCatchUp(ctx) }

// backendRoutes are the HTTP addresses of all backends, by id.
func (n *Node) backendRoutes() map[int64]fehttp.Route {
	routes := map[int64]fehttp.Route{}
	n.Raft.View(func(st *meta.State) {
		for _, b := range st.Backends() {
			routes[b.ID] = routeTo(b)
		}
	})
	return routes
}
