package meta

import (
	"fmt"
	"slices"

	"dorisgo/doriserr"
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
// Levels up to 7 are released, and so frozen (docs/releases.md): rules.go has what Apply does differently among them.
// Level 8 is not released yet, and brings:
//
//   - an overwrite may read its table, and commits wait while one is committed but not visible;
//   - an overwrite has no rows for a period that the history of a view has;
//   - a SUM column is widened without a rewrite, and one of FLOAT may become DOUBLE;
//   - a table remembers the chunks of files that it got;
//   - a table has a fence for automatic ids;
//   - a cluster can be rebuilt from a global snapshot;
//   - an account remembers the logins to the web page that have ended;
//   - a transaction may have DELETEs by predicate, in the same version as its rows;
//   - a commit may have derived tokens, and a label outlives its transaction;
//   - deletes with a sequence value age without commits;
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

// MayPropose reports why a command must wait for a higher feature level: older builds would
// misread it, or not know it.
func (s *State) MayPropose(c Command) error {
	var t *Table
	c, _ = unwrap(c)
	switch c := c.(type) {
	case *CommitTxn:
		if len(c.Claim.Derived) > 0 && s.featureLevel < RetryLevel {
			return doriserr.New(doriserr.Unsupported, "a derived token needs feature level %d, and this cluster is at %d", RetryLevel, s.featureLevel)
		}
	case *StageOverwrite:
		if c.Read != nil {
			return s.CheckOverwriteReads()
		}
	case *RestoreGlobal:
		if s.featureLevel < RebuildLevel {
			return doriserr.New(doriserr.Unsupported, "a rebuild needs feature level %d, and this cluster is at %d: finish its upgrade", RebuildLevel, s.featureLevel)
		}
	case *AlterUser:
		if s.featureLevel < ClosedLevel && slices.ContainsFunc(c.Options, func(o UserOption) bool { return o.Kind == EndLogin }) {
			return doriserr.New(doriserr.Unsupported, "ending a login needs feature level %d, and this cluster is at %d: finish its upgrade", ClosedLevel, s.featureLevel)
		}
	case *CreateTable:
		t = c.Table
	case *AlterTable:
		t = c.Table
	case *AlterTableProps:
		t = &Table{Props: c.Props}
	}
	if s.featureLevel < RetryLevel && t != nil && t.Props.MergePoints {
		return doriserr.New(doriserr.Unsupported, "merge_points needs feature level %d, and this cluster is at %d: finish its upgrade", RetryLevel, s.featureLevel)
	}
	return nil
}
