package lint

// Each of these mutations is for one of the simulation's checks to find.
func init() {
	for _, m := range []struct{ rule, file, old, new string }{
		{"acknowledged rows are there", "groupcommit/wal/writer.go", `if w.m.opts.NoSync {`, `if true {`},
		{"and only once", "groupcommit/replay.go", `owner.Claim = tokens.claim()`, ``},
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
	// Few random runs get this far: a group can be passed only if it has no witness.
	mutations = append(mutations, mutation{"sim: the later write wins", "txnmgr/order.go", `CountsAs: pc.CountsAs, `, ``, "test/sim", "TestALaterWriteBeatsTheWALOfADeadBackend"})
}
