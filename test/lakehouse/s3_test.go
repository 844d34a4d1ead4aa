package lakehouse

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/apache/iceberg-go/table"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"

	"dorisgo/test/nodes"
)

func s3Client(config map[string]string) *s3.Client {
	return s3.New(s3.Options{
		BaseEndpoint: aws.String(config["s3.endpoint"]), Region: config["s3.region"], UsePathStyle: true,
		Credentials: credentials.NewStaticCredentialsProvider(config["s3.access-key-id"], config["s3.secret-access-key"], config["s3.session-token"]),
	})
}

// testS3 reads a data file with the AWS SDK, from its backend and through a frontend.
func testS3(t *testing.T, c *cluster) {
	c.exec(t, `CREATE TABLE d.files (k INT) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("replication_num" = "3");
		INSERT INTO d.files VALUES (1); CREATE USER bob IDENTIFIED BY 'one'; GRANT SELECT_PRIV ON d.files TO bob`)
	ctx := t.Context()
	tbl, err := c.leader.catalog(t, "bob:one").LoadTable(ctx, table.Identifier{"d", "files"})
	check(t, err)
	tasks, err := tbl.Scan().PlanFiles(ctx)
	check(t, err)
	file, bobs := tasks[0].File, c.follower.load(t, "bob", "one", "files")
	bucket, key, _ := strings.Cut(strings.TrimPrefix(file.FilePath(), "s3://"), "/")
	var clients []*s3.Client
	for _, credential := range bobs.Credentials {
		if strings.HasPrefix(file.FilePath(), credential.Prefix) {
			clients = append(clients, s3Client(credential.Config))
		}
	}
	if len(clients) != 2 {
		t.Fatalf("%d credentials are for %s, want the frontend's and the backend's", len(clients), file.FilePath())
	}

	// What the first node says of the file must hold on the second.
	head, err := clients[0].HeadObject(ctx, &s3.HeadObjectInput{Bucket: &bucket, Key: &key})
	check(t, err)
	tail := &s3.GetObjectInput{Bucket: &bucket, Key: &key, Range: aws.String("bytes=-4"), IfMatch: head.ETag, ChecksumMode: types.ChecksumModeEnabled}
	for _, client := range clients {
		_, err := client.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &bucket})
		check(t, err)
		presigned, err := s3.NewPresignClient(client).PresignGetObject(ctx, &s3.GetObjectInput{Bucket: &bucket, Key: &key})
		check(t, err)
		reply, err := http.Get(presigned.URL)
		check(t, err)
		all, err := io.ReadAll(reply.Body)
		check(t, errors.Join(err, reply.Body.Close()))
		if size := int64(len(all)); size != *head.ContentLength || size != file.FileSizeBytes() || !bytes.HasPrefix(all, []byte("PAR1")) {
			t.Errorf("got %d of %d bytes: %.300q", size, file.FileSizeBytes(), all)
		}
	}
	outcome := func(client *s3.Client) string {
		got, err := client.GetObject(ctx, tail)
		if refusal, ok := errors.AsType[smithy.APIError](err); ok {
			return refusal.ErrorCode()
		}
		check(t, err)
		defer got.Body.Close()
		magic, err := io.ReadAll(got.Body)
		check(t, err)
		return string(magic)
	}
	for _, step := range []struct{ statement, want string }{
		{"SELECT 1", "PAR1"},
		{"ALTER TABLE d.files RENAME secrets", "AccessDenied"},
		{"GRANT SELECT_PRIV ON d.secrets TO bob", "PAR1"},
		{"DROP TABLE d.secrets", "NoSuchKey"},
		{"SET PASSWORD FOR bob = PASSWORD('two')", "SignatureDoesNotMatch"},
	} {
		c.exec(t, step.statement)
		for _, client := range clients {
			nodes.Eventually(t, func() error {
				if got := outcome(client); got != step.want {
					return fmt.Errorf("after %s, %s answers %s, want %s", step.statement, *client.Options().BaseEndpoint, got, step.want)
				}
				return nil
			})
		}
	}
}
