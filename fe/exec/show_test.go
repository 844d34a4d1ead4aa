package exec

import (
	"testing"

	"dorisgo/meta"
)

func TestCatalogStatements(t *testing.T) { runScript(t, "testdata/show.txt") }

func TestCreationTime(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", createT3, "SET time_zone = '+01:00'")
	_, table, err := w.server.Catalog.BaseTable("db", "t3")
	if err != nil {
		t.Fatal(err)
	}
	must(t, run, "DROP TABLE t3")
	c := &meta.CreateTable{DB: "db", Table: table}
	meta.Stamp(c, 86_400_000)
	w.do(t, c)
	must(t, run, "TRUNCATE TABLE t3")
	got := append(must(t, run, "SELECT create_time FROM information_schema.tables WHERE table_name = 't3'").Rows[0], must(t, run, "SHOW TABLE STATUS").Rows[0][11])
	if line(got) != "1970-01-02 01:00:00|1970-01-02 01:00:00" {
		t.Errorf("created at %s", line(got))
	}
}
