package exec

import (
	"cmp"
	"context"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/show"
	"dorisgo/meta"
	"dorisgo/query/files"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/ddl"
	"dorisgo/sql/logical"
	"dorisgo/sql/translate"
)

// export runs a query with INTO OUTFILE. It returns the number of rows sent.
func (sel *selector) export(ctx context.Context, id [16]byte, tr *translate.Translated, w *output) (int64, error) {
	outfile, err := sel.outfile(ctx, tr)
	if err != nil {
		return 0, err
	}
	ctx, end := w.UntilGone(ctx)
	defer end()
	return w.sendRows(&translate.Translated{}, func(out dispatch.Sink) error { // the backend names the columns
		return sel.reader.withQueryForWrite(ctx, id, tr, func(r *dispatch.Query) error {
			r.Outfile = outfile
			return sel.srv.Dispatch.Read(ctx, r, out)
		})
	})
}

// outfile checks an INTO OUTFILE clause and returns it for the coordinator.
func (sel *selector) outfile(ctx context.Context, tr *translate.Translated) (*bepb.Outfile, error) {
	if err := sel.user.CatchUp(ctx); err != nil {
		return nil, err
	}
	target, err := files.ParseTarget(tr.Outfile.URI, tr.Outfile.Format, tr.Outfile.Properties)
	switch {
	case err != nil:
	case target.S3 != nil:
		err = cmp.Or(sel.user.CheckBucket(sel.srv.Limits().S3Endpoints, target.S3), sel.srv.avoidRepositories(target.Avoid))
	case !sel.srv.Limits().OutfileToLocal:
		err = doriserr.New(doriserr.Analysis, "Exporting results to local disk is not allowed: set enable_outfile_to_local in fe.conf and user_files_secure_path in be.conf, or start a standalone with --set enable_outfile_to_local=true")
	}
	if err != nil {
		return nil, err
	}
	out := &bepb.Outfile{Uri: tr.Outfile.URI, Format: tr.Outfile.Format, Properties: tr.Outfile.Properties}
	for _, c := range tr.Columns {
		out.Columns = append(out.Columns, c.Name)
		if c.Type.IsInstant() {
			out.TimeZone = sel.vars.Location().String()
		}
	}
	for _, r := range meta.Read(sel.srv.Catalog, (*meta.State).Repositories) {
		if strings.HasPrefix(r.Location, "file://") {
			out.Repositories = append(out.Repositories, r.Location)
		}
	}
	return out, nil
}

// avoidRepositories calls avoid with the location of each backup repository and each folder of cold partitions, and returns the first error.
func (s *Server) avoidRepositories(avoid func(*files.Location) error) error {
	var resources []*meta.Resource
	var clusterID string
	s.Catalog.View(func(st *meta.State) { resources, clusterID = st.Resources(), st.ClusterID() })
	for _, r := range resources {
		parsed, err := files.ParseResource(r.Properties)
		if err == nil {
			err = avoid(parsed.Folder(clusterID))
		}
		if err != nil {
			return err
		}
	}
	for _, r := range meta.Read(s.Catalog, (*meta.State).Repositories) {
		l, err := files.ParseRepository(r.Location, r.Properties)
		if err == nil {
			err = avoid(l)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// bindFiles checks a table function and finds its columns.
func (tl *translator) bindFiles(ctx context.Context, call *logical.FileCall) error {
	ctx, cancel := context.WithTimeout(ctx, tl.vars.QueryTimeout())
	defer cancel()
	if err := tl.user.CatchUp(ctx); err != nil {
		return err
	}
	source, err := files.ParseSource(call.Function, call.Properties)
	switch {
	case err != nil:
	case source.S3 != nil:
		// Whoever may restore a snapshot may read its files.
		err = tl.user.CheckBucket(tl.srv.Limits().S3Endpoints, source.S3)
		if err == nil && tl.user.Check("ANY S3 ENDPOINT", meta.Scope{}) != nil {
			err = tl.srv.avoidRepositories(source.Avoid)
		}
	default:
		err = tl.user.Check("READ LOCAL FILES", meta.Scope{})
		if err == nil && source.Backend == 0 && !source.Shared && len(tl.srv.Catalog.Snapshot().Backends) > 1 {
			err = doriserr.New(doriserr.Analysis, "'backend_id' is required when 'shared_storage' is false: see SHOW BACKENDS")
		}
	}
	if err != nil {
		return err
	}
	call.Backend = source.Backend
	call.TimeZone = tl.vars.Location().String()
	cols, err := tl.srv.Dispatch.FileColumns(ctx, queryID(tl.newID()), call)
	if err != nil {
		return err
	}
	call.Table = &meta.Table{Name: call.Function}
	for i, c := range schema.FromPB(cols) {
		call.Table.Columns = append(call.Table.Columns, meta.Column{UniqueID: int32(i), Name: c.Name, Type: c.Type, Nullable: true})
	}
	return nil
}

// refuseFilesInView refuses local() and s3() in a view, since the catalog would store their access keys.
func refuseFilesInView(call *logical.FileCall) error {
	return doriserr.New(doriserr.Unsupported, "%s() in a view is not supported: load the files with CREATE TABLE ... AS SELECT", call.Function)
}

// describeFunction runs DESC FUNCTION.
func (s *Session) describeFunction(ctx context.Context, st *ddl.DescribeFunction, w *output) error {
	tr, err := s.translator.translate(ctx, []byte("SELECT * FROM "+st.Call), nil, s.translator.env())
	if err != nil {
		return err
	}
	if len(tr.Tables) != 1 || tr.Tables[0].Files == nil {
		return doriserr.New(doriserr.Parse, "DESC FUNCTION takes one call of local() or s3()")
	}
	return w.sendShown(show.Columns(s.user, tr.Tables[0].Table, false), nil)
}
