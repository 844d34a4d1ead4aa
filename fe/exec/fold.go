package exec

import (
	"context"
	"sync"
	"time"

	"dorisgo/block"
	"dorisgo/query/duck"
)

const (
	// foldTimeout is how long a statement waits for its constants before it leaves them to the backends.
	foldTimeout = 5 * time.Second
	// recentFoldBytes bounds folder.recent.
	recentFoldBytes = 256 << 10
)

// folder computes constants. It remembers recent ones, since all panels of a dashboard have the same time range.
// The SQL of a constant decides its value, since the time, the zone and variables are literals in the SQL.
type folder struct {
	localEngine

	recentMu sync.Mutex
	recent   map[string]*block.Block
	bytes    int
}

func (f *folder) recall(sql string) *block.Block {
	f.recentMu.Lock()
	defer f.recentMu.Unlock()
	return f.recent[sql]
}

func (f *folder) remember(sql string, row *block.Block) {
	f.recentMu.Lock()
	defer f.recentMu.Unlock()
	if f.recent == nil {
		f.recent = map[string]*block.Block{}
	}
	f.recent[sql] = row
	f.bytes += len(sql) + row.Bytes()
	if f.bytes > recentFoldBytes {
		f.recent, f.bytes = nil, 0
	}
}

// fold implements translate.Env.Fold.
func (tl *translator) fold(ctx context.Context, sql string) (*block.Block, error) {
	if row := tl.srv.constants.recall(sql); row != nil {
		return row, nil
	}
	engine, err := tl.srv.constants.open(tl.srv)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, foldTimeout)
	defer cancel()
	rows, err := engine.Query(tl.asUser(ctx), &duck.Query{SQL: sql})
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	row, err := rows.Next(ctx)
	if date := rows.ShortYear(); date != "" {
		tl.warnShortYear(date) // the next statement must warn too, so the row is not remembered
	} else if err == nil {
		tl.srv.constants.remember(sql, row)
	}
	return row, err
}
