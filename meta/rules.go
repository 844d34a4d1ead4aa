package meta

import "dorisgo/doriserr"

// The rules are the ways in which Apply has changed up to the floor, each with its feature level. From MinLevel on, all hold, so
// only the replay of an old log meets one that does not. That log must lead to the state that its release had,
// so a rule keeps its level and its old way for good. When the floor rises, the conditions that it passes move here.
const (
	// ruleReplacing allows REPLACE WITH TABLE, temporary partitions and INSERT OVERWRITE.
	ruleReplacing = 2
	// ruleWitnesses allows a second copy of a group's WAL, and buried labels.
	ruleWitnesses = 2
	// ruleTendsRecycled gives tables in the recycle bin new replicas, and the rows of their async groups. Otherwise both wait for RECOVER.
	ruleTendsRecycled = 2
	// ruleLosesDroppedGroups counts the open groups of a backend that is dropped by force as lost, not just aborted.
	ruleLosesDroppedGroups = 2

	// ruleLogWaitsForClones keeps the publish log for a replica that a clone has completed.
	ruleLogWaitsForClones = 3
	// ruleMovesAwaitLoads counts a new replica only once the loads that lack it are decided.
	ruleMovesAwaitLoads = 3
	// ruleFinishesOnSurvivors lets a second phase succeed on the replicas that are left of its first.
	ruleFinishesOnSurvivors = 3
	// rulePasswordIndex records when an account got its password.
	rulePasswordIndex = 3
	// ruleRoutineLoads allows Routine Load.
	ruleRoutineLoads = 3

	// ruleSparesPrecommitted keeps retention and the recycle bin from removing a partition that a precommitted load has rows for.
	ruleSparesPrecommitted = 4
	// ruleComparesViews keeps a view that was made from the stored one from replacing a later one.
	ruleComparesViews = 4

	// ruleMarksCloned sets Replica.Cloned, and ruleMarksExpired DroppedPartition.Expired.
	ruleMarksCloned  = 5
	ruleMarksExpired = 5
	// ruleRenamesViews allows RENAME of a view, and ruleNotNull a change of a column to NOT NULL.
	ruleRenamesViews = 5
	ruleNotNull      = 5
	// ruleAccounts gives a User an Account.
	ruleAccounts = 5
	// ruleBelievesLostWrites accepts a backend's report of lost writes even if it has never begun a transaction.
	ruleBelievesLostWrites = 5
	// ruleDrafts allows a commit without a begin.
	ruleDrafts = 5

	// ruleOwnsFolders records the partitions that are erased in a resource, and remembers the folder of a dropped one.
	ruleOwnsFolders = 6
	// ruleWholeQuota has the quota of replicas cover schema changes, and the hidden tables that follow their table.
	ruleWholeQuota = 6
	// ruleRestoresInto lets RESTORE add partitions to an existing table.
	ruleRestoresInto = 6

	// ruleExemptions gives partitions an Exemption.
	ruleExemptions = 7
	// ruleGuardsSeries has the commit of a DELETE raise the epoch of a table of series, and labels wait for an overwrite of it.
	ruleGuardsSeries = 7
)

// has reports whether one of these rules holds.
func (s *State) has(rule uint32) bool { return s.featureLevel >= rule }

// errOldRule is Apply's refusal of what an old log asks for too early. Only its kind is part of the replay.
func errOldRule(kind doriserr.Kind, what string) error {
	return doriserr.New(kind, "the feature level is too low for %s", what)
}
