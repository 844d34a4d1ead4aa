package exec

import (
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/fe/admin"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

const (
	fromLake = `s3("uri" = "s3://lake/f", "format" = "csv", "s3.endpoint" = "http://Minio:9000", "s3.access_key" = "hush", "s3.secret_key" = "hush")`
	intoLake = `SELECT 1 INTO OUTFILE "s3://lake/f" PROPERTIES ("s3.endpoint" = "minio:9000")`
)

func TestWhoMayUseFiles(t *testing.T) {
	const local = `SELECT * FROM local("file_path" = "f", "format" = "csv", "shared_storage" = "true")`
	const provider = `"s3.credentials_provider_type" = "web_identity", "s3.endpoint" = "minio:9000")`
	const readAsPod, writeAsPod = `SELECT * FROM s3("uri" = "s3://lake/f", "format" = "csv", ` + provider, `SELECT 1 INTO OUTFILE "s3://lake/f" PROPERTIES (` + provider
	listed := admin.Limits{S3Endpoints: "minio:9000"}
	for _, tt := range []struct {
		limits              admin.Limits
		user, stmt, refusal string
	}{
		{admin.Limits{}, "root", local, ""},
		{admin.Limits{}, "root", `SELECT * FROM local("file_path" = "f", "format" = "csv")`, "'backend_id' is required"},
		{admin.Limits{OutfileToLocal: true}, "loader", local, "(ADMIN)"},
		{admin.Limits{}, "root", `SELECT 1 INTO OUTFILE "file:///f"`, "enable_outfile_to_local"},
		{admin.Limits{OutfileToLocal: true}, "nobody", `SELECT 1 INTO OUTFILE "file:///f"`, ""},
		{admin.Limits{}, "root", intoLake, ""},
		{admin.Limits{}, "loader", intoLake, "(ADMIN)"},
		{admin.Limits{}, "loader", "DESC FUNCTION " + fromLake, "(ADMIN)"},
		{admin.Limits{S3Endpoints: "other, minio:9000"}, "nobody", "SELECT * FROM " + fromLake, ""},
		{admin.Limits{S3Endpoints: "minio"}, "root", "SELECT * FROM " + fromLake, "not in s3_load_endpoint_white_list"},
		{listed, "root", readAsPod, ""},
		{listed, "root", writeAsPod, ""},
		{listed, "loader", readAsPod, "(ADMIN)"},
		{listed, "loader", writeAsPod, "(ADMIN)"},
		{admin.Limits{S3Endpoints: "other"}, "root", readAsPod, "not in s3_load_endpoint_white_list"},
		{admin.Limits{}, "root", "CREATE VIEW db.v AS SELECT * FROM " + fromLake, "not supported"},
	} {
		w, session := start(t)
		var asked atomic.Bool
		w.limits = tt.limits
		w.answer = func(*meta.Backend, *bepb.QueryRequest) (bepb.Backend_QueryClient, error) {
			asked.Store(true)
			return one(2, io.EOF), nil
		}
		must(t, session("root"), "CREATE DATABASE db")
		_, err := session(tt.user)(tt.stmt)
		if allowed := tt.refusal == ""; (err == nil) != allowed || asked.Load() != allowed || !strings.Contains(fmt.Sprint(err), tt.refusal) {
			t.Errorf("%s: %s: error %v, want %q; a backend was asked: %t", tt.user, tt.stmt, err, tt.refusal, asked.Load())
		}
	}
}

func TestRepositoriesAreKeptFromUsers(t *testing.T) {
	w, session := start(t)
	w.limits = admin.Limits{S3Endpoints: "minio:9000", OutfileToLocal: true}
	var told atomic.Value
	w.answer = func(_ *meta.Backend, r *bepb.QueryRequest) (bepb.Backend_QueryClient, error) {
		told.Store(fmt.Sprint(r.GetOutfile().GetRepositories()))
		return one(2, io.EOF), nil
	}
	for _, r := range []meta.Repository{
		{Name: "bucket", Location: "s3://lake/vault", Properties: map[string]string{"s3.endpoint": "minio:9000"}},
		{Name: "directory", Location: "file:///vault"},
	} {
		w.do(t, &meta.CreateRepository{Repository: r})
	}
	inVault := strings.NewReplacer("lake/f", "lake/vault/objects/f")
	read, write := "SELECT * FROM "+inVault.Replace(fromLake), inVault.Replace(intoLake)
	for _, tt := range [][2]string{{"nobody", read}, {"nobody", write}, {"root", write}} {
		if _, err := session(tt[0])(tt[1]); !strings.Contains(fmt.Sprint(err), "backup repository") {
			t.Errorf("%s: %v", tt, err)
		}
	}
	must(t, session("root"), read)
	if must(t, session("nobody"), `SELECT 1 INTO OUTFILE "file:///f"`); told.Load() != "[file:///vault]" {
		t.Errorf("the backend is told of %v", told.Load())
	}
}

func TestExportIsNotRepeatedAfterALostReply(t *testing.T) {
	w, session := start(t)
	var tries atomic.Int32
	w.answer = func(*meta.Backend, *bepb.QueryRequest) (bepb.Backend_QueryClient, error) {
		tries.Add(1)
		return one(0, doriserr.ToStatus(doriserr.New(doriserr.Unknown, "connection reset"))), nil
	}
	if _, err := session("root")(intoLake); err == nil || tries.Load() != 1 {
		t.Errorf("%d tries, error %v", tries.Load(), err)
	}
}
