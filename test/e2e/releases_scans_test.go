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
		if slices.Contains([]string{"filed", "keyed", "sums", "ranged", "docs_keyed", "indexed", "small", "runs", "series", "split", "worded"}, name) {
			table := c.Table(rng, name)
			for range queries {
				c.Check(table.Query(rng.Int()))
			}
		}
	}
	seen.RequireAnswers(p.t)
	p.checkSearches(rng, queries)
}

// checkSearches searches the files of a release at this build's feature level, before and after BUILD INDEX rewrites them.
func (p *player) checkSearches(rng *rand.Rand, queries int) {
	p.raiseLevel()
	p.play(`CREATE INDEX added ON db.filed (x) USING INVERTED PROPERTIES ("parser" = "unicode")`)
	c := scantest.NewChecker(p.t, connect(p.t, p.address("db")).conn, connect(p.t, p.address("db")).conn, scantest.Coverage{})
	for _, name := range slices.Concat(p.root.run("SHOW TABLES FROM db")...) {
		x, ok := map[string]struct{ index, column string }{"filed": {"added", "x"}, "indexed": {"iu", "u"}, "worded": {"words", "line"}}[name]
		if !ok {
			continue
		}
		table := c.Table(rng, name)
		for i := range 2 * queries {
			if i == queries {
				p.play("BUILD INDEX " + x.index + " ON db." + name)
				p.play("until FINISHED SHOW BUILD INDEX FROM db WHERE TableName = '" + name + "'")
			}
			c.Check(table.Search(x.column))
		}
	}
}
