// Package storage keeps the tablets of one BE.
//
// A BE has storage roots; each is a directory with an identity, a lock, one
// Pebble and Parquet files, and a tablet lives in one root. The byte formats are
// docs/internals/format/storage.md and docs/internals/format/rowset.md.
//
// The life of a rowset, what one transaction wrote into one tablet:
//
//	WritePending   durable under its transaction: inline in Pebble, or a file
//	Publish        live at the version that the commit gave; durable a little
//	               later, see Partitions; Abort removes it instead
//	Clone          what a replica missed comes from another BE, under new ids
//	Flush          many inline ones become one Parquet file that covers a…b
//	Scrub          data are compared with their checksums
//	Checksum       rows are summed up, to be compared with other replicas'
//	Sweep          what was replaced goes, once no reader can need it
//
// Invariants, with the test that fails without each (docs/internals/protocol/commit.md has the
// reasons):
//
//   - What WritePending returned is there after a crash; what was published is
//     there as published or as pending, never half, and Partitions never
//     says more than what survives (TestCrash).
//   - Nothing pending is removed but by Abort, by a publish that decided against
//     it, by a later owner, or by a drop (TestOwnerEpochs).
//   - A partition's versions are published without holes, each with an entry
//     that says which tablets got which rowsets; the same version with other
//     rowsets is a conflict (TestPublish).
//   - Each tablet is independent: one that lacks a version has a hole there,
//     publishes nothing above it and serves no read at or above it; the others
//     continue (TestHoles, TestModel).
//   - A clone switches in by one batch what was verified, or nothing (TestCloneRefuses,
//     TestCloneCrash).
//   - A tablet whose replica was removed is not taken for one that never had rows
//     (TestRemoveReplica).
//   - A rowset whose data does not match its record is never read again once that
//     was noticed (TestDamage).
//   - A snapshot reads the same rows as long as it is open (TestModel).
//   - A file is durable before a record names it, is removed only after a
//     durable decision, and an unknown one goes to the trash (TestTrace, TestUnknownFiles).
//   - A root whose Pebble is new or foreign is not opened (TestOpenRefuses), nor one whose Pebble is missing,
//     unless the operator accepts that (TestOpenGivesUpALostStoreOnlyOnRequest).
//   - After a failed fsync nothing is tried again: a root whose Pebble met one
//     is out of service (TestFaults).
//   - A root that goes out of service is abandoned while there is another; of what
//     several roots claim the newest counts (TestLoseRoot).
//   - A UNIQUE tablet shows the same rows at a version on every replica, whatever each
//     has merged, swept or cloned (TestUniqueModel, TestUniqueCrash).
//   - Damage in Pebble costs the replicas that it touches, never a wrong answer or a
//     Parquet file (TestDamagedPebble, TestRepairCrash).
//   - Pebble never meets a full disk (TestDiskFull).
//
// Start with Engine, then pending.go, placement.go, publish.go, holes.go and snapshot.go.
// UNIQUE tablets add upsert.go, lookup.go, keyruns.go and reindex.go.
//
// The engine orders transactions and versions. It builds on these packages:
//
//	replica     one tablet here: its rowsets, their flushes and compactions, and its readers
//	disk        the storage roots: identity, Pebble, free space, trash
//	record      the keys and records in that Pebble; rowset has those of rowsets
//	tablet      the rowsets of one tablet by version, and which of them to merge
//	pk          the key index of a UNIQUE tablet
//	keyrun      the sorted runs that have the entries of a large key index
//	rowfile     rows to Parquet files and back
//	rowio       reads, merges and checks the rows of a tablet's rowsets, without locks
//	compaction  when to merge, and how much to slow down loads
//	mend        repairs Pebble's files, and repair makes a root's records and files agree
//	salvage     gives up the damaged rows of a tablet without a sound replica
//
// Two more build on the engine: clone copies a tablet to another backend or a backup, and
// export offers it to Iceberg's readers.
package storage
