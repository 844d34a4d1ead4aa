package tablet

import (
	"slices"

	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// hides reports whether the rowset may have rows that are dead at a version, or hidden by the DELETEs through another.
func (rs *Rowset) hides(version, deleted int64) bool {
	return rs.Dead > 0 && rs.Purged < version || rs.cleanThrough() < deleted
}

func (rs *Rowset) replaces() bool {
	return slices.ContainsFunc(rs.Columns, func(c value.Column) bool { return c.Aggregation.Replaces() })
}

// InlineHides reports whether an inline rowset may have a value that is deleted or replaced at a version. A DELETE has those that it names.
func (g *Graph) InlineHides(version int64) bool {
	deleted := g.Deletes(version).Last()
	return slices.ContainsFunc(g.live, func(rs *Rowset) bool {
		return rs.Kind == rowset.Inline && rs.End <= version && (rs.Delete != nil || rs.hides(version, deleted) || rs.replaces())
	})
}

// HidingFile returns a local file with rows that may be dead or deleted at a version, nil if there is none. It may be Merging.
func (g *Graph) HidingFile(version int64) []*Rowset {
	deleted := g.Deletes(version).Last()
	for _, rs := range g.live {
		if rs.Start <= version && rs.Rewritable() && rs.hides(version, deleted) {
			return []*Rowset{rs}
		}
	}
	return nil
}

// ReplacingFiles returns the local files of an AGGREGATE tablet whose merge drops the values that are replaced at a version, nil if
// there are none. They may be Merging.
func (g *Graph) ReplacingFiles(version int64) (files []*Rowset) {
	for _, rs := range slices.Backward(g.live) {
		if rs.Start > version {
			continue
		}
		if !rs.Rewritable() {
			break
		}
		files = append(files, rs)
	}
	if !slices.ContainsFunc(files, (*Rowset).replaces) || len(WithRows(files)) < 2 && !slices.ContainsFunc(files, (*Rowset).Unfolded) {
		return nil
	}
	slices.Reverse(files)
	return files
}

// Keeps reports whether a rowset that was replaced by some time is still there.
func (g *Graph) Keeps(replacedByMs int64) bool {
	for _, rs := range g.byID {
		if !rs.live && rs.ReplacedAtMs <= replacedByMs {
			return true
		}
	}
	return false
}
