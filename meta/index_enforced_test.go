package meta

import "testing"

func TestAPrimaryKeyOfAnEarlierReleaseBindsNoLoad(t *testing.T) {
	for detail, want := range map[string]bool{"": false, Enforced: true} {
		table := &Table{Props: Properties{RefuseDuplicates: true}, Indexes: []Index{{Kind: PrimaryKey, Detail: detail}}}
		if got := table.EnforcesKey(); got != want {
			t.Errorf("the detail %q gives %t", detail, got)
		}
	}
}
