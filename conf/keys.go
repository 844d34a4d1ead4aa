package conf

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Errors of Set, to be found with errors.Is.
var (
	ErrUnknownKey = errors.New("unknown key")
	ErrNotMutable = errors.New("not mutable")
	ErrBadValue   = errors.New("bad value")
)

// setting is the common part of Int, Bool, Text and Size.
type setting interface {
	String() string
	// parse checks a text. The function stores it; the number is what limits
	// apply to.
	parse(text string) (store func(), n float64, err error)
}

// Keys is the part of FE and BE that handles keys by name.
type Keys struct {
	role   string
	fields []*field
	byKey  map[string]*field
}

type field struct {
	Entry
	at       setting
	min, max float64
	bounded  bool
	choices  []string
	// from is the file of a secret, empty if its value was set directly.
	from *secretFile
}

// Entry describes a key and its present value.
type Entry struct {
	Key, Value, Default string
	// Type is int, bool, float, string or size.
	Type    string
	Mutable bool
	// Cluster says that the key is the cluster's: a file's value counts when the
	// cluster is founded.
	Cluster bool
	// Advanced says that users have no reason to set the key, so only the internals describe it.
	Advanced bool
	// Secret says that Value is *** unless it is empty.
	Secret bool
	// Source says where Load found the value: a line of the file, a variable of the
	// environment or a flag; empty for a default.
	Source string
	// Doc is a sentence without its end.
	Doc string
	// Section is the heading under which the reference lists it.
	Section string
}

// bind reads the tags of a role's struct and sets the defaults. A bad tag is a
// mistake in this package and found by every test, hence a panic.
func (k *Keys) bind(role string, target any) {
	k.role, k.byKey = role, make(map[string]*field)
	k.bindFields(reflect.ValueOf(target).Elem(), "")
}

func (k *Keys) bindFields(v reflect.Value, section string) {
	for i := range v.NumField() {
		tag := v.Type().Field(i).Tag
		if s := tag.Get("section"); s != "" {
			section = s
		}
		if v.Type().Field(i).Anonymous {
			k.bindFields(v.Field(i), section)
		}
		key := tag.Get("key")
		if key == "" {
			continue
		}
		at := v.Field(i).Addr().Interface().(setting)
		f := &field{at: at, Entry: Entry{
			Key: key, Default: tag.Get("default"), Doc: tag.Get("doc"), Section: section,
			Type: typeName(at), Mutable: tag.Get("mutable") != "", Cluster: tag.Get("mutable") == "cluster", Secret: tag.Get("secret") != "",
			Advanced: tag.Get("advanced") != "",
		}}
		f.limits(tag)
		if err := f.set(f.Default); err != nil {
			panic(fmt.Sprintf("conf: default of %s: %v", key, err))
		}
		k.add(f)
		if f.Secret {
			f.from = &secretFile{into: f}
			k.add(&field{at: f.from, Entry: Entry{
				Key: key + "_file", Doc: cmp.Or(tag.Get("file"), "file whose first line is "+key), Section: section, Type: "string",
			}})
		}
	}
}

func (k *Keys) add(f *field) {
	k.fields = append(k.fields, f)
	k.byKey[f.Key] = f
}

func typeName(s setting) string {
	switch s.(type) {
	case *Int:
		return "int"
	case *Bool:
		return "bool"
	case *Size:
		return "size"
	}
	return "string"
}

func (f *field) limits(tag reflect.StructTag) {
	if r := tag.Get("range"); r != "" {
		low, high, _ := strings.Cut(r, "..")
		var err1, err2 error
		f.min, err1 = strconv.ParseFloat(low, 64)
		f.max, err2 = strconv.ParseFloat(high, 64)
		if err := errors.Join(err1, err2); err != nil {
			panic(fmt.Sprintf("conf: range of %s: %v", f.Key, err))
		}
		f.bounded = true
	}
	if c := tag.Get("choices"); c != "" {
		f.choices = strings.Split(c, ",")
	}
	if i, ok := f.at.(*Int); ok {
		i.takesAuto = tag.Get("auto") != ""
	}
}

func (f *field) set(text string) error {
	text = strings.TrimSpace(text)
	if i, ok := f.at.(*Int); ok && i.takesAuto && strings.EqualFold(text, autoWord) {
		i.v.Store(autoNumber)
		return nil
	}
	if f.choices != nil {
		i := slices.IndexFunc(f.choices, func(c string) bool { return strings.EqualFold(c, text) })
		if i < 0 {
			return fmt.Errorf("%w for %s: %q is none of %s", ErrBadValue, f.Key, text, strings.Join(f.choices, ", "))
		}
		text = f.choices[i]
	}
	if f.Type == "int" && (strings.HasSuffix(f.Key, "_bytes") || strings.Contains(f.Doc, "in bytes")) {
		text = inBytes(text)
	}
	store, n, err := f.at.parse(text)
	if err != nil {
		return fmt.Errorf("%w for %s: %w", ErrBadValue, f.Key, err)
	}
	if f.bounded && (n < f.min || n > f.max) {
		return fmt.Errorf("%w for %s: %s is not between %s and %s", ErrBadValue, f.Key, text, plain(f.min), plain(f.max))
	}
	store()
	if f.from != nil {
		f.from.v.Set("")
	}
	return nil
}

// setFrom is set for Load, which remembers the source.
func (f *field) setFrom(source, text string) error {
	if err := f.set(text); err != nil {
		return err
	}
	f.Source = source
	if s, ok := f.at.(*secretFile); ok && s.Get() != "" {
		s.into.Source = source
	}
	return nil
}

func plain(f float64) string { return strconv.FormatFloat(f, 'f', -1, 64) }

// Set changes a mutable key at run time. A wrong value leaves the old one.
func (k *Keys) Set(key, val string) error {
	f := k.byKey[key]
	switch {
	case f == nil:
		return k.unknown(key)
	case !f.Mutable:
		return fmt.Errorf("key %q of the %s is %w: it needs a restart", key, k.role, ErrNotMutable)
	}
	return f.set(val)
}

// FileOf is the path of the file that a secret came from, empty if it came from none.
func (k *Keys) FileOf(key string) string { return k.byKey[key].from.String() }

// Has reports whether the role has the key.
func (k *Keys) Has(key string) bool { return k.byKey[key] != nil }

// Lookup describes a key.
func (k *Keys) Lookup(key string) (Entry, bool) {
	f := k.byKey[key]
	if f == nil {
		return Entry{}, false
	}
	return f.now(), true
}

// IsSet reports whether a key was given a value.
func (k *Keys) IsSet(key string) bool {
	e, _ := k.Lookup(key)
	return e.Source != "" || e.Value != e.Default
}

// Capped returns a function that reads v, which is the value of key. While the key is not set, the function returns
// no more than most.
func (k *Keys) Capped(key string, v *Int, most int64) func() int64 {
	if k.IsSet(key) {
		return v.Get
	}
	unset := v.Get()
	return func() int64 {
		if n := v.Get(); n != unset {
			return n
		}
		return min(unset, most)
	}
}

// Entries describes all keys in the order of the reference.
func (k *Keys) Entries() []Entry {
	list := make([]Entry, len(k.fields))
	for i, f := range k.fields {
		list[i] = f.now()
	}
	return list
}

// now is the entry with its present value.
func (f *field) now() Entry {
	e := f.Entry
	if e.Value = f.at.String(); e.Secret && e.Value != "" {
		e.Value = "***"
	}
	return e
}

func (k *Keys) unknown(key string) error {
	if near := k.nearest(key); near != "" {
		return fmt.Errorf("%w %q of the %s: did you mean %q?", ErrUnknownKey, key, k.role, near)
	}
	return fmt.Errorf("%w %q of the %s", ErrUnknownKey, key, k.role)
}
