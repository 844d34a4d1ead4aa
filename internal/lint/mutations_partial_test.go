package lint

// partialMutations break the rules of DELETE by predicate and of partial updates.
var partialMutations = []mutation{
	{"delete-predicates: a DELETE spares newer rows", "storage/tablet/deletes.go", `d.Predicates[i:]`, `d.Predicates[i*0:]`, "storage", "TestDeletesModel"},
	{"delete-predicates: a DELETE stays while it is needed", "storage/tablet/replace.go", `rs.End > clean`, `rs.End > upTo`, "storage", "TestDeletesModel"},
	{"delete-predicates: only visible DELETEs are merged", "storage/replica/merge.go", `max(t.mergeLimit(), t.graph.Purged())`, `t.graph.Last()`, "storage", "TestDeletesModel"},
	{"delete-predicates: no read below a merged DELETE", "storage/replica/merge.go", `out.Purged = max(d.Last(), t.graph.Purged())`, ``, "storage", "TestDeletesModel"},
	{"delete-predicates: a clone keeps nothing unpurged", "storage/tablet/clone.go", `max(rs.End, rs.Purged)`, `rs.End`, "storage", "TestDeletesModel"},
	{"delete-predicates: a file with matches is not clean", "storage/replica/compact.go", `case left < rs.Rows:`, `case left == 0:`, "storage", "TestDeletesModel"},

	{"acknowledged-rows-first: also before a partial update", "txnmgr/earlier.go", `Read: true`, `Read: false`, "test/testcluster", "TestPartialInserts"},

	{"partial-updates: no group is passed", "meta/txn/order.go", `r.Partial || r.Unranked`, `r.Unranked`, "meta", "TestAPartialUpdatePassesNoGroup"},
	{"partial-updates: a draft checks its keys", "be/write/partial_draft.go", `slices.Contains(isNew[:n], true)`, `slices.Contains(isNew[:0], true)`, "test/sim", "TestPartialUpdatesShareDrafts"},
	{"partial-updates: a deleted row is not revived", "storage/pk/partial.go", `!live && given[n] == rowset.OnlyUpdate`, `false`, "storage", "TestPartialModel"},
	{"partial-updates: a delete passes no values on", "storage/pk/partial.go", `m.rows.Col(m.sign).Int64(row) == 0`, `true`, "storage", "TestPartialModel"},
	{"partial-updates: but for its sequence value", "storage/pk/partial.go", ` || inherits && i == m.sequence`, ``, "storage", "TestPartialModel"},
	{"partial-updates: a lower sequence value changes nothing", "storage/pk/partial.go", `highest) < 0`, `highest) < -1`, "storage", "TestPartialModel"},
	{"partial-updates: the log says what is forgotten", "storage/pk/partial.go", `p.forgotten(holder)`, `false`, "storage", "TestPartialModel"},
	{"partial-updates: an equal hash is not the old row", "storage/tablescan/fetch.go", `m != 1`, `m < 1`, "storage/tablescan", "TestFetchWithEqualHashes"},
	{"partial-updates: a step ends with its key", "storage/rowio/partial.go", `to-1, to) == 0`, `to-1, to) == 2`, "storage", "TestPartialModel"},
	{"partial-updates: pending files outlast the publish", "storage/publish.go", `Store.RemoveOnceDurable(&rs.Record)`, `Store.Remove(rs.ID)`, "storage", "TestPartialFiles"},
}
