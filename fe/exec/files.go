package exec

import (
	"cmp"
	"context"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/result"
	"dorisgo/fe/show"
	"dorisgo/meta"
	"dorisgo/query/files"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/ddl"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// export runs a query with INTO OUTFILE. It returns the rows sent.
func (s *Session) export(ctx context.Context, id [16]byte, tr *translate.Translated, w *output) (int64, error) {
	outfile, err := s.outfile(ctx, tr.Outfile, tr)
	if err != nil {
		return 0, err
	}
	ctx, end := w.UntilGone(ctx)
	defer end()
	if err := s.awaitAcknowledged(ctx, storedTables(tr)...); err != nil {
		return 0, err
	}
	return s.sendRows(w, &translate.Translated{}, func(out dispatch.Sink) error { // the backend names the columns
		return s.withQuery(ctx, id, tr, func(r *dispatch.Query) error {
			r.Outfile = outfile
			return s.srv.Dispatch.Read(ctx, r, out)
		})
	})
}

// outfile checks an INTO OUTFILE clause and returns it for the coordinator.
func (s *Session) outfile(ctx context.Context, into *syntax.Outfile, tr *translate.Translated) (*bepb.Outfile, error) {
	if err := s.user.CatchUp(ctx); err != nil {
		return nil, err
	}
	target, err := files.ParseTarget(into.URI, into.Format, into.Properties)
	switch {
	case err != nil:
	case target.S3 != nil:
		err = cmp.Or(s.user.CheckEndpoint(s.srv.Limits().S3Endpoints, target.S3.Endpoint), s.avoidRepositories(target.Avoid))
	case !s.srv.Limits().OutfileToLocal:
		err = doriserr.New(doriserr.Analysis, "Exporting results to local disk is not allowed: set enable_outfile_to_local in fe.conf and user_files_secure_path in be.conf, or start a standalone with --set enable_outfile_to_local=true")
	}
	if err != nil {
		return nil, err
	}
	out := &bepb.Outfile{Uri: into.URI, Format: into.Format, Properties: into.Properties}
	for _, c := range tr.Columns {
		out.Columns = append(out.Columns, c.Name)
		if c.Type.IsInstant() {
			out.TimeZone = s.vars.Location().String()
		}
		if c.Type.HasLocalZone() && into.Format == "parquet" && !value.IsFixed(s.vars.Location()) {
			s.user.Warn("column '" + c.Name + "' is written as local times, so an hour that the clocks repeat will load back as the first of the two: cast it to TIMESTAMPTZ")
		}
	}
	for _, r := range s.repositories() {
		if strings.HasPrefix(r.Location, "file://") {
			out.Repositories = append(out.Repositories, r.Location)
		}
	}
	return out, nil
}

func (s *Session) repositories() (all []*meta.Repository) {
	s.srv.Catalog.View(func(st *meta.State) { all = st.Repositories() })
	return all
}

// avoidRepositories asks avoid about each repository for backups.
func (s *Session) avoidRepositories(avoid func(*files.Location) error) error {
	for _, r := range s.repositories() {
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
func (s *Session) bindFiles(ctx context.Context, call *logical.FileCall) error {
	ctx, cancel := context.WithTimeout(ctx, s.vars.QueryTimeout())
	defer cancel()
	if err := s.user.CatchUp(ctx); err != nil {
		return err
	}
	source, err := files.ParseSource(call.Function, call.Properties)
	switch {
	case err != nil:
	case source.S3 != nil:
		// Whoever may restore a snapshot may read its files.
		if err = s.user.CheckEndpoint(s.srv.Limits().S3Endpoints, source.S3.Endpoint); err == nil && s.user.Check("ANY S3 ENDPOINT", meta.Scope{}) != nil {
			err = s.avoidRepositories(source.Avoid)
		}
	default:
		err = s.user.Check("READ LOCAL FILES", meta.Scope{})
		if err == nil && source.Backend == 0 && !source.Shared && len(s.srv.Catalog.Snapshot().Backends) > 1 {
			err = doriserr.New(doriserr.Analysis, "'backend_id' is required when 'shared_storage' is false: see SHOW BACKENDS")
		}
	}
	if err != nil {
		return err
	}
	call.Backend = source.Backend
	zone := s.vars.Location().String()
	if s.env().FeatureLevel() >= meta.InstantLevel { // see bepb.FileScan.TimeZone
		call.TimeZone = zone
	}
	cols, err := s.srv.Dispatch.FileColumns(ctx, queryID(s.newID()), call)
	if err != nil {
		return err
	}
	call.Table, call.TimeZone = &meta.Table{Name: call.Function}, zone
	for i, c := range schema.FromPB(cols) {
		call.Table.Columns = append(call.Table.Columns, meta.Column{UniqueID: int32(i), Name: c.Name, Type: c.Type, Nullable: true})
	}
	return nil
}

// refuseFilesInView keeps keys out of the catalog.
func refuseFilesInView(call *logical.FileCall) error {
	return doriserr.New(doriserr.Unsupported, "%s() in a view is not supported: load the files with CREATE TABLE ... AS SELECT", call.Function)
}

// describeFunction runs DESC FUNCTION.
func (s *Session) describeFunction(ctx context.Context, st *ddl.DescribeFunction, w *output) error {
	tr, err := s.translate(ctx, []byte("SELECT * FROM "+st.Call), s.env())
	if err != nil {
		return err
	}
	if len(tr.Tables) != 1 || tr.Tables[0].Files == nil {
		return doriserr.New(doriserr.Parse, "DESC FUNCTION takes one call of local() or s3()")
	}
	r := show.Columns(s.user, tr.Tables[0].Table, false)
	return result.WriteTexts(w.to, r.Columns, r.Rows, uint64(len(s.user.Warnings)))
}
