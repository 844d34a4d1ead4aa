package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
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

// zonesFeature is drawn for a whole cluster.
const zonesFeature = "zones"

func (u *usage) add(c *cluster) {
	if u.drawn == nil {
		u.drawn, u.acted = map[string]int{}, map[string]int{}
	}
	history := c.history.String()
	if c.zones != "" {
		u.drawn[zonesFeature]++
		u.acted[zonesFeature] += strings.Count(history, zoneLost)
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
	return text + fmt.Sprintf(layout, zonesFeature, u.drawn[zonesFeature], u.acted[zonesFeature])
}
