package show

import (
	"context"
	"maps"
	"slices"
	"strings"

	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/token"
)

func showResources(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"Name", "ResourceType", "Item", "Value"}}
	for _, res := range meta.Read(s.Catalog, (*meta.State).Resources) {
		r.Rows = append(r.Rows, []string{res.Name, "s3", "id", itoa(res.ID)})
		for _, key := range slices.Sorted(maps.Keys(res.Properties)) {
			text := res.Properties[key]
			if token.IsSecretName(key) {
				text = masked
			}
			r.Rows = append(r.Rows, []string{res.Name, "s3", key, text})
		}
	}
	return r, nil
}

func showStoragePolicies(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"PolicyName", "Id", "Version", "Type", "StorageResource", "CooldownDatetime", "CooldownTtl"}}
	for _, p := range meta.Read(s.Catalog, (*meta.State).StoragePolicies) {
		at, ttl := "-1", itoa(p.AfterS)
		if p.AtMs != 0 {
			at, ttl = s.localTime(p.AtMs), "-1"
		}
		r.Rows = append(r.Rows, []string{p.Name, itoa(p.ID), itoa(p.Version), "STORAGE", p.Resource, at, ttl})
	}
	return r, nil
}

func showPolicyUsing(_ context.Context, s *request, stmt *ddl.Show) (_ *Result, err error) {
	r := &Result{Columns: []string{"PolicyName", "Database", "Table", "Partitions"}}
	st := meta.CopyOf(s.Catalog)
	if stmt.Name != "" {
		_, err = st.StoragePolicy(stmt.Name)
	}
	for _, t := range st.Tables(0) {
		using := map[string][]string{t.Props.StoragePolicy: nil}
		for _, p := range t.Partitions {
			using[t.PolicyOf(p)] = append(using[t.PolicyOf(p)], p.Name)
		}
		for _, policy := range slices.Sorted(maps.Keys(using)) {
			if len(using[policy]) == len(t.Partitions) {
				using[policy] = []string{"ALL"}
			}
			if policy != "" && (stmt.Name == "" || stmt.Name == policy) {
				r.Rows = append(r.Rows, []string{policy, st.Database(t.DBID).Name, t.Name, strings.Join(using[policy], ",")})
			}
		}
	}
	return r, err
}
