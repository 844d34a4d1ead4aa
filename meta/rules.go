package meta

import "dorisgo/doriserr"

// rules are the ways in which Apply has changed up to the floor. From MinLevel on, all of them hold, so
// only the replay of an old log meets one that does not. That log must lead to the state that its release had,
// so a rule keeps its level and its old way for good. When the floor rises, the conditions that it passes move here.
type rules struct {
	// replacing allows REPLACE WITH TABLE, temporary partitions and INSERT OVERWRITE.
	replacing bool
	// witnesses allows a second copy of a group's WAL, and buried labels.
	witnesses bool
	// tendsRecycled gives tables in the recycle bin new replicas, and the rows of their async groups. Otherwise both wait for RECOVER.
	tendsRecycled bool
	// losesDroppedGroups counts the open groups of a backend that is dropped by force as lost, not just aborted.
	losesDroppedGroups bool

	// logWaitsForClones keeps the publish log for a replica that a clone has completed.
	logWaitsForClones bool
	// movesAwaitLoads counts a new replica only once the loads that lack it are decided.
	movesAwaitLoads bool
	// finishesOnSurvivors lets a second phase succeed on the replicas that are left of its first.
	finishesOnSurvivors bool
	// passwordIndex records when an account got its password.
	passwordIndex bool
	// routineLoads allows Routine Load.
	routineLoads bool

	// sparesPrecommitted keeps retention and the recycle bin from removing a partition that a precommitted load has rows for.
	sparesPrecommitted bool
	// comparesViews keeps a view that was made from the stored one from replacing a later one.
	comparesViews bool

	// marksCloned sets Replica.Cloned, and marksExpired DroppedPartition.Expired.
	marksCloned, marksExpired bool
	// renamesViews allows RENAME of a view, and notNull a change of a column to NOT NULL.
	renamesViews, notNull bool
	// accounts gives a User an Account.
	accounts bool
	// believesLostWrites accepts a backend's report of lost writes even if it has never begun a transaction.
	believesLostWrites bool
	// drafts allows a commit without a begin.
	drafts bool

	// ownsFolders records the partitions that are erased in a resource, and remembers the folder of a dropped one.
	ownsFolders bool
	// wholeQuota has the quota of replicas cover schema changes, and the hidden tables that follow their table.
	wholeQuota bool
	// restoresInto lets RESTORE add partitions to an existing table.
	restoresInto bool

	// exemptions gives partitions an Exemption.
	exemptions bool
	// guardsSeries has the commit of a DELETE raise the epoch of a table of series, and labels wait for an overwrite of it.
	guardsSeries bool
}

func rulesAt(level uint32) rules {
	return rules{
		replacing:           level >= 2,
		witnesses:           level >= 2,
		tendsRecycled:       level >= 2,
		losesDroppedGroups:  level >= 2,
		logWaitsForClones:   level >= 3,
		movesAwaitLoads:     level >= 3,
		finishesOnSurvivors: level >= 3,
		passwordIndex:       level >= 3,
		routineLoads:        level >= 3,
		sparesPrecommitted:  level >= 4,
		comparesViews:       level >= 4,
		marksCloned:         level >= 5,
		marksExpired:        level >= 5,
		renamesViews:        level >= 5,
		notNull:             level >= 5,
		accounts:            level >= 5,
		believesLostWrites:  level >= 5,
		drafts:              level >= 5,
		ownsFolders:         level >= 6,
		wholeQuota:          level >= 6,
		restoresInto:        level >= 6,
		exemptions:          level >= 7,
		guardsSeries:        level >= 7,
	}
}

func (s *State) rules() rules { return rulesAt(s.featureLevel) }

// errOldRule is Apply's refusal of what an old log asks for too early. Only its kind is part of the replay.
func errOldRule(kind doriserr.Kind, what string) error {
	return doriserr.New(kind, "the feature level is too low for %s", what)
}
