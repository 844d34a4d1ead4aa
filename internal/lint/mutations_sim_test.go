package lint

// Each of these mutations is for one of the simulation's checks to find.
func init() {
	for _, m := range []struct{ rule, file, old, new string }{
		{"acknowledged rows are there", "groupcommit/wal/writer.go", `if w.m.opts.NoSync {`, `if true {`},
		{"refused loads are not", "fe/backends/backends.go", `	return nil, err
}

// Lookup`, `	return nil, errors.New("the load failed")
}

// Lookup`},
		{"no group record is left", "groupcommit/claim.go", "p.t.m.release(p.group)\n\tp.on(walGone)", "p.t.forget(p.group)\n\tp.on(walGone)"},
		{"replicas are equal", "storage/publish.go", `s.holed = append(s.holed, state)`, ``},
		{"metadata are equal", "raftfsm/fsm.go", `f.state, f.grown = s, 0`, `_, _ = s.Apply(s.Index(), &meta.CreateDatabase{Name: "stray"})
	f.state, f.grown = s, 0`},
	} {
		mutations = append(mutations, mutation{"sim: " + m.rule, m.file, m.old, m.new, "test/sim", "TestRandomFaults"})
	}
	// Not every seed draws these features.
	for _, m := range []struct{ rule, file, old, new string }{
		{"retention drops no partition too many", "fe/retention/rules.go", `k.Past(dated, now.Add(-ttl))`, `k.Past(dated, now.Add(24*time.Hour-ttl))`},
		{"a bound in bytes counts no dead rows", "fe/retention/size.go", `total := usageOf(m.table, local, m.of)`,
			`total := usage{counted: k.Reports.Size(local...).Bytes / int64(t.Props.ReplicationNum)}`},
		{"nor restored and recovered rows", "fe/retention/exempt.go", `case spared(t, p):
		return 0`, `case p.Kept:
		return bytes`},
		{"nor what an overwrite has added", "meta/overwrite.go", `s.refill(t, &p, old.Exemption.Counted)`, ``},
		{"no live cold object is deleted", "be/resources.go", `folder := b.FolderOf(r.PartitionId)`, `for _, id := range s.Engine.LivePartitions() {
			if live, _ := filestore.List(ctx, b.Store, b.FolderOf(id)); len(live) > 0 {
				r.PartitionId = id
			}
		}
		folder := b.FolderOf(r.PartitionId)`},
	} {
		mutations = append(mutations, mutation{"sim: " + m.rule, m.file, m.old, m.new, "test/sim", "TestEveryFeatureActs"})
	}
	for _, m := range []struct{ rule, old, new, test string }{
		{"a backend forgets deleted series", `seriesScope{day: day, epoch: t.Epoch,`, `seriesScope{day: day,`, "TestErasedSeriesAreStoredAgain"},
		{"a backend forgets dropped series", `w.last.partition = p.ID`, `w.last.partition = 1`, "TestDroppedSeriesAreStoredAgain"},
	} {
		mutations = append(mutations, mutation{"sim: " + m.rule, "be/directwrite/series.go", m.old, m.new, "test/sim", m.test})
	}
	// Few random runs commit a retry while the first try waits in a WAL.
	mutations = append(mutations, mutation{"sim: rows are there only once", "groupcommit/replay.go", `owner.Claim = tokens.claim()`, ``, "test/sim", "TestARetryReachesAnotherBackend"})
	// Few random runs swap a table while a frontend is cut off together with some backends.
	mutations = append(mutations, mutation{"sim: no load goes into a table that was swapped away", "raftfsm/read.go", `if !leased {`, `if !leased && false {`, "test/sim", "TestACutOffFrontendTakesNoLoad"})
	// Few random runs get this far: a group can be passed only if it has no witness.
	mutations = append(mutations, mutation{"sim: the later write wins", "txnmgr/order.go", `CountsAs: pc.CountsAs, `, ``, "test/sim", "TestALaterWriteBeatsTheWALOfADeadBackend"})
}
