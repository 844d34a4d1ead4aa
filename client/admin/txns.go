package admin

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"dorisgo/client"
)

// Txn is a load's transaction.
type Txn struct {
	DB       string `json:"database"`
	ID       int64  `json:"id"`
	Label    string `json:"label"`
	Status   string `json:"status"`
	Source   string `json:"source"`
	Prepared string `json:"prepare_time"`
	Finished string `json:"finish_time"`
	Reason   string `json:"reason"`
	Problem  string `json:"problem"`
}

// Undecided are the states of loads that may still commit or abort, or are not visible yet,
// and of groups that lost rows.
var Undecided = []string{"PREPARE", "PRECOMMITTED", "COMMITTED", "LOST"}

// Txns lists the transactions of a database, or of all, that are in one of some states.
func Txns(ctx context.Context, c Runner, db string, states []string) ([]Txn, error) {
	var quoted []string
	for _, s := range states {
		quoted = append(quoted, quote(s))
	}
	dbs, err := oneOrAll(ctx, c, db)
	if err != nil {
		return nil, err
	}
	var out []Txn
	for _, db := range dbs {
		more, err := txns(ctx, c, db, "status IN ("+strings.Join(quoted, ", ")+")")
		if err != nil {
			return nil, err
		}
		out = append(out, more...)
	}
	return out, nil
}

func txns(ctx context.Context, c Runner, db, where string) ([]Txn, error) {
	return list(ctx, c, "SHOW TRANSACTION FROM "+name(db)+" WHERE "+where, func(r row) Txn {
		return Txn{
			DB: db, ID: r.number("TransactionId"), Label: r["Label"], Status: r["TransactionStatus"], Source: r["LoadJobSourceType"],
			Prepared: r["PrepareTime"], Finished: r["FinishTime"], Reason: r["Reason"], Problem: r["ErrMsg"],
		}
	})
}

// FindTxn finds a transaction by its id or label.
func FindTxn(ctx context.Context, c *client.Conn, db, which string) (*Txn, error) {
	where := "label = " + quote(which)
	if _, err := strconv.ParseInt(which, 10, 64); err == nil {
		where += " OR id = " + which
	}
	found, err := txns(ctx, c, db, where)
	if err != nil {
		return nil, err
	}
	switch len(found) {
	case 0:
		return nil, fmt.Errorf("there is no transaction %s in %s: dorisgo txn list %s shows those that are not decided", which, db, db)
	case 1:
	default:
		return nil, fmt.Errorf("%s is the id of one transaction and the label of another one: %s and %s", which, found[0].Label, found[1].Label)
	}
	return &found[0], nil
}

// AbortTxn ends a load that is not decided.
func AbortTxn(ctx context.Context, c *client.Conn, db, which string) (*Txn, error) {
	t, err := FindTxn(ctx, c, db, which)
	if err != nil {
		return nil, err
	}
	if _, err := ask(ctx, c, "CANCEL LOAD FROM %s WHERE LABEL = %s", name(db), quote(t.Label)); err != nil {
		return t, err
	}
	return FindTxn(ctx, c, db, strconv.FormatInt(t.ID, 10))
}
