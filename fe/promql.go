package fe

import (
	"dorisgo/fe/promql"
	"dorisgo/meta"
)

// PromQL serves Prometheus' query API.
func (n *Node) PromQL() *promql.API {
	return &promql.API{Logger: n.log, Find: func(db, table string) *meta.Table {
		_, t := n.catalog.Relation(db, table)
		return t
	}}
}
