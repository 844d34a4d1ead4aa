package plan

import (
	"cmp"

	"google.golang.org/protobuf/reflect/protoreflect"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// Additions are what only newer backends understand in a request, with the feature level from which
// all of them do: functions of the engine by name, and fields by their full name.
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

// Check refuses a request with something that a backend of a cluster at this level may not know.
// It would fail on an unknown function, and pass over an unknown field in silence.
// calls reports whether the request's statement calls a function.
func (a Additions) Check(r *bepb.QueryRequest, calls func(name string) bool, level uint32) error {
	behind := false
	for name, since := range a {
		if since > level && calls(name) {
			return a.allow(name, level)
		}
		behind = behind || since > level
	}
	if !behind {
		return nil
	}
	return a.check(r.ProtoReflect(), level)
}

func (a Additions) check(m protoreflect.Message, level uint32) (err error) {
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		err = cmp.Or(err, a.allow(string(f.FullName()), level))
		switch {
		case f.Message() == nil || f.IsMap():
		case f.IsList():
			for i := range v.List().Len() {
				err = cmp.Or(err, a.check(v.List().Get(i).Message(), level))
			}
		default:
			err = cmp.Or(err, a.check(v.Message(), level))
		}
		return err == nil
	})
	return err
}

func (a Additions) allow(name string, level uint32) error {
	if a[name] <= level {
		return nil
	}
	return doriserr.New(doriserr.Unsupported, "the statement needs feature level %d (%s), and this cluster is at %d: finish its upgrade", a[name], name, level)
}
