package meta

import (
	"cmp"
	"maps"
	"slices"

	"dorisgo/meta/txn"
)

// RoutineLoad is a job that loads a Kafka topic into a table (docs/internals/protocol/routine-load.md).
type RoutineLoad struct {
	ID, TableID int64
	Name        string
	// User is who named the brokers. The job loads with that user's privileges.
	User, Comment string
	// Package meta/routine reads these four, and Apply does not. Secrets are the properties of the
	// source that nobody is shown.
	Clauses, Properties, Source, Secrets map[string]string

	// TopicID is that of the topic which the cursors belong to, zero if its brokers give none.
	TopicID [16]byte
	// NamedPartitions says that the job reads only the partitions that have a cursor. Otherwise it
	// reads the others too, from offset 0.
	NamedPartitions bool
	// Cursors are sorted by partition.
	Cursors []Cursor

	State  RoutineState
	Reason string
	// Epoch is raised by every change but a batch's. Batches of an earlier one are refused.
	Epoch uint64

	Counts RoutineCounts
	// WindowRows and WindowErrors count towards the job's ErrorLimit.
	WindowRows, WindowErrors int64
	ErrorURLs                []string
	// ChangedMs is when it got its State.
	CreatedMs, ChangedMs int64
	// EndedDB and EndedTable are the names that its table had when the job ended.
	EndedDB, EndedTable string
}

// Cursor is where a job stands in one partition of its topic.
type Cursor struct {
	Partition int32
	// Next is the first offset that is not loaded.
	Next int64
	// LeaderEpoch is that of the message before Next, or NoLeaderEpoch. It lets a broker tell
	// whether its log was truncated.
	LeaderEpoch int32
	// TxnID is the transaction that moved the cursor here from Previous, 0 if a statement did.
	Previous, TxnID int64
}

// NoLeaderEpoch is Kafka's number for an unknown epoch.
const NoLeaderEpoch = -1

// RoutineCounts are those of a batch, or the sums of a job's batches.
type RoutineCounts struct {
	Batches, Bytes, Ms int64
	// Loaded, Errors and Unselected are rows. Unconverted are values that became NULL.
	Loaded, Errors, Unselected, Unconverted int64
	// Empty are the messages without a value, Missed the offsets that auto.offset.reset has skipped.
	Empty, Missed int64
}

// Rows are all rows that were read.
func (c *RoutineCounts) Rows() int64 { return c.Loaded + c.Errors + c.Unselected }

func (c *RoutineCounts) add(d *RoutineCounts) {
	*c = RoutineCounts{
		c.Batches + d.Batches, c.Bytes + d.Bytes, c.Ms + d.Ms,
		c.Loaded + d.Loaded, c.Errors + d.Errors, c.Unselected + d.Unselected, c.Unconverted + d.Unconverted,
		c.Empty + d.Empty, c.Missed + d.Missed,
	}
}

// RoutineState is the state of a job. The numbers are in the log.
type RoutineState uint8

// The states. Users see three of them as PAUSED, and the last two are final.
const (
	RoutineRunning RoutineState = iota + 1
	// RoutinePaused is a user's wish.
	RoutinePaused
	// RoutineWaiting is a pause that the leader ends by itself, as one for a broker that is down.
	RoutineWaiting
	// RoutineFailed is a pause that needs a user.
	RoutineFailed
	RoutineStopped
	RoutineCancelled
)

// Ended reports whether the state is final.
func (s RoutineState) Ended() bool { return s >= RoutineStopped }

// Paused reports whether users see the state as PAUSED.
func (s RoutineState) Paused() bool { return s != RoutineRunning && !s.Ended() }

var routineStateNames = map[RoutineState]string{RoutineRunning: "RUNNING", RoutineStopped: "STOPPED", RoutineCancelled: "CANCELLED"}

// String is Doris' name of the state.
func (s RoutineState) String() string { return cmp.Or(routineStateNames[s], "PAUSED") }

// Cursor is the job's cursor in a partition. One that has none stands at offset 0.
func (j *RoutineLoad) Cursor(partition int32) Cursor {
	if i, ok := j.findCursor(partition); ok {
		return j.Cursors[i]
	}
	return Cursor{Partition: partition, LeaderEpoch: NoLeaderEpoch}
}

// SetCursor is for a copy of a job that has its own Cursors.
func (j *RoutineLoad) SetCursor(c Cursor) {
	if i, ok := j.findCursor(c.Partition); ok {
		j.Cursors[i] = c
	} else {
		j.Cursors = slices.Insert(j.Cursors, i, c)
	}
}

func (j *RoutineLoad) findCursor(partition int32) (int, bool) {
	return slices.BinarySearchFunc(j.Cursors, partition, func(c Cursor, p int32) int { return cmp.Compare(c.Partition, p) })
}

// RoutineLoad is a job by id, nil if there is none.
func (s *State) RoutineLoad(id int64) *RoutineLoad { return s.routineLoads[id] }

// RoutineLoads are all jobs, with the latest of those that have ended, by id.
func (s *State) RoutineLoads() []*RoutineLoad {
	return sortedBy(maps.Values(s.routineLoads), func(j *RoutineLoad) int64 { return j.ID })
}

// RoutineLoadByName is the job of that name which has not ended, nil if there is none.
func (s *State) RoutineLoadByName(db, name string) *RoutineLoad {
	for _, j := range s.routineLoads {
		if j.Name == name && !j.State.Ended() && s.RoutineScope(j).DB == db {
			return j
		}
	}
	return nil
}

// RoutineScope names a job's table.
func (s *State) RoutineScope(j *RoutineLoad) Scope {
	if j.State.Ended() {
		return Scope{j.EndedDB, j.EndedTable}
	}
	t := s.tables[j.TableID]
	return Scope{s.dbs[t.DBID].Name, t.Name}
}

// SavedRoutineLoad is a job as a backup of the visible rows has it: without its secrets, and
// without a batch that is only committed.
func (s *State) SavedRoutineLoad(j *RoutineLoad) *RoutineLoad {
	saved := *j
	saved.Secrets, saved.ErrorURLs = nil, nil
	saved.Cursors = each(j.Cursors, func(c Cursor) Cursor {
		if s.awaitsPublish(c) {
			c.Next, c.LeaderEpoch = c.Previous, NoLeaderEpoch
		}
		c.Previous, c.TxnID = 0, 0
		return c
	})
	return &saved
}

func (s *State) awaitsPublish(c Cursor) bool {
	t := s.Txn(c.TxnID)
	return t != nil && t.State == txn.Committed
}
