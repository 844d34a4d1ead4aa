package sim

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"
)

// probe is a kind of request that must succeed during a lasting fault.
type probe struct {
	name string
	try  func(attempt) error
}

// attempt is one run of a probe. No other attempt has its key.
type attempt struct {
	*client
	table string
	key   int64
}

// absent is the value of a key that has no row.
const absent = 0

var allModes = []mode{ungroup, synced, async}

// keyProbes run on the table of each backend. Each reads back what it has written.
var keyProbes = []probe{
	loadProbe("INSERT in off_mode", load{mode: ungroup}),
	loadProbe("INSERT in sync_mode", load{mode: synced}),
	loadProbe("INSERT in async_mode", load{mode: async}),
	loadProbe("INSERT with a token", load{mode: synced, token: true}),
	loadProbe("Stream Load in off_mode", load{mode: ungroup, stream: true}),
	loadProbe("Stream Load in sync_mode", load{mode: synced, stream: true}),
	loadProbe("Stream Load in async_mode", load{mode: async, stream: true}),
	loadProbe("partial update", load{mode: ungroup, stream: true, headers: map[string]string{"partial_columns": "true"}}),
	{"two-phase Stream Load", twoPhases},
	{"labelled INSERT and its look-up", labelledInsert},
	sqlProbe("SELECT by key", absent),
	sqlProbe("UPDATE", 2, insertKey, "UPDATE $table SET v = v + 1 WHERE k = $key"),
	sqlProbe("ON DUPLICATE KEY UPDATE", 1, insertKey+" ON DUPLICATE KEY UPDATE v = v + 1"),
	sqlProbe("DELETE by key", absent, insertKey, "DELETE FROM $table WHERE k = $key"),
	sqlProbe("transaction", 1, "BEGIN", insertKey, "INSERT INTO d.scratch VALUES ($key, 1)", "COMMIT"),
}

const insertKey = "INSERT INTO $table (k, v) VALUES ($key, 1)"

// otherProbes run once through each frontend.
var otherProbes = []probe{
	{"large INSERT", func(a attempt) error { return a.send(&load{mode: ungroup, rows: largeRows}) }},
	{"slow Stream Load", func(a attempt) error { return a.send(&load{mode: ungroup, stream: true, rows: 40, lasts: time.Second}) }},
	{"DELETE by condition", func(a attempt) error { return a.run("DELETE FROM d.scratch WHERE k = $key") }},
	{"INSERT that makes a partition", func(a attempt) error { return a.run("INSERT INTO d.parted VALUES ($key, 1)") }},
	{"Stream Load that makes a partition", func(a attempt) error {
		return a.send(&load{mode: synced, stream: true, into: "parted", data: [][]any{{a.key, 1}}})
	}},
	{"a table from CREATE to DROP", func(a attempt) error {
		a.table = fmt.Sprint("new", a.key)
		return a.run(createKeyed, insertKey, "ALTER TABLE $table ADD COLUMN more INT", "INSERT OVERWRITE TABLE $table (k, v) VALUES ($key, 2)",
			"TRUNCATE TABLE $table", "DROP TABLE $table FORCE")
	}},
	{"CREATE USER", func(a attempt) error { return a.run("CREATE USER user$key", "GRANT LOAD_PRIV ON d.* TO user$key") }},
	{"SHOW", func(a attempt) error { return a.run("SHOW BACKENDS", "SHOW FRONTENDS", "SHOW TABLES FROM d") }},
}

const createKeyed = `CREATE TABLE $table (k BIGINT NOT NULL, v BIGINT, unused BIGINT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) $properties, "store_row_column" = "true")`

func loadProbe(name string, l load) probe {
	return probe{name, func(a attempt) error {
		if err := a.load(l); err != nil {
			return err
		}
		return a.expect(1, l.mode == async)
	}}
}

func sqlProbe(name string, want int64, statements ...string) probe {
	return probe{name, func(a attempt) error {
		if err := a.run(statements...); err != nil {
			return err
		}
		return a.expect(want, false)
	}}
}

func twoPhases(a attempt) error {
	a.c.progress.undecided.Add(1)
	if err := a.load(load{mode: ungroup, stream: true, headers: map[string]string{"two_phase_commit": "true"}}); err != nil {
		return err
	}
	answer, err := a.put(nil, "_stream_load_2pc", map[string]string{"txn_operation": "commit", "txn_id": fmt.Sprint(a.streamed.TxnID)}, "", 0)
	if err != nil || answer.Status != "Success" {
		return fmt.Errorf("the second phase: %w", cmp.Or(err, errors.New(answer.Message)))
	}
	a.c.progress.undecided.Add(-1)
	return a.expect(1, true)
}

func labelledInsert(a attempt) error {
	if err := a.load(load{mode: ungroup, label: a.expand("label$key")}); err != nil {
		return err
	}
	found, err := a.query(a.expand("SHOW TRANSACTION FROM d WHERE label = 'label$key'"))
	if status := found["TransactionStatus"]; status != "VISIBLE" {
		return fmt.Errorf("the look-up: %w", cmp.Or(err, errors.New(status)))
	}
	return a.expect(1, false)
}

// load sets the key to 1.
func (a attempt) load(l load) error {
	l.into, l.columns = a.table, "k,v"
	l.data = [][]any{{a.key, 1}}
	return a.send(&l)
}

func (a attempt) expand(statement string) string {
	return strings.NewReplacer("$table", "d."+a.table, "$key", fmt.Sprint(a.key), "$properties", a.c.tableProperties()).Replace(statement)
}

// run stops at the first statement that fails.
func (a attempt) run(statements ...string) error {
	for _, statement := range statements {
		statement = a.expand(statement)
		err := a.exec(statement)
		a.c.note(a.name, "%s: %s", statement, describe(err))
		if err != nil {
			return fmt.Errorf("%.32s: %w", statement, err)
		}
	}
	return nil
}

// expect reads the key, which must have a value from now on. With mayLag, the value may take a while to become visible.
func (a attempt) expect(want int64, mayLag bool) error {
	a.c.progress.remember(a.table, row{a.key, want})
	for began := time.Now(); ; time.Sleep(250 * time.Millisecond) {
		found, err := a.query(a.expand("SELECT v FROM $table WHERE k = $key"))
		switch got := cmp.Or(found["v"], fmt.Sprint(absent)); {
		case err != nil:
			return fmt.Errorf("the read: %w", err)
		case got == fmt.Sprint(want):
			return nil
		case !mayLag || time.Since(began) > a.maxWait:
			return fmt.Errorf("the write is not visible: key %d has the value %s, want %d", a.key, got, want)
		}
	}
}
