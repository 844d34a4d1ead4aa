package exec

import (
	"context"
	"time"

	"dorisgo/block"
	"dorisgo/query/duck"
)

// foldTimeout is how long a statement waits for its constants before it leaves them to the backends.
const foldTimeout = 5 * time.Second

// fold implements translate.Env.Fold.
func (s *Session) fold(ctx context.Context, sql string) (*block.Block, error) {
	engine, err := s.srv.constants.open(s.srv)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, foldTimeout)
	defer cancel()
	rows, err := engine.Query(ctx, &duck.Query{SQL: sql})
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	row, err := rows.Next(ctx)
	s.warnShortYear(rows.ShortYear())
	return row, err
}
