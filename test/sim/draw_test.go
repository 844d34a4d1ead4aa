package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/test/effort"
)

// drawFeatures names those of one table.
func drawFeatures(rng *rand.Rand) (names []string) {
	has := func(name string) bool { return slices.Contains(names, name) }
	for _, f := range features {
		if rng.IntN(100) < f.percent && (f.needs == nil || slices.ContainsFunc(f.needs, has)) && !slices.ContainsFunc(f.excludes, has) {
			names = append(names, f.name)
		}
	}
	return names
}

func featureNamed(name string) *feature {
	return features[slices.IndexFunc(features, func(f *feature) bool { return f.name == name })]
}

// usage says how often features were drawn and how often they acted: one that never acts tests nothing.
type usage struct {
	drawn, acted map[string]int
	demanded     int
}

// These features are drawn for a whole cluster.
const (
	zonesFeature    = "zones"
	readsAllFeature = "read_own_writes = all"
)

// readsAllTrace marks the reads of that mode in the history.
const readsAllTrace = ", with all writes,"

var readsAllAnswered = regexp.MustCompile(readsAllTrace + `.*: ok\n`)

func (u *usage) add(c *cluster) {
	if u.drawn == nil {
		u.drawn, u.acted = map[string]int{}, map[string]int{}
	}
	history := c.history.String()
	if c.zones != "" {
		u.drawn[zonesFeature]++
		u.acted[zonesFeature] += strings.Count(history, zoneLost)
	}
	if c.readsAll {
		u.drawn[readsAllFeature]++
		u.acted[readsAllFeature] += len(readsAllAnswered.FindAllStringIndex(history, -1))
	}
	for _, d := range c.drawn {
		u.demanded += d.demanded
		lines := slices.DeleteFunc(slices.Collect(strings.Lines(history)), func(line string) bool { return !strings.Contains(line, d.name) })
		for _, f := range d.features {
			u.drawn[f.name]++
			trace := regexp.MustCompile(d.expand(cmp.Or(f.trace, f.name+", acknowledged true")))
			for _, line := range lines {
				if trace.MatchString(line) {
					u.acted[f.name]++
				}
			}
		}
	}
}

func (u usage) String() string {
	const layout = "\n%-24s %6v %7v"
	text := fmt.Sprintf("audits demanded %d rows of drawn tables"+layout, u.demanded, "feature", "drawn", "acted")
	for _, f := range features {
		text += fmt.Sprintf(layout, f.name, u.drawn[f.name], u.acted[f.name])
	}
	for _, name := range []string{zonesFeature, readsAllFeature} {
		text += fmt.Sprintf(layout, name, u.drawn[name], u.acted[name])
	}
	return text
}

// Without faults, each feature acts within a few days. A random run cannot demand that.
func TestEveryFeatureActs(t *testing.T) {
	effort.Needs(t, effort.Broad)
	s := defaults
	s.interval, s.buckets = "auto", 1
	s.feKeys = []string{"dynamic_partition_check_interval_seconds=5"}
	s.features = [][]string{
		{"automatic partitions", "ttl", "storage policy", "deletion of objects", "compaction of cold files", "DELETE", "DELETE by a query", "ADMIN COMPACT", "light schema change", "overwrite that reads its table"},
		{"aggregate key", "sets", "few keys", "automatic partitions", "bound in bytes", "repeated keys", "DELETE in a transaction", "DELETE by a query", "ADMIN COMPACT", "remote write", "erasure of metrics"},
		{"unique key", "dynamic partitions", "bound in bytes", "delete sign", "ADMIN COMPACT", "partial updates", "INSERT OVERWRITE", "rewriting schema change", "REPLACE WITH TABLE"},
		{"unique key", "sequence column", "repeated keys", "delete sign", "ADMIN COMPACT"},
		{"automatic partitions", "retention by count", "storage policy", "quota of data", "quota of replicas", "TRUNCATE", "recycle bin", "DELETE in a transaction"},
		{"automatic partitions", "bound in bytes", "rare loads", "growing overwrite", "RESTORE", "RECOVER PARTITION", "small direct writes", "corrections of points"},
	}
	simulate(t, s, func(c *cluster) {
		const leastDays, mostDays = 3, 20
		steps := c.createDrawn([]mode{async, synced, ungroup})
		for days := 1; ; days++ {
			stop := c.work(steps)
			time.Sleep(20 * time.Second)
			stop()
			c.tidyUp(true)
			c.auditDrawn()
			var u usage
			u.add(c)
			if days >= leastDays && !slices.ContainsFunc(features, func(f *feature) bool { return u.acted[f.name] == 0 }) {
				c.t.Logf("in %d days, %s", days, u)
				return
			}
			if days == mostDays {
				c.t.Fatalf("some feature has not acted: %s", u)
			}
			c.night(oneDay)
		}
	})
}
