package lint

// uniqueMutations break the rules of merge-on-write (docs/protocol.md, H22).
var uniqueMutations = []mutation{
	{"pk: the sequence decides", "storage/pk/publish.go", `if sequence >= 0 {`, `if false {`, "storage/pk", "TestModel"},
	{"pk: the later of equals wins", "storage/pk/publish.go", `old.countsAs)) >= 0`, `old.countsAs)) > 0`, "storage/pk", "TestModel"},
	{"pk: a NULL sequence is the lowest", "storage/pk/key.go", `case c.IsNull(row):`, `case false:`, "storage/pk", "TestModel"},
	{"pk: half a publish is taken back", "storage/pk/publish.go", `, x.undo()`, `, nil`, "storage/pk", "TestModel"},
	{"pk: to before its first part", "storage/pk/publish.go", `if from.Version == p.v.Number {`, `if false {`, "storage/pk", "TestModel"},
	{"pk: the log says what is forgotten", "storage/pk/publish.go", `|| p.forgotten(old) `, ``, "storage/pk", "TestModel"},
	{"pk: no delete goes early", "storage/pk/publish.go", `p.forgotten(c.to)`, `c.to.deleted`, "storage/pk", "TestModel"},
	{"pk: a version may count as older", "storage/pk/publish.go", `cmp.Or(v.CountsAs, v.Number)`, `v.Number`, "storage/pk", "TestModel"},
	{"pk: a new loser is marked", "storage/pk/publish.go", `if !wins || e.deleted {`, `if e.deleted {`, "storage/pk", "TestModel"},

	{"H22: later marks do not apply", "storage/dead.go", `x.Dead(db, 0, version,`, `x.Dead(db, 0, version+1,`, "storage", "TestUniqueModel"},
	{"H22: no read below purged", "storage/tablet/graph.go", `max(rs.End, rs.Purged)`, `rs.End`, "storage", "TestUniqueModel"},
	{"H22: marks go with the inputs", "storage/dead.go", `t.graph.Oldest()`, `slices.Collect(t.graph.Live())`, "storage", "TestUniqueModel"},
	{"H22: addresses have their part", "storage/dead.go", `rs.Seq, position+i)`, `0, position+i)`, "storage", "TestUniqueModel"},
	{"H22: no purge past visible", "storage/dead.go", `max(e.mergeLimit(t), out.End)`, `t.graph.Last()`, "storage", "TestUniqueModel"},
	{"H22: a late version keeps its rank", "storage/records.go", `if r.countsAs != 0 || r.forget != 0 {`, `if false {`, "storage", "TestUniqueModel"},
	{"H22: a clone brings marks", "storage/pk/index.go", `scan(r, x.Prefix, `, `scan(r, x.key(sectionDeletes, nil), `, "storage", "TestUniqueModel"},
	{"H22: a clone names its generation", "storage/cloneindex.go", `encodeIndexGen(t.indexGen+1)`, `encodeIndexGen(t.indexGen)`, "storage", "TestUniqueCrash"},
	{"H22: a clone keeps no rowset", "storage/clonesource.go", `new(t.index(t.indexGen)), nil`, `new(t.index(t.indexGen)), ends[:]`, "storage", "TestUniqueModel"},
	{"H22: nothing above a hole", "storage/upsert.go", `t.hole == 0 && `, ``, "storage", "TestUniqueModel"},
	{"H22: dead rows are not summed", "storage/checksum.go", `s.rowsets[i:i+1], s.dead)`, `s.rowsets[i:i+1], nil)`, "storage", "TestUniqueModel"},
}
