package mysql

import (
	"math"
	"sync/atomic"

	"dorisgo/fe/result"
)

// Budget bounds the memory of the statements of all connections together:
// packets while they are read and run, prepared statements, long data, and what
// sessions gather in transactions.
type Budget struct {
	limit func() int64
	used  atomic.Int64
	// stmts counts the prepared statements of a user's part.
	stmts atomic.Int64
	// whole is set in a user's part of the budget.
	whole *Budget
}

// fits reports whether a user may hold own of a limit, while all users together hold all. When the limit is used up, a user
// who holds less than a sixteenth of it may still take more, until all users together exceed it by a quarter.
func fits(own, all, limit int64) bool { return all <= limit || own <= limit/16 && all-limit <= limit/4 }

// BudgetOf returns a user's part of the Budget.
func (s *Server) BudgetOf(user string) *Budget {
	b, _ := s.userBudgets.LoadOrStore(user, &Budget{limit: s.budget.limit, whole: &s.budget})
	return b.(*Budget)
}

// StatementBytes is what the statements of all connections take now.
func (s *Server) StatementBytes() int64 { return s.budget.used.Load() }

// Limit is the present size of the whole budget.
func (b *Budget) Limit() int64 {
	if b.limit == nil {
		return math.MaxInt64
	}
	return b.limit()
}

// Take reserves n bytes, for as long as Give does not return them, or reserves
// nothing and says why.
func (b *Budget) Take(n int) error {
	limit := b.Limit()
	own := b.used.Add(int64(n))
	all := own
	if b.whole != nil {
		all = b.whole.used.Add(int64(n))
	}
	if fits(own, all, limit) {
		return nil
	}
	b.Give(n)
	return result.Errorf(1041, "HY000",
		"Out of memory for statements: those of all connections may take %d bytes (mysql_statement_mem_limit). Try again later, or send smaller ones", limit)
}

// Give returns what Take reserved.
func (b *Budget) Give(n int) {
	b.used.Add(-int64(n))
	if b.whole != nil {
		b.whole.Give(n)
	}
}

// Share is what one owner, such as a statement, has taken from a Budget. The owner calls Release.
type Share struct {
	Budget *Budget
	taken  int
}

// Taken is the size of the share.
func (s *Share) Taken() int { return s.taken }

// Take adds n bytes to the share, or says why it cannot.
func (s *Share) Take(n int) error {
	err := s.Budget.Take(n)
	if err == nil {
		s.taken += n
	}
	return err
}

// Resize takes or gives back memory, so that the share has n bytes.
func (s *Share) Resize(n int) error {
	if n > s.taken {
		return s.Take(n - s.taken)
	}
	if n < s.taken {
		s.Budget.Give(s.taken - n)
		s.taken = n
	}
	return nil
}

// Release gives everything back.
func (s *Share) Release() { _ = s.Resize(0) } // giving back never fails
