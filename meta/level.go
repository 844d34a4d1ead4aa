package meta

import (
	"fmt"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/value"
)

// FeatureLevel is the newest feature level that this build knows.
//
// Frontends of two builds apply the same log, so what Apply answers, and what it does to
// the State, depends on the State's feature level and never on the build. To change it, to correct
// a mistake as well:
//
//  1. raise FeatureLevel and say here what the new level brings;
//  2. do it the new way only `if s.featureLevel >= N`, and keep the old way beside it;
//  3. propose no command, and write no field, of level N before State.FeatureLevel is N;
//  4. have recordLogs reach the new rules, and record logs at the new level:
//     go test ./meta -run TestRecordedLogs -record.
//
// A text that the State keeps is part of it: the reason of an abort, why a backend counts as dead. That of an error is not.
//
// Levels 1 to 7 are released, and so frozen (docs/releases.md): new rules take level 8.
// Level 1 is that of 0.1.0 and 0.2.0. Level 2 is that of 0.3.0, and brings:
//
//   - BUILD INDEX;
//   - tables in the recycle bin get new replicas and take the commits of their async groups;
//   - REPLACE WITH TABLE, temporary partitions and INSERT OVERWRITE;
//   - the open groups of a backend that is dropped by force are lost, not just aborted;
//   - an async group may have a witness, which keeps a second copy of its WAL;
//   - columns of type VARIANT, and tickets in the redirects of loads;
//   - replicas get a large rowset as its finished file, and its checksum is that of the file.
//
// Level 3 is that of 0.4.0, and brings:
//
//   - the publish log waits for a replica that a clone has completed;
//   - a new replica counts only once the loads that lack it are decided;
//   - a second phase succeeds on the replicas that are left of its first;
//   - a backup records the partitions that it is to save;
//   - an account records when it got its password;
//   - a small commit is VISIBLE at once, and a commit may begin the next transaction;
//   - commands of transactions share entries of the log;
//   - a table may bound its size;
//   - a salvage may supersede replicas;
//   - Routine Load.
//
// Level 4 is that of 0.5.0, and brings:
//
//   - a view that was made from the stored one replaces no later one;
//   - a column may hold instants (value.Type.IsInstant);
//   - materialized views;
//   - direct writes claim tables and columns for the names that senders use;
//   - neither retention nor the recycle bin removes a partition that a precommitted load has rows for;
//   - a table and a database may have a ttl, and a materialized view a history;
//   - dynamic_partition.end may be 0, and backends may take table leases;
//   - a frontend keeps the newest entries of its log in a file of their own;
//   - backends keep large key indexes in runs, with storage format 2;
//   - a table may have a series_key;
//   - a routine load may read a change feed or tombstones (routine.SinceLevel4).
//
// Level 5 is that of 0.6.0, and brings:
//
//   - a replica records that a clone has filled it;
//   - a partition in the recycle bin says whether retention dropped it;
//   - views can be renamed;
//   - a table that is partitioned by local times may have a partition.time_zone;
//   - a schema change may make a column NOT NULL;
//   - an inverted index may be spelled as a KEY;
//   - named locks;
//   - a table may have split_variants, and so files that older builds cannot read;
//   - a database may have quotas;
//   - nodes have a zone and a machine;
//   - users have limits, locks and rules for their passwords;
//   - a backend's report of lost writes counts even if it has never begun a transaction;
//   - a draft is begun and committed by one command, and may have several members;
//   - resources and storage policies.
//
// Level 6 is that of 0.7.0, and brings:
//
//   - a quota of replicas covers more buckets, and the hidden tables that follow their table;
//   - a table records that its dynamic partitions are held back;
//   - a cluster proves that it owns its folder in a resource, and records the partitions that it erases there;
//   - RESTORE adds partitions to an existing table;
//   - the types BITMAP and HLL, and their functions;
//   - frontends may have leases on the catalog.
//
// Level 7 is that of 0.8.0, and brings:
//
//   - a small direct write travels in one message, and a backend may forward an urgent load;
//   - partition.retention_bytes does not count what statements and compactions add (Exemption);
//   - read_own_writes = all can be set globally, and leaves empty groups open;
//   - a DELETE from a table of series raises its epoch, and labels wait for an overwrite of it;
//   - partial updates may be the members of a draft, and pass no async group;
//   - a restored partition keeps the time of its last write;
//   - a busy follower may have a lease on the catalog, even in a cluster without zones.
//
// Level 8 is not released yet, and brings:
//
//   - an overwrite may read its table, and commits wait while one is committed but not visible;
//   - an overwrite has no rows for a period that the history of a view has;
//   - a SUM column is widened without a rewrite, and one of FLOAT may become DOUBLE;
//   - a table remembers the chunks of files that it got;
//   - an account remembers the logins to the web page that have ended;
//   - a transaction may have DELETEs by predicate, in the same version as its rows;
//   - a commit may have derived tokens, and a label outlives its transaction;
//   - a running backend can report that the only WAL of a group is gone;
//   - a draft may bring its barrier, and full publish logs refuse the commits that wait for a dead backend;
//   - all nodes have a cluster token and encrypt, and backends check where a login comes from.
var FeatureLevel = 8 + uint32(len(trial))

// MinLevel is the floor: the lowest feature level at which this build serves. A node waits until older metadata
// has been raised to it (RaiseToFloor), so only Apply, which replays old logs, meets a lower one.
const MinLevel = 7

// LostWALLevel is the feature level from which a running backend can report that the only WAL of a group is gone.
const LostWALLevel = 8

// FullLogsLevel is the feature level from which a commit may be LogsFull.
const FullLogsLevel = 8

// ClosedLevel is the feature level from which no node dials without TLS, needs the empty cluster token, or redirects
// a client that has no password without a ticket in the query.
const ClosedLevel = 8

// ForwardLevel is the feature level from which a backend takes a small direct write in one message, and knows urgent loads.
const ForwardLevel = 7

// ReadAllLevel is the feature level from which every frontend knows read_own_writes = all, and every backend names its empty groups.
const ReadAllLevel = 7

// CatalogLeaseLevel is the feature level from which every leader respects leases on the catalog.
const CatalogLeaseLevel = 6

// BusyLeaseLevel is the feature level from which a new leader expects such leases in a cluster without zones too.
const BusyLeaseLevel = 7

// SetLevel is the feature level from which all nodes know BITMAP and HLL.
const SetLevel = 6

// SeriesLevel is the feature level from which a table may have Properties.SeriesKey.
const SeriesLevel = 4

// SplitLevel is the feature level from which a table may have Properties.SplitVariants.
const SplitLevel = 5

// InstantLevel is the feature level from which a column may hold instants.
const InstantLevel = 4

// RetentionZoneLevel is the feature level from which a table that is partitioned by local times may have a Dynamic.PeriodZone.
const RetentionZoneLevel = 5

// KeySpellingLevel is the feature level from which all nodes know that a KEY may be an inverted index.
const KeySpellingLevel = 5

// notNullLevel is the feature level from which a column may become NOT NULL.
const notNullLevel = 5

// trial is one byte in a build that stands for the next release in the chaos test: it knows
// one level more, which brings nothing but commands that older builds cannot read. The
// linker sets it (make next).
var trial string

// checkLevel refuses a level that this build does not know: it would decide
// otherwise than the others do.
func checkLevel(level uint32) error {
	if level > FeatureLevel {
		return fmt.Errorf("the cluster uses features of level %d, this build knows up to %d: start a newer one", level, FeatureLevel)
	}
	return nil
}

// BelowFloor says why a node with this floor serves nothing in a cluster at this level, and what to do.
func BelowFloor(level, floor uint32) string {
	return fmt.Sprintf("the cluster is at feature level %d, and this build serves only from level %d on: "+
		"stop all nodes and upgrade them together, or go back to the earlier release on this node", level, floor)
}

// Admits refuses a node whose build does not know what the cluster uses. known is its
// newest level.
func (s *State) Admits(version string, known uint32) error {
	if known = max(known, 1); known < s.featureLevel {
		return doriserr.New(doriserr.Conflict, "this cluster uses features of level %d, build %s knows up to %d: start a newer one", s.featureLevel, version, known)
	}
	return nil
}

// MayRaise reports why the cluster's feature level must not become this one yet.
func (s *State) MayRaise(level uint32) error {
	if s.config[ConfigHoldLevel] == "true" {
		return doriserr.New(doriserr.Blocked, "%s is set", ConfigHoldLevel)
	}
	for _, f := range s.Frontends() {
		if max(f.FeatureLevel, 1) < level && !f.Expected() {
			return doriserr.New(doriserr.Blocked, "frontend %s (%s) runs build %s, which does not know level %d", f.ID, f.Host, f.Version, level)
		}
	}
	for _, b := range s.Backends() {
		if max(b.FeatureLevel, 1) < level {
			return doriserr.New(doriserr.Blocked, "backend %d (%s) runs build %s, which does not know level %d", b.ID, b.Host, b.Version, level)
		}
	}
	return nil
}

func (s *State) checkTTLLevel() error {
	if s.featureLevel < 4 {
		return doriserr.New(doriserr.Unsupported, "the property ttl needs feature level 4, and this cluster is at %d: finish its upgrade", s.featureLevel)
	}
	return nil
}

// MayPropose reports why a command must wait for a higher feature level: older builds would
// misread it, or not know it.
func (s *State) MayPropose(c Command) error {
	var t *Table
	c, kind := unwrap(c)
	if s.featureLevel < 2 && kind != nil && kind.flags&sinceLevel2 != 0 {
		return doriserr.New(doriserr.Unsupported, "the command %s needs feature level 2, and this cluster is at %d: finish its upgrade", kind.body.Name(), s.featureLevel)
	}
	switch c := c.(type) {
	case *CommitTxn:
		if !s.SmallCommits() && (c.Small || c.Name != nil || c.Next != [16]byte{}) {
			return doriserr.New(doriserr.Unsupported, "a commit in one step needs feature level %d, and this cluster is at %d", smallCommitLevel, s.featureLevel)
		}
		if c.Draft != nil && s.featureLevel < DraftLevel {
			return doriserr.New(doriserr.Unsupported, "a commit without a begin needs feature level %d, and this cluster is at %d", DraftLevel, s.featureLevel)
		}
		if c.Partial && s.featureLevel < PartialLevel {
			return doriserr.New(doriserr.Unsupported, "a commit that passes no group needs feature level %d, and this cluster is at %d", PartialLevel, s.featureLevel)
		}
		if len(c.Claim.Derived) > 0 && s.featureLevel < RetryLevel {
			return doriserr.New(doriserr.Unsupported, "a derived token needs feature level %d, and this cluster is at %d", RetryLevel, s.featureLevel)
		}
		if c.Progress != nil {
			return s.CheckRoutineLoads()
		}
	case *ForgetErased, *RenewFolderToken, *MarkFolderShared, *ClaimFolder, *SetDirectory:
		return s.CheckOwnerLevel()
	case *PutResource, *DropResource, *PutStoragePolicy, *DropStoragePolicy, *SetDatabasePolicy, *SetPartitionPolicy, *MarkErased:
		return s.CheckColdLevel()
	case *AddPartitions:
		t = &Table{Partitions: c.Partitions}
	case *AddTemporary:
		t = &Table{Partitions: c.Partitions}
	case *CreateDatabase:
		if c.StoragePolicy != "" {
			return s.CheckColdLevel()
		}
		if c.TTL != "" {
			return s.checkTTLLevel()
		}
	case *AlterDatabase, *SetHistory, *CommitHistory, *AbandonHistory:
		return s.checkTTLLevel()
	case *PutRoutineLoad, *SetRoutineState:
		return s.CheckRoutineLoads()
	case *SetLocks, *ExpireLocks:
		return s.CheckNamedLocks()
	case *SetQuota, *MarkFull:
		if s.featureLevel < quotaLevel {
			return doriserr.New(doriserr.Unsupported, "quotas need feature level %d, and this cluster is at %d: finish its upgrade", quotaLevel, s.featureLevel)
		}
	case *MarkHeldBack:
		if s.featureLevel < HeldBackLevel {
			return doriserr.New(doriserr.Unsupported, "a record of refused partitions needs feature level %d, and this cluster is at %d", HeldBackLevel, s.featureLevel)
		}
	case *Tick:
		if c.ShortenLogs && s.featureLevel < ShortLogsLevel {
			return doriserr.New(doriserr.Unsupported, "a common limit on publish logs needs feature level %d, and this cluster is at %d", ShortLogsLevel, s.featureLevel)
		}
	case *StageOverwrite:
		if c.Read != nil {
			return s.CheckOverwriteReads()
		}
	case *RecordSizes:
		return s.checkExemptionLevel()
	case *SetSite:
		if s.featureLevel < SiteLevel {
			return doriserr.New(doriserr.Unsupported, "zones need feature level %d, and this cluster is at %d", SiteLevel, s.featureLevel)
		}
	case *AlterUser:
		if s.featureLevel < ClosedLevel && slices.ContainsFunc(c.Options, func(o UserOption) bool { return o.Kind == EndLogin }) {
			return doriserr.New(doriserr.Unsupported, "ending a login needs feature level %d, and this cluster is at %d: finish its upgrade", ClosedLevel, s.featureLevel)
		}
		return s.CheckAccounts()
	case *CreateUser:
		if userToPB(&c.User).Account != nil {
			return s.CheckAccounts()
		}
	case *SetGlobalVar:
		if isPasswordVar(c.Name) {
			return s.CheckAccounts()
		}
	case *ClaimNames:
		if s.featureLevel < ClaimLevel {
			return doriserr.New(doriserr.Unsupported, "claims on names need feature level %d, and this cluster is at %d", ClaimLevel, s.featureLevel)
		}
	case *CreateTable:
		t = c.Table
	case *AlterTable:
		t = c.Table
	case *PutView:
		t = c.View
		if c.TableID != 0 && s.featureLevel < MaterializedLevel {
			return doriserr.New(doriserr.Unsupported, "a materialized view needs feature level %d, and this cluster is at %d: finish its upgrade", MaterializedLevel, s.featureLevel)
		}
	case *AlterTableProps:
		t = &Table{Props: c.Props}
		if stored := s.tables[c.TableID]; stored != nil {
			t.Columns, t.Partitioning = stored.Columns, stored.Partitioning
		}
	}
	if s.featureLevel < coldLevel && t != nil && t.Cools() {
		return s.CheckColdLevel()
	}
	if s.featureLevel < RetentionZoneLevel && t != nil && t.Props.Dynamic.PeriodZone != "" && t.ByLocalTimes() {
		return doriserr.New(doriserr.Unsupported, "partition.time_zone on a column without a zone needs feature level %d, and this cluster is at %d: finish its upgrade", RetentionZoneLevel, s.featureLevel)
	}
	if s.featureLevel < 4 && t != nil && t.Props.Dynamic.Unit != "" && t.Props.Dynamic.End == 0 {
		return doriserr.New(doriserr.Unsupported, "dynamic_partition.end = 0 needs feature level 4, and this cluster is at %d: finish its upgrade", s.featureLevel)
	}
	if s.featureLevel < RetryLevel && t != nil && t.Props.MergePoints {
		return doriserr.New(doriserr.Unsupported, "merge_points needs feature level %d, and this cluster is at %d: finish its upgrade", RetryLevel, s.featureLevel)
	}
	if s.featureLevel < SplitLevel && t != nil && t.Props.SplitVariants {
		return doriserr.New(doriserr.Unsupported, "split_variants needs feature level %d, and this cluster is at %d: finish its upgrade", SplitLevel, s.featureLevel)
	}
	if s.featureLevel < SeriesLevel && t != nil && t.Props.SeriesKey != "" {
		return doriserr.New(doriserr.Unsupported, "series_key needs feature level %d, and this cluster is at %d: finish its upgrade", SeriesLevel, s.featureLevel)
	}
	if s.featureLevel < 4 && t != nil && t.Props.Dynamic.TTL != "" {
		return s.checkTTLLevel()
	}
	if s.featureLevel < 3 && t != nil && t.Props.Dynamic.RetentionBytes != 0 {
		return doriserr.New(doriserr.Unsupported, "partition.retention_bytes needs feature level 3, and this cluster is at %d: finish its upgrade", s.featureLevel)
	}
	if s.featureLevel < SetLevel && t != nil && slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Type.IsSet() }) {
		return doriserr.New(doriserr.Unsupported, "BITMAP and HLL need feature level %d, and this cluster is at %d: finish its upgrade", SetLevel, s.featureLevel)
	}
	if s.featureLevel < InstantLevel && t != nil && slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Type.IsInstant() }) {
		return doriserr.New(doriserr.Unsupported, "TIMESTAMPTZ and WITH LOCAL TIME ZONE need feature level %d, and this cluster is at %d: finish its upgrade", InstantLevel, s.featureLevel)
	}
	if s.featureLevel < 2 && t != nil && slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Type.Kind == value.Variant }) {
		return doriserr.New(doriserr.Unsupported, "type VARIANT needs feature level 2, and this cluster is at %d: finish its upgrade", s.featureLevel)
	}
	return nil
}
