package plan

import (
	"dorisgo/doriserr"
)

// Additions are the functions of the engine that only newer backends have, with the feature level from which all of them do.
type Additions map[string]uint32

// Added has all such additions. In an upgrade any backend may be of the last release, so each one
// that test/sqltest.TestReleasedBackends finds goes here. A statement that could be answered without it
// must still be while the level is lower: see translate.Env.FeatureLevel.
var Added = Additions{
	"sequence_count": 8, "digest_state": 8, "digest_union": 8, "digest_merge": 8,
	"nested_list": 8, "nested_integers": 8, "nested_at": 8, "nested_get": 8, "nested_find": 8, "url_part": 8,
}

// unsortedPicksLevel is the feature level from which backends take SortedPicks without a key.
const unsortedPicksLevel = 8

// Check refuses a statement that calls a function which a backend of a cluster at this level may lack.
func (a Additions) Check(calls func(name string) bool, level uint32) error {
	for name, since := range a {
		if since > level && calls(name) {
			return doriserr.New(doriserr.Unsupported, "the statement needs feature level %d (%s), and this cluster is at %d: finish its upgrade", since, name, level)
		}
	}
	return nil
}
