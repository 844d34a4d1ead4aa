package lint

// These mutations leave a cluster in trouble, which the simulation finds by following the status, or in a named case.
func init() {
	for _, m := range []struct{ rule, file, old, new, trouble string }{
		{"replicas leave a backend that refuses writes", "fe/tabletsched/plan.go", `p.in.Beats[r.BackendID].Shortage > 0`, `false`, "another_program_fills_a_disk"},
		{"replicas leave a disk above the watermark", "fe/tabletsched/balance.go", `b.relieveAll()`, ``, "loads_fill_a_disk"},
		{"moves under way count towards the watermark", "fe/tabletsched/capacity.go", `beat.AvailBytes -= p.incoming[b.ID] + bytes`, ``, "a_small_disk_joins"},
		{"the status counts no replica that cannot be reached", "fe/show/proc.go", `broken := s.brokenBackends()`, `var broken map[int64]backends.Fault`, "backends_cannot_be_dialled"},
	} {
		mutations = append(mutations, mutation{"recovery: " + m.rule, m.file, m.old, m.new, "test/sim", "TestTheStatusLeadsOutOfTrouble/" + m.trouble})
	}
	mutations = append(mutations, []mutation{
		{"recovery: a replay does not sleep through a repair", "groupcommit/replay.go", `p.tried, p.due = time.Now(), time.Now().Add(pause)`,
			`p.due = time.Now().Add(m.opts.ReplayRetryInterval << p.attempts)
	p.tried = p.due`, "test/sim", "TestAReplayEndsSoonAfterARepair"},
		{"recovery: a replay keeps its turn", "groupcommit/replay.go", ` || p.isBehind()`, ``, "groupcommit", "TestAReplayThatHasAskedWaitsForItsTurn"},
		{"recovery: a full disk gives up the files of moved replicas", "storage/remove.go", `t.Root.Exhausted() &&`, `false &&`, "test/sim", "TestABackendThatStartsOnAFullDiskMakesRoom"},
	}...)
}
