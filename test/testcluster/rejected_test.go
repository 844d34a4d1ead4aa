package testcluster

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"dorisgo/be/write"
	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/sql/badrows"
	"dorisgo/test/effort"
)

func TestBadRows(t *testing.T) {
	t.Parallel()
	runScript(t, "testdata/rejected.txt")
}

const keepsBadRows = `DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("bad_rows_table" = "true")`

func TestBadRowsOutliveTheirBackend(t *testing.T) {
	effort.Needs(t, effort.Broad)
	c := startForFaults(t, 1, 1)
	s := connect(t, c, 0)
	created(s, "d", "k INT", keepsBadRows)
	s.exec("SET group_commit = async_mode")
	s.exec("INSERT INTO t VALUES (1), ('x')")
	c.KillBackend(0)
	s.exec("RENAME TABLE t TO u")
	if err := c.StartBackend(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	s.eventually(time.Minute, "SELECT k, line FROM u, u$rejected", "1,('x')")
}

// onlyBlock is a load of one block.
type onlyBlock struct{ b *block.Block }

func (o *onlyBlock) Next(context.Context) (b *block.Block, _ error) {
	if b, o.b = o.b, nil; b == nil {
		return nil, io.EOF
	}
	return b, nil
}

func TestNoCommitWithoutBadRows(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 1)
	s := connect(t, c, 0)
	created(s, "d", "k INT", keepsBadRows)
	node := c.BEs[0].Node
	plan, err := node.Resolver.Plan(t.Context(), "d", "t")
	if err != nil {
		t.Fatal(err)
	}
	good, notKept := block.New(plan.Table.Types()), errors.New("not kept")
	good.Col(0).AppendInt64(1)
	good.EndRow()
	_, err = node.Writer.TxnCommit(t.Context(), &write.TxnLoad{
		Table: plan.Table, Label: "l", RequestID: [16]byte{1}, Timeout: time.Minute, Blocks: &onlyBlock{good},
		Written: func() (int64, error) { return 1, notKept },
	})
	if !errors.Is(err, notKept) {
		t.Fatal(err)
	}
	s.exec("INSERT INTO t WITH LABEL l VALUES (2)")
	s.want("SELECT k FROM t", "2")
}

// A backend that is being emptied opens no groups, so both loads are transactions of their own.
func TestBadRowsOnALeavingBackend(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 2)
	s := connect(t, c, 0)
	created(s, "d", "k INT", `DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("bad_rows_table" = "true", "replication_num" = "2")`)
	s.exec("INSERT INTO t VALUES (1), ('x')")
	c.regroup(t, "d", "t$rejected")
	leaving := c.BEs[1].Node
	if _, err := c.FEs[0].Node.Raft.Propose(t.Context(), &meta.DecommissionBackend{ID: leaving.ID}); err != nil {
		t.Fatal(err)
	}
	plan, err := leaving.Resolver.Plan(t.Context(), "d", "t")
	if err != nil {
		t.Fatal(err)
	}
	bad, good := badrows.New(plan.Table, plan.Rejected), block.New(plan.Table.Types())
	bad.Add(1, "bad", []byte("y"))
	good.Col(0).AppendInt64(2)
	good.EndRow()
	for _, l := range []*write.GroupLoad{
		{Table: plan.Rejected, Block: bad.Block(badrows.Origin{At: time.Now()})},
		{Table: plan.Table, Block: good},
	} {
		l.RequestID = [16]byte{1}
		if _, err := leaving.Writer.GroupCommit(t.Context(), l); err != nil {
			t.Fatal(err)
		}
	}
	s.want("SELECT count(*) FROM t, t$rejected", "4")
}

func TestBadRowsAreTrimmed(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 1)
	s := connect(t, c, 0)
	created(s, "d", "k INT", keepsBadRows)
	leader := c.FEs[0].Node
	s.exec("INSERT INTO t VALUES (1), ('x')")
	leader.Retention.TrimBadRows(t.Context(), time.Now().AddDate(0, 0, 9)) // no backend confirms that time
	s.want("SELECT line FROM t$rejected", "('x')")

	// Seen from yesterday the rows are not past, even if the test runs at midnight.
	fullness := func(want bool) {
		t.Helper()
		if !poll(t, time.Minute, func() bool {
			leader.Retention.TrimBadRows(t.Context(), time.Now().AddDate(0, 0, -1))
			return c.table(t, "d", "t$rejected").Props.BadRows.Full == want
		}) {
			t.Fatalf("full is not %v", want)
		}
	}
	s.exec(`ALTER TABLE t SET ("bad_rows_max_bytes" = "1")`)
	fullness(true)
	s.refused("INSERT INTO t VALUES (2), ('y')", "t$rejected is full")
	s.exec("INSERT INTO t VALUES (3)")
	s.exec(`ALTER TABLE t SET ("bad_rows_max_bytes" = "1G")`)
	fullness(false)
	s.want("SELECT k FROM t ORDER BY k", "1", "3")
}

func TestBadRowsInBackups(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	_, s := startForBackups(t, Options{Frontends: 1, Backends: 1}, dir)
	created(s, "d", "k INT", keepsBadRows)
	s.exec("CREATE TABLE other LIKE t")
	s.exec("INSERT INTO t VALUES (1), ('saved')")
	s.exec("CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://" + dir + "/vault'")
	s.refused("BACKUP SNAPSHOT d.b TO r ON (t$rejected)", "name 't'")
	s.job("BACKUP SNAPSHOT d.b TO r")
	s.job("RESTORE SNAPSHOT d.b FROM r ON (t AS u)")
	s.exec("INSERT INTO u VALUES (2), ('new')")
	s.want("SELECT line FROM u$rejected ORDER BY line", "('new')", "('saved')")
	s.want("SELECT line FROM t$rejected", "('saved')")
	s.want("SHOW TABLES", "other", "t", "u")
}
