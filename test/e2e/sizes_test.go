package e2e

import (
	"fmt"
	"testing"
	"time"
)

// A table has a size, which plans depend on, even if some of its buckets never got a row.
func TestSizeWithEmptyBuckets(t *testing.T) {
	t.Parallel()
	dial := []string{"sql", "-P", fmt.Sprint(startAlone(t, noFaults).mysql), "-o", "csv"}
	const script = `CREATE DATABASE db; CREATE TABLE db.t (id INT) DISTRIBUTED BY HASH(id) BUCKETS 4;
SET group_commit = off_mode; INSERT INTO db.t VALUES (1), (1)`
	if code, _, told := tool(t, script, dial...); code != 0 {
		t.Fatal(told)
	}
	eventually(t, time.Minute, "the table's row count", func() (bool, string) {
		_, out, told := tool(t, "SELECT table_rows AS n FROM information_schema.tables WHERE table_schema = 'db'", dial...)
		return out == "n\n2\n", out + told
	})
}
