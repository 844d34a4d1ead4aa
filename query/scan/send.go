package scan

import (
	"bytes"
	"context"
	"time"

	"dorisgo/block/arrow"
	"dorisgo/doriserr"
	"dorisgo/internal/share"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
)

const (
	// MaxSends is how many parts a node sends at a time. Each takes a few megabytes.
	MaxSends = 128
	// maxStall is how long a client may take for a message while a user with no more slots than its
	// own is refused. Otherwise it has its query's time, since drivers open all parts at once and read
	// one after the other.
	maxStall = time.Minute
)

// Send calls read to write the ticket's rows to a client, within the time that its query had.
// Meanwhile its user holds one of the node's slots.
func (t *Ticket) Send(ctx context.Context, slots *share.Queue, stream arrow.Stream, read func(context.Context, *arrow.Writer) error) error {
	user := t.Query.User
	leave, ok := slots.TryEnter(user)
	if !ok {
		return doriserr.New(doriserr.ExceededLimit, "user '%s' has no share left of the %d scans that this node serves at a time: try again later, or read fewer parts at once", user, MaxSends)
	}
	defer leave()
	deadline := time.UnixMilli(t.DeadlineMs)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	fields := make([]arrow.Field, len(t.Columns))
	for i, c := range t.Columns {
		column := schema.FromPB([]*bepb.ColumnDesc{c.Desc})[0]
		fields[i] = arrow.Field{Name: column.Name, Type: column.Type, NotNull: !column.Nullable, Schema: c.Db, Table: c.Table}
	}
	w := arrow.NewWriter(bounded{ctx, slots, user, stream}, fields)
	err := read(ctx, w)
	if err == nil {
		err = w.Close()
	}
	switch {
	case err == nil:
		return nil
	case !time.Now().Before(deadline):
		return doriserr.New(doriserr.Timeout, "query timeout: see query_timeout, which applies to all parts of a scan together")
	case doriserr.Is(err, doriserr.VersionGone):
		return doriserr.Wrap(doriserr.VersionGone, err, "the rows were merged with newer ones: run the query again, and begin to read all of its parts within five minutes")
	default:
		return err
	}
}

// bounded is a stream that stops waiting for its client when a context ends, or when others
// need its slot. gRPC has no such bound on a server, and the scan keeps its tablets pinned meanwhile.
type bounded struct {
	ctx    context.Context
	slots  *share.Queue
	user   string
	stream arrow.Stream
}

// Send implements arrow.Stream. A message that is given up waits until the call has ended, which
// follows from the error.
func (b bounded) Send(m *arrow.Message) error {
	if err := context.Cause(b.ctx); err != nil {
		return err
	}
	sent, own := make(chan error, 1), &arrow.Message{DataHeader: bytes.Clone(m.DataHeader), DataBody: m.DataBody}
	refusals := b.slots.Refusals(b.user)
	go func() { sent <- b.stream.Send(own) }()
	for {
		select {
		case err := <-sent:
			return err
		case <-b.ctx.Done():
			return context.Cause(b.ctx)
		case <-time.After(maxStall):
			if b.slots.Refusals(b.user) > refusals {
				return doriserr.New(doriserr.ExceededLimit, "this part of the scan was not read for %s while the node had to refuse others: run the query again, and read without long pauses", maxStall)
			}
		}
	}
}
