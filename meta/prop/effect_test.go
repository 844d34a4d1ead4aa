package prop

import (
	"slices"
	"strings"
	"testing"

	"dorisgo/meta"
)

// harmless are the properties that are accepted and forgotten without a warning. Each takes only the
// value that holds anyway, or chooses in Doris only how rows are stored.
var harmless = strings.Fields(`is_being_synced in_memory storage_format enable_unique_key_skip_bitmap_column storage_type`)

func TestEachPropertyIsKeptOrWarnsOrIsHarmless(t *testing.T) {
	values := strings.Fields("true false 2 -2 100 100000000 10G 30d seq int DAY UTC ssd V1 zstd row time_series sync_mode error tag.location.default:2 [2020-01-01,2020-01-02]")
	for _, e := range table {
		effect := false
		for _, keys := range []meta.KeysType{meta.DuplicateKeys, meta.UniqueKeys} {
			for _, v := range values {
				target := &Target{Keys: keys, Columns: columns, Warn: func(string) { effect = true }}
				p := Defaults(target)
				c := &context{Target: target, p: &p}
				if e.parse(c, e.name, v) == nil && (p != Defaults(target) || c.partitionReplicas != 0) {
					effect = true
				}
			}
		}
		if effect == slices.Contains(harmless, e.name) {
			t.Errorf("%s: kept or warned of: %v. Add a value that it takes, or correct the list of harmless properties", e.name, effect)
		}
	}
}
