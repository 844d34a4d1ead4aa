package e2e

import (
	"math/rand/v2"
	"os"
	"slices"

	"dorisgo/test/scantest"
)

// checkScans compares the shortcuts of scans with plain scans, on the tables in which a release left files or replaced rows.
func (p *player) checkScans() {
	queries := 3
	if os.Getenv("RANDTEST_FOR") != "" {
		queries = 100
	}
	seen, rng := scantest.Coverage{}, rand.New(rand.NewPCG(1, 0))
	c := scantest.NewChecker(p.t, connect(p.t, p.address("db")).conn, connect(p.t, p.address("db")).conn, seen)
	for _, name := range slices.Concat(p.root.run("SHOW TABLES FROM db")...) {
		if slices.Contains([]string{"filed", "keyed", "sums", "ranged", "docs_keyed", "indexed", "small", "runs", "series"}, name) {
			table := c.Table(rng, name)
			for range queries {
				c.Check(table.Query(rng.Int()))
			}
		}
	}
	p.root.run(`CREATE INDEX added ON db.filed (x) USING INVERTED PROPERTIES ("parser" = "unicode")`)
	p.checkSearches(c, c.Table(rng, "filed"), "filed", "added", "x", queries)
	if slices.Contains(slices.Concat(p.root.run("SHOW TABLES FROM db")...), "indexed") {
		p.checkSearches(c, c.Table(rng, "indexed"), "indexed", "iu", "u", queries)
	}
	seen.RequireAnswers(p.t)
}

// checkSearches searches a column in the files of a release, and again after BUILD INDEX has rewritten them.
func (p *player) checkSearches(c *scantest.Checker, table *scantest.Table, name, index, column string, queries int) {
	for range queries {
		c.Check(table.Search(column))
	}
	p.root.run("BUILD INDEX " + index + " ON db." + name)
	p.play("until FINISHED SHOW BUILD INDEX FROM db WHERE TableName = '" + name + "'")
	for range queries {
		c.Check(table.Search(column))
	}
}
