package translate

import (
	"fmt"
	"strings"

	"dorisgo/meta"
	"dorisgo/sql/logical"
)

// historyName is what the texts of this file call a history table. No table can have it.
const historyName = "/history"

// baseCatalog is the Catalog of a materialized view, in which every name but historyName means its table.
type baseCatalog struct{ base, history *meta.Table }

// Table implements Catalog.
func (c baseCatalog) Table(_, name string) (*meta.Table, bool) {
	if name == historyName {
		return c.history, true
	}
	return c.base, true
}

// historyRows is the query for the partial aggregates that a history table holds.
func historyRows(h *meta.History) string {
	names := make([]string, len(h.Columns))
	for i, c := range h.Columns {
		names[i] = backquoted(c.Name)
	}
	return "SELECT " + strings.Join(names, ", ") + " FROM " + backquoted(historyName)
}

// withHistory is viewQuery for a materialized view that has a history.
func (b *binder) withHistory(db string, v *meta.Table) *logical.Query {
	h, env := v.History(), b.env.ofMaterialized(db, v)
	c := baseCatalog{new(*v.Base), h.Table(v.Name + meta.HistorySuffix)}
	c.base.WithHistory.HistoryID, c.history.WithHistory.HistoryID, c.history.DBID, env.Catalog = h.TableID, h.TableID, v.DBID, c
	// These partitions serve estimates and EXPLAIN. The plan takes them again, from one state.
	c.base.Partitions = v.Base.WithPending(h.TableID)
	if b.env.ViewCatalog != nil {
		if stored, _ := b.env.ViewCatalog.Table(db, c.history.Name); stored != nil {
			c.history.Partitions = stored.Partitions
		}
	}
	if h.Gap != "" {
		b.rules.Warnings = append(b.rules.Warnings, fmt.Sprintf("materialized view '%s' lacks the rows of partitions that were erased to free a full disk, "+
			"last of %s: set its ttl again to end this warning", v.Name, h.Gap))
	}
	return b.queryIn(env, "WITH partials AS ("+h.Partial+" UNION ALL "+historyRows(h)+") "+h.Final)
}

// HistoryCopy is the query for the rows of a new partition of a view's history table, which all begin with
// a number. They come from one expired partition of the view's table, or from several of the history table.
func HistoryCopy(v, history *meta.Table, number int64, from []*meta.Partition, level func() uint32) (_ *Translated, err error) {
	defer catch(&err)
	env, c, rows := (&Env{FeatureLevel: level}).ofMaterialized("db", v), baseCatalog{new(*v.Base), history}, v.History().Partial
	c.base.WithHistory, env.Catalog = meta.HistoryRead{HistoryID: history.ID, Only: from[0].ID}, c
	if len(from) > 1 {
		names := make([]string, len(from))
		for i, p := range from {
			names[i] = p.Name
		}
		rows = historyRows(v.History()) + " PARTITION (" + nameList("", names) + ")"
	}
	return Select(fmt.Sprintf("SELECT %d, partials.* FROM (%s) AS partials", number, rows), env)
}

// NewHistory returns the History for a materialized view, and the query that has its Columns.
func NewHistory(v *meta.Table, ttl string, level func() uint32) (h *meta.History, partial *Translated, err error) {
	defer catch(&err)
	h = &meta.History{TTL: ttl}
	h.Partial, h.Final, err = SplitView(v)
	check(err)
	return h, must(Select(h.Partial, (&Env{FeatureLevel: level}).ofMaterialized("db", v))), nil
}
