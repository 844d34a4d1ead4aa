package admin

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/ddl"
)

// Statements name a table, and their users may not think of its views. These are the refusals and
// warnings that keep a statement from doubling or erasing a history without a word.

// heldBy are the ranges of which a view has rows that its table no longer has, nil if there are none.
func (s *Server) heldBy(v *meta.Table) (held []*meta.Partition) {
	if h := v.History(); h != nil {
		s.Catalog.View(func(st *meta.State) { held = append(held, st.HeldByHistory(v.Base, h)...) })
	}
	return held
}

func (s *Server) databaseName(t *meta.Table) (name string) {
	s.Catalog.View(func(st *meta.State) { name = cmp.Or(st.Database(t.DBID), &meta.Database{}).Name })
	return name
}

// dropView asks for FORCE before it erases a history. The recycle bin would not help: the view would miss what expires meanwhile.
func (s *request) dropView(st *ddl.DropView) (meta.Command, error) {
	db, err := s.user.DatabaseOf(st.Name)
	if err != nil {
		return nil, err
	}
	v, _ := s.Catalog.Table(db, st.Name.Table)
	if v != nil && st.Materialized {
		err = ddl.CheckMaterialized(v, v.Name, st.On)
	}
	if err == nil && v != nil && !st.Force && s.heldBy(v) != nil {
		err = doriserr.New(doriserr.Analysis, "dropping materialized view '%s' would erase its history, which cannot be recovered: "+
			"save its rows with CREATE TABLE ... AS SELECT if you need them, then use DROP MATERIALIZED VIEW ... FORCE", v.Name)
	}
	return &meta.DropView{DB: db, Name: st.Name.Table, IfExists: st.IfExists}, err
}

// mayDropHistories refuses to drop a table for a user who could not drop the views whose histories would go with it.
func (s *request) mayDropHistories(db string, t *meta.Table) error {
	for v := range t.Histories {
		if s.heldBy(v) != nil && s.user.Check("DROP VIEW", meta.Scope{DB: db, Table: v.Name}) != nil {
			return doriserr.New(doriserr.NoPrivilege, "DROP command denied to user '%s'@'%s': dropping table '%s.%s' would erase the history of %s, which needs DROP_PRIV on that view",
				s.user.Vars.User, s.user.Vars.RemoteHost, db, t.Name, v.Mention())
		}
	}
	return nil
}

func (s *request) warnOfDroppedHistories(db string, t *meta.Table, force bool) {
	fate := "RECOVER brings both back until the recycle bin erases them"
	if force {
		fate = "only a backup can bring them back"
	}
	for v := range t.Histories {
		if s.heldBy(v) != nil {
			s.user.Warn(fmt.Sprintf("%s and its history are dropped with table %s: %s", s.user.Mention(db, v), t.Name, fate))
		}
	}
}

func (s *request) warnOfDroppedDatabase(st *ddl.DropDatabase) {
	if db, _ := s.Catalog.Database(st.Name); db != nil {
		for _, t := range s.Catalog.Tables(db.ID) {
			s.warnOfDroppedHistories(st.Name, t, st.Force)
		}
	}
}

// warnOfErasedHistories precedes the erasure of a table or a database from the recycle bin.
func (s *request) warnOfErasedHistories(id int64) {
	for _, r := range meta.Read(s.Catalog, (*meta.State).RecycledTables) {
		if !r.Erased && (r.Table.ID == id || r.Table.DBID == id) {
			s.warnOfDroppedHistories(r.DatabaseName, r.Table, true)
		}
	}
}

// warnOfViewsLeft tells of a swap that gives a table's name to another table, and leaves its views as they are.
func (s *request) warnOfViewsLeft(renames []meta.Rename) {
	for i, r := range renames {
		t, _ := s.Catalog.Table(r.DB, r.From)
		if t == nil || !slices.ContainsFunc(renames[i:], func(o meta.Rename) bool { return o.DB == r.DB && o.To == r.From }) {
			continue
		}
		for _, v := range t.Views {
			if !slices.ContainsFunc(renames, func(o meta.Rename) bool { return o.DB == r.DB && o.From == v.Name }) {
				s.user.WarnOnce(fmt.Sprintf("%s stays with the table that was called %s, and is dropped with it: it does not read the new table of that name", s.user.Mention(r.DB, v), t.Name))
			}
		}
	}
}

// Reach returns those of some ranges that a statement is about.
type Reach func(ranges []*meta.Partition) []*meta.Partition

// Overlapping is the Reach of a statement about some partitions.
func Overlapping(parts []*meta.Partition) Reach {
	return func(ranges []*meta.Partition) []*meta.Partition {
		return slices.DeleteFunc(ranges, func(p *meta.Partition) bool { return !slices.ContainsFunc(parts, p.Overlaps) })
	}
}

// Named is the Reach of a statement about the named partitions, or about all rows if it names none. A name
// that the table lacks may be that of any expired partition.
func Named(t *meta.Table, names []string) Reach {
	parts, err := t.Named(names)
	if err != nil || len(names) == 0 {
		return func(ranges []*meta.Partition) []*meta.Partition { return ranges }
	}
	return Overlapping(parts)
}

// WarnOfKeptHistory tells a user who removes or replaces rows of t that views keep the expired rows in the statement's reach.
func (s *Server) WarnOfKeptHistory(user *access.User, t *meta.Table, reach Reach) {
	for v := range t.Histories {
		held := reach(s.heldBy(v))
		if len(held) == 0 {
			continue
		}
		db, history, again := s.databaseName(t), "the view's history", "count twice"
		if user.Sees(db, v.Name) {
			history = v.Name + meta.HistorySuffix
		}
		if t.ClosesPeriods() {
			again = "are refused"
		}
		text := fmt.Sprintf("the history of %s keeps the expired rows of table %s, and rows that are loaded again %s: to remove the old ones, use DELETE or TRUNCATE on %s",
			user.Mention(db, v), t.Name, again, history)
		if i := slices.IndexFunc(held, func(p *meta.Partition) bool { return t.PartitionByID(p.ID) != nil }); i >= 0 {
			text += fmt.Sprintf(". Partition %s is not copied there yet: to change its rows, RECOVER it", held[i].Name)
		}
		user.WarnOnce(text)
	}
}

// warnOfDroppedPartitions follows a DROP PARTITION. t is the table from before.
func (s *request) warnOfDroppedPartitions(t *meta.Table, names []string) {
	s.WarnOfKeptHistory(s.user, t, Named(t, names))
	if !slices.ContainsFunc(names, func(name string) bool { return t.PartitionByName(name) != nil }) {
		return
	}
	for v := range t.Histories {
		s.user.WarnOnce(fmt.Sprintf("%s loses the rows of the dropped partitions: its history takes only those that retention drops", s.user.Mention(s.databaseName(t), v)))
	}
}

// WarnOfExpiringHistory tells the user if a new ttl will drop rows that the history of a view has now.
func (s *Server) WarnOfExpiringHistory(user *access.User, v *meta.Table, ttl string) {
	age := prop.TTLDuration(ttl)
	history, _ := s.Catalog.TableByID(v.History().TableID)
	if age == 0 || history == nil {
		return
	}
	dated := *v.Base
	dated.Partitions = meta.AsExpired(history.Partitions)
	if parts, _ := s.Catalog.Past(&dated, time.Now().Add(-age)); len(parts) > 0 { // after an error, retention drops none either
		user.Warn(fmt.Sprintf("%d partitions of %s are older than the new ttl, and go to the recycle bin: until that erases them, RECOVER PARTITION brings them back", len(parts), history.Name))
	}
}
