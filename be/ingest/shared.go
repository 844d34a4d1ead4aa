package ingest

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"slices"

	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/sql/partition"
)

// Member is an open load that has not run yet, with its Source.
type Member struct {
	Load   *Load
	Source Source
}

// errNotShareable stops a shared load before it has stored anything.
var errNotShareable = errors.New("a member must run alone")

// RunShared takes the place of Run for small group loads into t that have the same user, options and mapping, no client's
// token, and whose privileges are checked. Their rows form one block, which joins a group as one load. Each member keeps its own Result.
//
// If handled is false, nothing is stored or logged, and each member must Run alone. That is the way out of all that
// concerns only some members: a bad row, a new partition, or Options.StoreRows. Otherwise err is the outcome of all.
func RunShared(ctx context.Context, t *meta.Table, members []Member) (handled bool, err error) {
	first := members[0].Load
	shared := &Load{p: first.p, Request: first.Request, Result: first.Result, sharers: len(members) - 1}
	shared.Options = new(*first.Options)
	shared.Token = write.Token{}
	rand.Read(shared.id[:])
	for _, m := range members[1:] {
		shared.Length += m.Load.Length
	}
	src := &sharedSource{load: shared, table: t, members: members}
	err = shared.Run(ctx, src)
	if !src.decoded || doriserr.Decided(err) || doriserr.Is(err, doriserr.OutOfRange) {
		return false, nil
	}
	for _, m := range members {
		start := m.Load.Result.Start
		m.Load.Result = shared.Result
		m.Load.Result.Start = start
		m.Load.report(ctx, err == nil)
	}
	return true, err
}

// sharedSource decodes one member after the other. Each has a load.Rows of its own, and so its own counts and warnings.
// It implements Source, load.Decoder and load.ErrorSink.
type sharedSource struct {
	load    *Load
	table   *meta.Table
	members []Member
	// next is the member to decode. decoded says that all rows are good, and may have been stored.
	next    int
	decoded bool
}

func (s *sharedSource) Map(ctx context.Context, l *Load) (*load.Mapping, error) {
	if l.Plan.Table != s.table {
		return nil, errNotShareable
	}
	for _, m := range s.members {
		m.Load.Plan = l.Plan
	}
	return s.members[0].Source.Map(ctx, l)
}

func (s *sharedSource) Open(ctx context.Context, mapping *load.Mapping, o load.RowOptions) (load.Decoder, load.RowOptions, error) {
	o.Sink, o.Keep = s, nil
	for _, m := range s.members {
		dec, own, err := m.Source.Open(ctx, mapping, o)
		if err != nil || m.Load.StoreRows != nil {
			return nil, o, errNotShareable
		}
		m.Load.reader.dec, m.Load.reader.rows = dec, load.NewRows(mapping, own)
	}
	return s, o, nil
}

// RowError drops the row, which its member reports when it runs alone.
func (*sharedSource) RowError(string, []byte) {}

func (s *sharedSource) Decode(all *load.Rows, maxBytes int) error {
	for ; s.next < len(s.members); s.next++ {
		r := &s.members[s.next].Load.reader
		r.rows.Start(all.Block())
		err := r.dec.Decode(r.rows, maxBytes)
		errFlush := r.rows.Flush()
		r.rows.Start(nil)
		if errFlush != nil || r.rows.Counts().Filtered > 0 {
			return errNotShareable
		}
		if !errors.Is(err, io.EOF) {
			return err
		}
	}
	if s.table.Partitioned() { // the others must not wait for the leader to add one member's partition
		if needed, err := partition.Needed(s.table, s.table.Epoch, all.Block()); err != nil || len(needed) > 0 {
			return errNotShareable
		}
	}
	s.decoded = true
	s.divide()
	return io.EOF
}

// divide tells the shared load which rows have which derived token.
func (s *sharedSource) divide() {
	if !slices.ContainsFunc(s.members, func(m Member) bool { return m.Load.Token.Derive != nil }) {
		return
	}
	s.load.parts = make([]groupcommit.Part, len(s.members))
	for i, m := range s.members {
		s.load.parts[i] = groupcommit.Part{Token: m.Load.Token.Final(), Rows: int(m.Load.reader.rows.Counts().Loaded)}
	}
}
