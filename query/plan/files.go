package plan

import (
	"cmp"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/logical"
)

// isFiles reports whether the statement's table i is a table function.
func (r *reader) isFiles(i int) bool { return r.Statement.Tables[i].Files != nil }

// reachable refuses files on a backend that cannot be used.
func (r *reader) reachable(call *logical.FileCall) error {
	if call.Backend != 0 && (!r.st.IsAlive(call.Backend) || r.Avoid.hasBackend(call.Backend)) {
		return doriserr.New(doriserr.NoBackend, "backend %d, which has the files of %s(), is not alive", call.Backend, call.Function)
	}
	return nil
}

// filePart reads a table function for the backend at, which does it itself if it can.
func (r *reader) filePart(call *logical.FileCall, wanted []*bepb.ColumnDesc, at int64) *bepb.QueryPart {
	scan := &bepb.FileScan{Function: call.Function, Properties: call.Properties, Wanted: wanted, TimeZone: call.TimeZone, Limit: call.Limit}
	for _, c := range call.Table.Columns {
		scan.Names = append(scan.Names, c.Name)
	}
	return &bepb.QueryPart{BackendId: cmp.Or(call.Backend, at), Query: &bepb.QueryRequest{QueryId: r.ID, Part: true, Profile: r.Profile, Files: scan}}
}
