package fe

import (
	"dorisgo/fe/promql"
	"dorisgo/meta"
)

// PromQL serves Prometheus' query API.
func (n *Node) PromQL() *promql.API {
	return &promql.API{Logger: n.log, Find: func(db, table string) (t *meta.Table) {
		n.Raft.View(func(st *meta.State) {
			if d := st.DatabaseByName(db); d != nil {
				t = st.Relation(d.ID, table)
			}
		})
		return t
	}}
}
