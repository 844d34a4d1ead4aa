package feiceberg

import (
	"encoding/base64"
	"io"
	"slices"
	"strconv"

	"dorisgo/internal/tcp"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// defaultPage is the size of a page of names if the client gives no pageSize.
const defaultPage = 1000

// database finds one that SHOW DATABASES shows to the user. Others do not exist.
func (c *Catalog) database(q *call, name string) (db *meta.Database, err error) {
	c.cfg.Catalog.View(func(st *meta.State) { db = st.DatabaseByName(name) })
	if db == nil || !q.rights.See(meta.Scope{DB: name}) {
		return nil, noNamespace.because("Namespace does not exist: %.200s", name)
	}
	return db, nil
}

// table finds the table of a request's path, if the user may read it.
func (c *Catalog) table(q *call) (*meta.Table, error) {
	on := meta.Scope{DB: q.PathValue("namespace"), Table: q.PathValue("table")}
	_, t := c.cfg.Catalog.Relation(on.DB, on.Table)
	return t, c.checkReadable(q, t, on)
}

// tableByID is table for one that may have been renamed since it had the name in the path.
func (c *Catalog) tableByID(q *call, id int64) (t *meta.Table, err error) {
	var on meta.Scope
	c.cfg.Catalog.View(func(st *meta.State) {
		if t = st.Table(id); t != nil {
			on = meta.Scope{DB: st.Database(t.DBID).Name, Table: t.Name}
		}
	})
	return t, c.checkReadable(q, t, on)
}

// checkReadable tells no more of a table, which may be nil, than SHOW TABLES does.
func (c *Catalog) checkReadable(q *call, t *meta.Table, on meta.Scope) error {
	switch {
	case t == nil || !q.rights.See(on):
		return noTable.because("Table does not exist: %.200s.%.200s", q.PathValue("namespace"), q.PathValue("table"))
	case t.View != nil:
		return noTable.because("%s.%s is a view, which has no files: read its tables, or query it with SQL", on.DB, on.Table)
	}
	return priv.For("SELECT").Check(c.cfg.Catalog.Snapshot(), priv.Who{User: q.user.Name, Host: tcp.Host(q.RemoteAddr)}, on)
}

func (c *Catalog) listNamespaces(q *call) (reply, error) {
	var names []string
	if parent := q.URL.Query().Get("parent"); parent == "" {
		c.cfg.Catalog.View(func(st *meta.State) {
			for _, db := range st.Databases() {
				names = append(names, db.Name)
			}
		})
	} else if _, err := c.database(q, parent); err != nil {
		return reply{}, err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !q.rights.See(meta.Scope{DB: name}) })
	return page(q, "namespaces", names, func(name string) any { return []string{name} })
}

func (c *Catalog) loadNamespace(q *call) (reply, error) {
	name := q.PathValue("namespace")
	_, err := c.database(q, name)
	return ok(object{"namespace": []string{name}, "properties": object{}}), err
}

func (c *Catalog) namespaceExists(q *call) (reply, error) {
	_, err := c.database(q, q.PathValue("namespace"))
	return noContent, err
}

func (c *Catalog) listTables(q *call) (reply, error) {
	db, err := c.database(q, q.PathValue("namespace"))
	if err != nil {
		return reply{}, err
	}
	var names []string
	for _, t := range c.cfg.Catalog.Tables(db.ID) {
		if t.View == nil && !t.IsHistory && q.rights.Allow(priv.Select, meta.Scope{DB: db.Name, Table: t.Name}) {
			names = append(names, t.Name)
		}
	}
	return page(q, "identifiers", names, func(name string) any { return object{"namespace": []string{db.Name}, "name": name} })
}

func (c *Catalog) tableExists(q *call) (reply, error) {
	_, err := c.table(q)
	return noContent, err
}

// reportMetrics takes an engine's report on a scan, and keeps nothing of it.
func (c *Catalog) reportMetrics(q *call) (reply, error) {
	_, err := c.table(q)
	_, _ = io.Copy(io.Discard, q.Body) // so that the connection can be reused
	return noContent, err
}

// listViews lists none: views are in a dialect that no engine reads.
func (c *Catalog) listViews(q *call) (reply, error) {
	_, err := c.database(q, q.PathValue("namespace"))
	return ok(object{"identifiers": []object{}}), err
}

func (c *Catalog) loadView(q *call) (reply, error) {
	return reply{}, noView.because("View does not exist: %.200s.%.200s", q.PathValue("namespace"), q.PathValue("view"))
}

// page answers with the part of a list that the request asks for. A page token is the last name
// of the page before, so that it stays right while names come and go.
func page(q *call, key string, names []string, item func(name string) any) (reply, error) {
	slices.Sort(names)
	body, query := object{}, q.URL.Query()
	if query.Has("pageToken") {
		after, err := base64.RawURLEncoding.DecodeString(query.Get("pageToken"))
		if err != nil {
			return reply{}, badRequest.because("pageToken must be empty, or the next-page-token of a reply")
		}
		size := defaultPage
		if query.Has("pageSize") {
			if size, err = strconv.Atoi(query.Get("pageSize")); err != nil || size < 1 {
				return reply{}, badRequest.because("pageSize must be a positive number")
			}
		}
		if names = slices.DeleteFunc(names, func(name string) bool { return name <= string(after) }); len(names) > size {
			names = names[:size]
			body["next-page-token"] = base64.RawURLEncoding.EncodeToString([]byte(names[size-1]))
		}
	}
	items := make([]any, len(names))
	for i, name := range names {
		items[i] = item(name)
	}
	body[key] = items
	return ok(body), nil
}
