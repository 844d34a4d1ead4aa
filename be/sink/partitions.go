package sink

import (
	"cmp"
	"context"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/sql/partition"
)

// Rows wait coverWait for their partitions. They ask coverTries times, since other loads may
// take the names, and statements the bounds.
const (
	coverWait  = 30 * time.Second
	coverTries = 5
)

// PartitionLimitError says that rows need more partitions than their table may have. Other errors
// of its kind are not the rows' fault.
type PartitionLimitError struct{ error }

func (e PartitionLimitError) Unwrap() error { return e.error }

// Cover returns t, or a later state of it, with a partition for each row. epoch is that of the
// rows' transaction, or 0 for the epoch of the table returned. An error is definite.
func (s *Sink) Cover(ctx context.Context, t *meta.Table, epoch uint64, rows *block.Block) (*meta.Table, error) {
	for try := 0; t.Partitioned(); try++ {
		needed, err := partition.Needed(t, cmp.Or(epoch, t.Epoch), rows)
		if err == nil && len(needed) == 0 && t.Epoch >= epoch {
			break
		}
		switch {
		case err != nil && try > 0:
			return nil, err
		case try == coverTries:
			return nil, doriserr.New(doriserr.SchemaChanged, "the partitions of table %s keep changing, or the table was dropped: load again", t.Name)
		}
		if t, err = s.AddPartitions(ctx, t, needed); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// AddPartitions has the leader add those of some automatic partitions whose names and bounds are
// free. It returns t as it is then, also with a PartitionLimitError.
func (s *Sink) AddPartitions(ctx context.Context, t *meta.Table, parts []*meta.Partition) (*meta.Table, error) {
	t, err := s.withPartitions(ctx, t, &meta.AddPartitions{TableID: t.ID, Partitions: parts, IfFree: true})
	if doriserr.Is(err, doriserr.ExceededLimit) {
		err = PartitionLimitError{err}
	}
	return t, err
}

// withPartitions is t as the leader has it after a command that adds some partitions, or none.
func (s *Sink) withPartitions(ctx context.Context, t *meta.Table, c meta.Command) (*meta.Table, error) {
	ctx, cancel := context.WithTimeout(ctx, coverWait)
	defer cancel()
	command, err := meta.EncodeCommand(c, 1)
	if err != nil {
		return nil, err
	}
	reply, err := peer.Ask(ctx, s.leader, fepb.FrontendClient.AddPartitions, &fepb.AddPartitionsRequest{Command: command})
	if err == nil {
		err = s.Catalog.Wait(ctx, reply.Index)
	}
	if err != nil && !doriserr.Decided(err) { // the fate of the partitions, not that of the rows
		err = doriserr.New(doriserr.Timeout, "timeout: the rows got no partitions of table %s, and were not stored: %s", t.Name, err)
	}
	return s.Catalog.Placed(ctx, t, 0), err
}

// Each tablet of a commit takes room in the log, which all tables share.
const (
	freeTablets   = 256
	pacePerTablet = 100 * time.Microsecond
)

// Pace is how long a table's next group should at least collect loads.
func (s *Sink) Pace(table int64) time.Duration {
	v, _ := s.paces.Load(table)
	pace, _ := v.(time.Duration)
	return pace
}

func (s *Sink) notePace(table int64, w *Written) {
	tablets := 0
	for _, p := range w.Partitions {
		tablets += len(p.Tablets)
	}
	if tablets <= freeTablets {
		s.paces.Delete(table)
	} else {
		s.paces.Store(table, time.Duration(tablets)*pacePerTablet)
	}
}

// partitionRows are the numbers of some rows of a block.
type partitionRows struct {
	*meta.Partition
	rows []int32
}

// byPartition splits the rows of a block and keeps their order.
func byPartition(t *meta.Table, epoch uint64, b *block.Block, order []int32) (out []partitionRows, _ error) {
	if !t.Partitioned() {
		return []partitionRows{{t.Partitions[0], order}}, nil
	}
	l, at := partition.NewLocator(t, cmp.Or(epoch, t.Epoch)), map[*meta.Partition]int{}
	i := 0
	for _, row := range order {
		p := l.Find(b, int(row))
		if p == nil {
			return nil, doriserr.New(doriserr.DataQuality, "%s", l.Reason(b, int(row)))
		}
		if out == nil || out[i].Partition != p {
			if _, ok := at[p]; !ok {
				at[p], out = len(out), append(out, partitionRows{Partition: p})
			}
			i = at[p]
		}
		out[i].rows = append(out[i].rows, row)
	}
	return out, nil
}
