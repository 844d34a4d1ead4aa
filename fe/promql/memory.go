package promql

import (
	"fmt"

	"dorisgo/fe/mysql"
)

// About what a request and the engine need, in bytes. A point is a series' value at one step.
const (
	seriesBytes = 400
	textBytes   = 64
	sampleBytes = 16
	pointBytes  = 24
)

// memory is a request's share of mysql_statement_mem_limit.
type memory struct {
	budget *mysql.Budget
	held   int
}

// limit leaves half of the budget to other statements.
func (m *memory) limit() int { return int(m.budget.Limit() / 2) }

func (m *memory) take(n int) error {
	if n > m.limit()-m.held {
		return m.tooLarge()
	}
	if err := m.budget.Take(n); err != nil {
		return statementError{err}
	}
	m.held += n
	return nil
}

func (m *memory) give(n int) {
	m.budget.Give(n)
	m.held -= n
}

func (m *memory) tooLarge() error {
	return fmt.Errorf("the query needs more than %d MiB of memory, which is half of mysql_statement_mem_limit: select fewer series, or use a shorter range or a longer step", m.limit()>>20)
}
