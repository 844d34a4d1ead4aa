package history

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/internal/turns"
	"dorisgo/meta"
	"dorisgo/sql/partition"
)

// Job copies an expired partition into the history of a view, or merges partitions of that history.
type Job struct {
	meta.CommitHistory
	View, History *meta.Table
	From          []*meta.Partition
	// Number is the first column of the new rows, which go into the Temporary partition.
	Number int64
}

// Loader loads the rows of a job.
type Loader func(context.Context, *Job) error

func (j *Job) key() meta.HistoryCopy {
	return meta.HistoryCopy{TableID: j.HistoryID, PartitionID: j.From[0].ID}
}

// jobs returns those of all views of a table.
func (k *Keeper) jobs(t *meta.Table) (jobs []*Job) {
	for v, h := range t.Histories {
		if history, err := k.TableByID(h.TableID); err == nil { // otherwise the view was just dropped
			jobs = append(jobs, jobsOf(v, history)...)
		}
	}
	return jobs
}

// jobsOf returns the pending copies of a view, and a merge of the copies that begin on the same day. So neither
// hourly partitions nor a steady trickle of late rows gives a history more than one partition a day.
func jobsOf(v, history *meta.Table) (jobs []*Job) {
	add := func(expired int64, from ...*meta.Partition) {
		jobs = append(jobs, &Job{CommitHistory: meta.CommitHistory{TableID: v.Base.ID, HistoryID: history.ID, Expired: expired}, View: v, History: history, From: from})
	}
	for _, d := range v.Base.PendingFor(history.ID) {
		add(d.ID, d.Partition)
	}
	days := map[string][]*meta.Partition{}
	for _, p := range history.Partitions {
		day, _, _ := strings.Cut(p.Name, "_")
		days[day] = append(days[day], p)
	}
	maps.DeleteFunc(days, func(_ string, parts []*meta.Partition) bool { return len(parts) < 2 })
	for _, parts := range days {
		parts = slices.DeleteFunc(parts, func(p *meta.Partition) bool {
			return p.Kept || v.Base.Recoverable(meta.HistoryCopy{TableID: history.ID, PartitionID: p.ID})
		})
		if len(parts) > 1 {
			add(0, parts...)
		}
	}
	return jobs
}

// run fills a new partition each time, because the load of an earlier attempt may still commit.
func (k *Keeper) run(ctx context.Context, j *Job, load Loader) (err error) {
	defer doriserr.Catch(k.Logger, &err)
	// The wait for a turn may have been long.
	view := k.ViewOf(j.History)
	history, err := k.TableByID(j.HistoryID)
	if view == nil || err != nil {
		return turns.ErrUnwanted
	}
	j.View, j.History = view, history
	for _, left := range j.History.Temporary {
		if err := k.Change(ctx, &meta.DropTemporary{TableID: j.HistoryID, Names: []string{left.Name}, IfExists: true}); err != nil {
			return err
		}
	}
	j.Number = rand.Int64()
	number, err := partition.Parse(j.History, partition.Literal{Text: strconv.FormatInt(j.Number, 10)})
	lower := slices.MinFunc(j.From, func(a, b *meta.Partition) int { return cmp.Compare(a.Lower.Key, b.Lower.Key) }).Lower
	upper := slices.MaxFunc(j.From, func(a, b *meta.Partition) int { return cmp.Compare(a.Upper.Key, b.Upper.Key) }).Upper
	start := partition.Listed(j.View.Base, meta.Bounds{Lower: lower, Upper: upper}).Lower
	j.Temporary = fmt.Sprintf("from%.8s_%x", strings.ReplaceAll(strings.Trim(start.Literals[0], `'"`), "-", ""), j.Number)
	parts := []*meta.Partition{{Name: j.Temporary, Bounds: meta.Bounds{Lower: lower, Upper: upper, Values: []meta.Tuple{number}}}}
	if err := cmp.Or(err, k.Place(j.History, parts, 1)); err != nil {
		return err
	}
	if err := k.Change(ctx, &meta.AddTemporary{TableID: j.HistoryID, Partitions: parts}); err != nil {
		return err
	}
	if err := load(ctx, j); err != nil {
		return err
	}
	for tries := 0; ; tries++ { // the load may not be visible yet
		err := k.Change(ctx, &j.CommitHistory)
		if !doriserr.Is(err, doriserr.Blocked) || tries == 30 || !retry.Sleep(ctx, time.Second) {
			return err
		}
	}
}

// ViewOf is the view of a history table, or nil.
func (k *Keeper) ViewOf(history *meta.Table) *meta.Table {
	for _, t := range k.Tables(history.DBID) {
		for v, h := range t.Histories {
			if h.TableID == history.ID {
				return v
			}
		}
	}
	return nil
}
