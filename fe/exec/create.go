package exec

import (
	"context"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/meta/txn"
	"dorisgo/sql/ddl"
	"dorisgo/value"
)

// createTable checks a definition and places its tablets.
func (s *Session) createTable(st *ddl.CreateTable) (meta.Command, error) {
	dbName, err := s.dbOf(st.Name)
	if err != nil {
		return nil, err
	}
	db, err := s.srv.database(dbName)
	if err != nil {
		return nil, err
	}
	if db == nil {
		return nil, doriserr.New(doriserr.NoPrivilege, "no table can be created in database '%s'", dbName)
	}
	t, err := st.Build(ddl.BuildOptions{AutoBuckets: 1, MaxBuckets: s.srv.Limits().MaxBuckets, Warn: s.warn})
	if err != nil {
		return nil, err
	}
	auto := t.Props.AutoBucket
	if t.Props, err = prop.Create(s.propTarget(t), st.AllProperties()); err != nil {
		return nil, err
	}
	t.Props.AutoBucket = auto
	if err := prop.AddHiddenColumns(t); err != nil {
		return nil, err
	}
	t.DBID, t.HashVersion = db.ID, value.HashVersion
	if err := s.srv.placeTable(t, st); err != nil {
		return nil, err
	}
	if text := prop.LayoutWarning(t, st.Properties); text != "" {
		s.warn(text)
	}
	return &meta.CreateTable{DB: dbName, Table: t, IfNotExists: st.IfNotExists}, nil
}

func (s *Session) propTarget(t *meta.Table) *prop.Target {
	l := s.srv.Limits()
	return &prop.Target{
		Keys: t.Keys, Columns: t.Columns, Partitioning: t.Partitioning, Zone: s.vars.Location().String(),
		ReplicationNum: l.ReplicationNum, IntervalMs: l.IntervalMs, DataBytes: l.DataBytes, Warn: s.warn,
	}
}

// alterTable changes table properties.
func (s *Session) alterTable(st *ddl.AlterTableSet) (*meta.AlterTableProps, error) {
	_, t, err := s.tableOf(st.Name)
	if err != nil {
		return nil, err
	}
	props, err := prop.Alter(s.propTarget(t), t.Props, st.Properties)
	if err != nil {
		return nil, err
	}
	if props.ReplicationNum > t.Props.ReplicationNum {
		if err := s.srv.checkRaise(props.ReplicationNum); err != nil {
			return nil, err
		}
	}
	return &meta.AlterTableProps{TableID: t.ID, Props: props, ExpectModIndex: t.ModIndex}, nil
}

func (s *Session) adminSet(st *ddl.AdminSetConfig) (meta.Command, error) {
	if len(st.Config) != 1 {
		return nil, doriserr.New(doriserr.Analysis, "config parameter size is not equal to 1")
	}
	return s.srv.setConfig(st.Config[0].Key, st.Config[0].Value)
}

// SetConfig changes a configuration key of this FE or, if it is cluster-wide, of all.
func (s *Server) SetConfig(ctx context.Context, key, value string) error {
	c, err := s.setConfig(key, value)
	if c == nil || err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	_, err = s.Changer.Change(ctx, c)
	return err
}

// setConfig sets a key here. A cluster-wide one counts once the command that it returns
// is applied.
func (s *Server) setConfig(key, value string) (meta.Command, error) {
	if key == "commit_timeout_second" { // scripts for Doris raise it; a commit here has its load's timeout
		return nil, nil
	}
	if err := s.Settings.Set(key, value); err != nil {
		return nil, err
	}
	if !slices.Contains(meta.ConfigKeys, key) {
		return nil, nil
	}
	for _, kv := range s.Settings.List() {
		if kv[0] == key {
			return &meta.SetConfig{Key: key, Value: kv[1]}, nil
		}
	}
	return nil, doriserr.New(doriserr.Internal, "key %s is the cluster's and not the frontend's", key)
}

func (s *Session) cleanLabel(st *ddl.CleanLabel) (meta.Command, error) {
	name := st.DB
	if name == "" {
		name = s.vars.DB
	}
	db, err := s.srv.database(name)
	if err != nil {
		return nil, err
	}
	if db == nil {
		return nil, nil
	}
	var lost *txn.Txn
	s.srv.Node.View(func(state *meta.State) {
		if t := state.TxnByLabel(db.ID, st.Label); t != nil && t.HasWAL() && t.Group.Lost {
			lost = t
		}
	})
	if lost != nil { // by its own label only: it names the loss
		if err := s.allowed("CLEAN LABEL OF LOST ROWS", meta.Scope{}); err != nil {
			return nil, err
		}
		return &meta.ReleaseLost{TxnID: lost.ID}, nil
	}
	return &meta.CleanLabel{DBID: db.ID, Label: st.Label}, nil
}
