package directwrite

import (
	"context"
	"strings"

	"golang.org/x/sync/errgroup"

	"dorisgo/be/ingest"
	"dorisgo/doriserr"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// tablesAtOnce is how many of a request's tables wait for their groups at the same time.
const tablesAtOnce = 16

// Write stores the rows of a request. It either calls r.Done, or fails without having stored a row.
func (s *Service) Write(ctx context.Context, r *Request) (err error) {
	defer doriserr.Catch(s.pipeline.Logger, &err)
	if err := ingest.CheckMode(r.Head.Mode); err != nil {
		return err
	}
	var body requestBody
	defer body.release()
	if err := body.receive(ctx, s.pipeline, r); err != nil {
		return err
	}
	db := r.Head.Db
	series, err := s.beginSeries(ctx, r.Head)
	if err != nil {
		return err
	}
	b, err := body.decode(ctx, func(b *record.Batch) error {
		b.Find = func(table string) *meta.Table { return s.writer.Tables.Find(db, table) }
		if series != nil {
			b.KnowsSeries = series.knows
			if d, ok := s.writer.Tables.Catalog.Database(db); ok {
				b.DatabaseTTL = d.TTL
			}
		}
		return r.Decode(b)
	})
	if err != nil {
		return err
	}
	defer b.Release()
	parts, err := s.prepareAll(ctx, r.Head, b)
	if err != nil {
		return err
	}
	if proceed := series == nil || series.store(ctx, b, parts); proceed {
		storeAll(ctx, parts)
		b.SharesQueue = s.senders.note(r.Head, b)
		retryIfBlocked(b)
	}
	if b.Err() == nil { // or else each retry would report the rows again
		s.reportUnloaded(ctx, r.Head, b, parts)
	}
	r.Done(b)
	return nil
}

// storeAll loads the parts that have a table, except for the series of a remote write.
func storeAll(ctx context.Context, parts []tablePart) {
	store := func(p *tablePart) {
		if p.plan != nil && !p.isSeries() {
			p.store(ctx)
		}
	}
	if len(parts) == 1 {
		store(&parts[0])
		return
	}
	var loads errgroup.Group
	loads.SetLimit(tablesAtOnce)
	for i := range parts {
		loads.Go(func() error { store(&parts[i]); return nil })
	}
	_ = loads.Wait() // each table has its own error
}

// prepareAll makes all tables ready before any table gets a row. Otherwise a client that retries after an error would
// repeat the rows of the earlier tables.
func (s *Service) prepareAll(ctx context.Context, h *bepb.DirectHead, b *record.Batch) ([]tablePart, error) {
	parts, denied := make([]tablePart, len(b.Tables)), 0
	b.Qualify(string(h.SentDb))
	for i, t := range b.Tables {
		p := &parts[i]
		*p = tablePart{s: s, head: h, records: b, table: t, rows: t.Rows}
		err := s.prepare(ctx, p)
		switch {
		case doriserr.Is(err, doriserr.NoPrivilege), doriserr.Is(err, doriserr.NoDatabasePrivilege):
			denied++
			p.rejectAll(record.Denied, err.Error())
			if denied < len(parts) {
				continue
			}
			if sharesQueue := s.senders.note(h, b); !sharesQueue {
				return nil, record.TableError{Table: t.Name, Err: err}
			}
		case err != nil:
			return nil, record.TableError{Table: t.Name, Err: err}
		case p.plan == nil && strings.EqualFold(h.Db, meta.InformationSchema): // where nobody can create a table
			p.rejectAll(0, p.refusal)
		case p.plan == nil:
			p.rejectAll(record.NotCreated, p.refusal)
		default:
			err := s.addDistantPartitions(ctx, p)
			if err == nil && len(parts) > 1 {
				err = s.reservePartitions(ctx, p)
			}
			if err != nil {
				return nil, record.TableError{Table: t.Name, Err: asRetryable(p, err)}
			}
		}
	}
	return parts, nil
}
