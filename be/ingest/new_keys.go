package ingest

import (
	"context"

	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/load"
)

// planKeyCheck decides whether a load must look for its keys, and refuses one that cannot do so.
func (l *Load) planKeyCheck(m *load.Mapping) error {
	l.onlyNew = l.Plan.Table.EnforcesKey() && !l.Replaces && !l.Partial && !m.GivesSign() && !m.GetsNewKeys()
	switch {
	case !l.onlyNew:
		return nil
	case l.Job.Progress != nil:
		return l.cannotCheck("a job")
	case l.TwoPhase:
		return l.cannotCheck("a two-phase commit")
	case l.Temporary:
		return l.cannotCheck("a load into temporary partitions")
	}
	return nil
}

func (l *Load) cannotCheck(what string) error {
	return doriserr.New(doriserr.Unsupported, "%s cannot check the PRIMARY KEY of table %s: %s%s", what, l.Table, write.HowToReplace, l.ReplaceHint)
}

// writeNewKeys runs a load that keeps other writers out of its table. It reads as many rows as it may hold beforehand,
// so that they seldom wait for its client.
func (l *Load) writeNewKeys(ctx context.Context) error {
	if l.Token.Key != 0 {
		return l.cannotCheck("a load with a token")
	}
	b, _, err := l.reader.collect(ctx, l.Limits.BlockBytes)
	if err != nil {
		return err
	}
	if b.Rows() > 0 {
		l.reader.first = b
	}
	return l.writeInTxn(ctx)
}
