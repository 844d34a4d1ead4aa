package backup

import (
	"fmt"
	"slices"
	"strings"

	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// omit notes that a table comes back without something that the snapshot has. Tables that lack the same share a warning.
func (p *restoration) omit(t *meta.Table, format string, args ...any) {
	what := fmt.Sprintf(format, args...)
	i := slices.IndexFunc(p.omissions, func(o omission) bool { return o.what == what })
	if i < 0 {
		i, p.omissions = len(p.omissions), append(p.omissions, omission{what: what})
	}
	if o := &p.omissions[i]; !slices.Contains(o.tables, t.Name) {
		o.tables = append(o.tables, t.Name)
	}
}

type omission struct {
	what   string
	tables []string
}

// tablesInWarning is how many tables a warning names.
const tablesInWarning = 20

func (p *restoration) warnings() (texts []string) {
	for _, o := range p.omissions {
		names := strings.Join(o.tables[:min(len(o.tables), tablesInWarning)], ", ")
		if more := len(o.tables) - tablesInWarning; more > 0 {
			names += fmt.Sprintf(" and %d more", more)
		}
		texts = append(texts, fmt.Sprintf("in table %s, %s", names, o.what))
	}
	return texts
}

const restoreElsewhere = "To get that back, restore the table AS another name, or drop it first"

// omitFromExisting notes what a saved table has besides the partitions that an existing one gets.
// whole says that the statement names no partitions, and so asks for all of it.
func (p *restoration) omitFromExisting(st *meta.State, saved, target *meta.Table, whole bool) {
	for _, c := range saved.Columns {
		if target.ColumnByID(c.UniqueID) < 0 {
			p.omit(saved, "the saved column %s is not restored, because the existing table lacks it. %s", c.Name, restoreElsewhere)
		}
	}
	for _, c := range target.Columns {
		if saved.ColumnByID(c.UniqueID) >= 0 {
			continue
		}
		filler := "NULL"
		if c.Initial != nil {
			filler = fmt.Sprintf("%q", *c.Initial)
		}
		p.omit(saved, "the snapshot lacks column %s, so the restored rows have %s there", c.Name, filler)
	}
	if !whole {
		return
	}
	for _, v := range saved.Views {
		var held []*meta.Partition
		i := slices.IndexFunc(target.Views, func(o *meta.Table) bool { return o.Name == v.Name })
		if i >= 0 && target.Views[i].History() != nil {
			held = st.HeldByHistory(target, target.Views[i].History())
		}
		if !meta.CoverAll(held, p.savedHistory(saved, v)) {
			p.omit(saved, "the history of materialized view %s is not restored, so the view lacks the periods that had expired from the table. %s", v.Name, restoreElsewhere)
		} else if i < 0 {
			p.omit(saved, "materialized view %s is not restored. %s", v.Name, restoreElsewhere)
		}
	}
	if len(p.savedRows(saved.RejectedID)) > 0 {
		p.omit(saved, "the saved bad rows are not restored. %s", restoreElsewhere)
	}
	for _, job := range p.routineLoads[saved.ID] {
		if !slices.ContainsFunc(st.RoutineLoadsOf(target.ID), func(o *meta.RoutineLoad) bool { return o.ID == job.ID && o.Name == job.Name }) {
			p.omit(saved, "routine load %s and its offsets are not restored. %s", job.Name, restoreElsewhere)
		}
	}
}

// savedHistory returns the periods that a saved view has, and its table does not.
func (p *restoration) savedHistory(t, view *meta.Table) []*meta.Partition {
	h := view.History()
	if h == nil {
		return nil
	}
	periods := meta.AsExpired(p.savedRows(h.TableID))
	for _, d := range t.PendingFor(h.TableID) {
		periods = append(periods, d.Partition)
	}
	return periods
}

// savedRows returns the partitions of a saved table that were ever written.
func (p *restoration) savedRows(tableID int64) []*meta.Partition {
	i := slices.IndexFunc(p.tables, func(t *meta.Table) bool { return t.ID == tableID })
	if i < 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.tables[i].Partitions), func(part *meta.Partition) bool { return p.manifest.Versions[part.ID] <= txn.FirstVersion })
}
