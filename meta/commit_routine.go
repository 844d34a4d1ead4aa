package meta

import (
	"fmt"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// Progress is what a batch of a Routine Load has read. The commit of its rows moves the job's
// cursors, if they still are where the batch began.
type Progress struct {
	JobID  int64
	Epoch  uint64
	Ranges []OffsetRange
	Counts RoutineCounts
	// Limit follows from the job's properties, which Apply does not read.
	Limit                ErrorLimit
	FirstError, ErrorURL string
}

// OffsetRange is the offsets from From up to, but without, To. LeaderEpoch is that of the last.
type OffsetRange struct {
	Partition   int32
	From, To    int64
	LeaderEpoch int32
}

// ErrorLimit pauses a job that has more than Errors bad rows, or a larger share than Ratio, among
// the rows that it has read since the count began. That begins again after Window rows.
type ErrorLimit struct {
	// Errors is -1 for no limit.
	Window, Errors int64
	Ratio          float64
}

// Exceeded names the limit that bad rows have exceeded, and is empty if there is none.
func (l ErrorLimit) Exceeded(errors, rows int64) string {
	switch {
	case l.Errors >= 0 && errors > l.Errors:
		return fmt.Sprintf("max_error_number is %d", l.Errors)
	case rows > 0 && float64(errors)/float64(rows) > l.Ratio:
		return fmt.Sprintf("max_filter_ratio is %g", l.Ratio)
	}
	return ""
}

// keptErrorURLs is how many error logs a job remembers.
const keptErrorURLs = 3

// commitBatch is CommitTxn.decide for a transaction in PREPARE that has a Progress.
func (s *State) commitBatch(x *txn.Txn, c *CommitTxn) (Result, error) {
	j, err := s.checkProgress(x, c)
	if err != nil {
		return txnResult(x), err
	}
	res, err := c.decide(s)
	if err == nil {
		s.noteProgress(j, c.Progress, x.ID, c.WallMs)
	}
	return res, err
}

func (s *State) checkProgress(x *txn.Txn, c *CommitTxn) (*RoutineLoad, error) {
	p := c.Progress
	j, err := s.openRoutineLoad(p.JobID, p.Epoch)
	switch {
	case err != nil:
		return nil, err
	case j.State != RoutineRunning || j.TableID != x.TableID || c.TwoPhase:
		return nil, doriserr.New(doriserr.Conflict, "routine load job %s does not take transaction %d", j.Name, x.ID)
	case s.tables[j.TableID].Epoch != x.TableEpoch:
		// The commit of another load would leave out the rows of emptied partitions, and succeed.
		return nil, doriserr.New(doriserr.SchemaChanged, "the table was truncated or replaced during a batch, which is read again")
	}
	for _, r := range p.Ranges {
		switch at := j.Cursor(r.Partition); {
		case at.Next != r.From:
			return nil, doriserr.New(doriserr.Conflict, "partition %d of job %s stands at offset %d, and the batch began at %d", r.Partition, j.Name, at.Next, r.From)
		case s.awaitsPublish(at): // a backup needs the offset of the visible rows
			return nil, doriserr.New(doriserr.Blocked, "the last batch of job %s is not visible yet: transaction %d", j.Name, at.TxnID)
		}
	}
	return j, nil
}

func (s *State) noteProgress(old *RoutineLoad, p *Progress, txnID, wallMs int64) {
	j := *old
	j.Cursors = slices.Clone(j.Cursors)
	for _, r := range p.Ranges {
		j.SetCursor(Cursor{Partition: r.Partition, Next: r.To, LeaderEpoch: r.LeaderEpoch, Previous: r.From, TxnID: txnID})
	}
	j.Counts.add(&p.Counts)
	if p.ErrorURL != "" {
		j.ErrorURLs = slices.Concat(j.ErrorURLs[max(0, len(j.ErrorURLs)+1-keptErrorURLs):], []string{p.ErrorURL})
	}
	if j.WindowRows > p.Limit.Window {
		j.WindowRows, j.WindowErrors = 0, 0
	}
	j.WindowRows += p.Counts.Rows()
	j.WindowErrors += p.Counts.Errors
	s.routineLoads[j.ID] = &j
	if limit := p.Limit.Exceeded(j.WindowErrors, j.WindowRows); limit != "" && p.Counts.Errors > 0 {
		s.setRoutineState(&j, RoutineFailed, fmt.Sprintf("too many bad rows: %d of %d, and %s. RESUME continues after them. The first of the last batch: %s",
			j.WindowErrors, j.WindowRows, limit, p.FirstError), wallMs)
		s.catalogIndex = s.index
	}
}
