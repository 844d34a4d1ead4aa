package sim

import (
	"fmt"
	"strings"
	"sync"
	"testing"
)

// An ALTER TABLE ... SET applies to the newest table, also if another change came in between.
func TestConcurrentChangesOfPropertiesAllApply(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		cl := c.client()
		cl.mustExec("CREATE TABLE d.altered (id INT) DISTRIBUTED BY HASH(id) BUCKETS 1")
		properties := []string{`"group_commit_interval_ms" = "1234"`, `"group_commit_data_bytes" = "5678901"`, `"bad_rows_table" = "true"`}
		var alters sync.WaitGroup
		for _, p := range properties {
			other := c.client()
			alters.Go(func() {
				if err := other.exec(fmt.Sprintf("ALTER TABLE d.altered SET (%s)", p)); err != nil {
					c.problem("%s: %v", p, err)
				}
			})
		}
		alters.Wait()
		row, err := cl.query("SHOW CREATE TABLE d.altered")
		for _, p := range properties {
			if !strings.Contains(row["Create Table"], p) {
				c.problem("%s is missing in %v (%v)", p, row, err)
			}
		}
	})
}
