package load

import (
	"fmt"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/value"
)

// Locate finds the source fields among the named columns of a body, in any case. It returns the
// index of each, or -1 for one that the load can do without. what names the body in errors.
func (m *Mapping) Locate(names []string, what string) ([]int, error) {
	for _, name := range names {
		if m.IgnoresMark(name) && m.FieldOf(name) < 0 {
			return nil, doriserr.New(doriserr.Analysis, "%s has the column %s, which marks deletes, but the load does not read it: name it in the header columns", what, name)
		}
	}
	found, some := make([]int, m.Fields()), false
	for i := range found {
		name := m.FieldName(i)
		if found[i] = slices.Index(names, name); found[i] < 0 {
			found[i] = slices.IndexFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
		}
		if found[i] >= 0 {
			some = true
		} else if err := m.CanMiss(i); err != nil {
			return nil, doriserr.Wrap(doriserr.Analysis, err, "%s has no column %s, its columns are %.2000s", what, name, strings.Join(names, ", "))
		}
	}
	if !some {
		return nil, doriserr.New(doriserr.Analysis, "%s has none of the columns of the load, its columns are %.2000s", what, strings.Join(names, ", "))
	}
	return found, nil
}

// WarnUnread warns of the named columns of a body that Locate has found for no field, once.
func (r *Rows) WarnUnread(names []string, found []int, what string) {
	unread := slices.Clone(names)
	for _, at := range found {
		if at >= 0 {
			unread[at] = ""
		}
	}
	unread = slices.DeleteFunc(unread, func(name string) bool { return name == "" })
	if len(unread) > 0 {
		r.WarnOnce(fmt.Sprintf("The load does not read %d of the columns of %s, which are left out: %.1000s.", len(unread), what, strings.Join(unread, ", ")))
	}
}

// maxUnread is how many keys a warning names.
const maxUnread = 10

// UnreadKeys begins the warning about the keys of NoteUnread.
const UnreadKeys = "The load does not read these keys"

// NoteUnread notes a key that the load does not read. text is where it stands in the body.
func (r *Rows) NoteUnread(key, text []byte) {
	key = value.TruncateUTF8(key, maxFlawText)
	if len(r.unread) > maxUnread || slices.Contains(r.unread, string(key)) {
		return
	}
	if r.unread == nil {
		r.firstUnread = r.nameOf(place{line: r.lineOf(text)})
	}
	r.unread = append(r.unread, string(key))
}

// Unread returns the first few keys that NoteUnread was given.
func (r *Rows) Unread() []string { return r.unread }

func (r *Rows) unreadWarnings() []string {
	if r.unread == nil {
		return nil
	}
	keys := strings.Join(r.unread[:min(len(r.unread), maxUnread)], ", ")
	if len(r.unread) > maxUnread {
		keys += " and others"
	}
	return []string{UnreadKeys + ", whose values are left out, first in " + r.firstUnread + ": " + keys + ". Add columns, or choose the keys with " + r.Setting("jsonpaths", "…") + "."}
}
