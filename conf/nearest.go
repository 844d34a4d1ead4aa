package conf

import (
	"github.com/agnivade/levenshtein"

	"dorisgo/internal/spell"
)

// nearest is the key that is most like name, if any is like it at all.
func (k *Keys) nearest(name string) string {
	var keys []string
	for _, f := range k.fields {
		keys = append(keys, f.Key)
	}
	return spell.Nearest(name, keys)
}

// mistyped reports whether an unknown key of a file is one of this role with up to
// two wrong letters. To ignore it would leave the default in force: an empty
// catalog, for meta_dir.
func (k *Keys) mistyped(name string) bool {
	near := k.nearest(name)
	return near != "" && levenshtein.ComputeDistance(name, near) <= 2
}
