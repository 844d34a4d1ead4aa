package lint

// coldMutations break the rules of cold partitions.
var coldMutations = []mutation{
	{"one-replica-uploads: the object is read back", "storage/cold/client.go", `!slices.Equal(back.Blocks, sums.Blocks)`, `false`, "storage", "TestCold"},
	{"the-others-adopt: only objects that exist", "storage/clone.go", `p.e.checkObjects(ctx, c.Rowsets)`, `p.e.checkObjects(ctx, nil)`, "storage", "TestCold"},
	{"the-others-adopt: replayed runs are stored", "storage/replica/clone.go", `runs.Apply = c.Index.Apply`, ``, "storage", "TestWritesOvertakeAUniqueAdoption"},
	{"no-publish-reads-an-object: partial updates are refused", "storage/cool.go", `case state.Files > 0 && rs.Partial():`, `case state.Files < 0:`, "storage", "TestPartialUpdatesAndCooling"},
	{"one-replica-compacts: bounds rule out only what they must", "storage/rowio/cold_deletes.go", `return compare(most, 0) < 0`, `return compare(most, 0) <= 0`, "storage", "TestColdCompaction"},
	{"a-day-after-the-last-use: all replicas answer", "fe/cooling/collect.go", `if absent != nil {`, `if false {`, "fe/cooling", "TestWhenColdFilesAreCompacted"},
	{"a-day-after-the-last-use: readers count", "storage/cold/collect.go", ` && !slices.Contains(census.Held, id)`, ``, "storage/cold", "TestCollect"},
	{"only-go-reads-an-object: each block is checked", "storage/cold/file.go", `!bytes.Equal(got.Blocks, sums)`, `!bytes.Equal(sums, sums)`, "storage", "TestCold"},
	{"a-day-after-the-erasure: not before", "meta/cold_folder.go", `>= ErasedGrace.Milliseconds()`, `>= 0`, "meta", "TestStoragePolicies"},
	{"only-the-owner-deletes: a copy knows itself", "meta/cold_folder.go", `f.Directory != c.Directory`, `false`, "fe/cooling", "TestOnlyTheOwnerDeletes"},
	{"only-the-owner-deletes: tokens are renewed", "fe/cooling/folder.go", `now.Add(tokenLife)`, `now.Add(1000 * tokenLife)`, "fe/cooling", "TestOnlyTheOwnerDeletes"},
}
