package clustertest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"
)

// tables is a client that makes a table after the other, fills, empties and drops it.
// It alone uses them, so it knows what has to be in them.
type tables struct {
	*workload
	db   *sql.DB
	name string
	r    *rand.Rand
	next int64
	// rows are what it has sent to the present table.
	rows []sent
}

// sent are rows and what has to become of them.
type sent struct {
	first, count int64
	fate         fate
	// why is the error that it ended with.
	why error
}

type fate int

const (
	open fate = iota // not known
	there
	gone
)

// statementsPerTable is how much happens to a table.
const statementsPerTable = 8

func (t *tables) run(ctx context.Context) {
	defer t.db.Close()
	for n := 0; ctx.Err() == nil; n++ {
		name := fmt.Sprintf("%s_%d", t.name, n)
		// A client that is told to stop still waits for its answers.
		if err := t.one(context.WithoutCancel(ctx), name); err != nil {
			t.report(fmt.Sprintf("table %s: %s", name, err))
		}
	}
}

// one is the lifecycle of a table. An error is something that must not happen.
func (t *tables) one(ctx context.Context, name string) error {
	err := t.insist(ctx, "CREATE TABLE IF NOT EXISTS "+name+` (id BIGINT NOT NULL, note VARCHAR(64) NULL) DUPLICATE KEY(id)
		DISTRIBUTED BY HASH(id) BUCKETS 2 PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "300")`)
	if err != nil {
		return err
	}
	t.rows = nil
	for range statementsPerTable {
		if !t.statement(ctx, name) {
			break
		}
	}
	if err := t.reuseLabel(ctx, name); err != nil {
		return err
	}
	if err := t.compare(ctx, name); err != nil {
		return err
	}
	return t.insist(ctx, "DROP TABLE IF EXISTS "+name)
}

// statement changes the table. It returns false if nothing further can be said of it.
func (t *tables) statement(ctx context.Context, name string) bool {
	if t.r.IntN(4) > 0 {
		_ = t.insert(ctx, name, []string{"async_mode", "sync_mode", "off_mode"}[t.r.IntN(3)])
		return true
	}
	if err := once(ctx, t.db, "TRUNCATE TABLE "+name); err != nil {
		// It may happen later. What was there may be gone.
		for i := range t.rows {
			if t.rows[i].fate == there {
				t.rows[i].fate = open
			}
		}
		_, refused := errors.AsType[refusal](err)
		return refused
	}
	for i := range t.rows {
		t.rows[i].fate = gone
	}
	return true
}

// insert sends some rows. into is the table, and maybe a label.
func (t *tables) insert(ctx context.Context, into, mode string) error {
	s := sent{first: t.next, count: 1 + t.r.Int64N(3)}
	t.next += s.count
	var rows []string
	for id := s.first; id < s.first+s.count; id++ {
		rows = append(rows, fmt.Sprintf("(%d, '%s')", id, note(id)))
	}
	err := once(ctx, t.db, "SET group_commit = "+mode, "INSERT INTO "+into+" VALUES "+strings.Join(rows, ", "))
	if _, refused := errors.AsType[refusal](err); err == nil {
		s.fate = there
	} else if refused {
		s.fate = gone
	}
	s.why = err
	t.rows = append(t.rows, s)
	return err
}

// reuseLabel loads under a label, and again once it is cleaned.
func (t *tables) reuseLabel(ctx context.Context, name string) error {
	into := name + " WITH LABEL " + name
	if t.insert(ctx, into, "off_mode") != nil {
		return nil
	}
	if err := t.insist(ctx, "CLEAN LABEL "+name+" FROM "+database); err != nil {
		return err
	}
	if err := t.insert(ctx, into, "off_mode"); err != nil && strings.Contains(err.Error(), "has already been used") {
		return fmt.Errorf("after CLEAN LABEL: %w", err)
	}
	return nil
}

// compare waits until the table has what it has to have.
func (t *tables) compare(ctx context.Context, name string) error {
	return until(ctx, 2*recoverTime, func(ctx context.Context) error { return t.look(ctx, name) })
}

func (t *tables) look(ctx context.Context, name string) error {
	rows, err := query(ctx, t.db, "SELECT id FROM "+name)
	if err != nil {
		return err
	}
	var ids []string
	for _, r := range rows {
		ids = append(ids, r["id"])
	}
	slices.Sort(ids)
	if len(slices.Compact(slices.Clone(ids))) != len(ids) {
		return final{fmt.Errorf("some rows are there more than once: %v", ids)}
	}
	for _, s := range t.rows {
		have := int64(0)
		for id := s.first; id < s.first+s.count; id++ {
			if slices.Contains(ids, fmt.Sprint(id)) {
				have++
			}
		}
		if have != 0 && have != s.count || s.fate == there && have == 0 || s.fate == gone && have > 0 {
			return fmt.Errorf("%d of the %d rows from id %d are there, all have to be %s (%v)", have, s.count, s.first, [...]string{"or none", "there", "gone"}[s.fate], s.why)
		}
	}
	return nil
}

// once executes statements at any FE, each once.
func once(ctx context.Context, db *sql.DB, statements ...string) error {
	ctx, cancel := context.WithTimeout(ctx, statementTime)
	defer cancel()
	conn, err := db.Conn(ctx)
	if err != nil {
		return refusal{fmt.Errorf("connect: %w", err)}
	}
	defer conn.Close()
	for i, s := range statements {
		_, err := conn.ExecContext(ctx, s)
		said, ok := errors.AsType[*mysql.MySQLError](err)
		switch {
		case err == nil:
		case ok:
			return answered(err, said.Message)
		case i < len(statements)-1:
			return refusal{err} // the last one was not sent
		default:
			return err
		}
	}
	return nil
}

// insist repeats a statement until it is done.
func (t *tables) insist(ctx context.Context, statement string) error {
	if err := until(ctx, 2*recoverTime, func(ctx context.Context) error { return once(ctx, t.db, statement) }); err != nil {
		return fmt.Errorf("%s: %w", statement, err)
	}
	return nil
}
