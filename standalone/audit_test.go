package standalone

import (
	"database/sql"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/flight"
	"github.com/go-sql-driver/mysql"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"dorisgo/internal/audit"
)

// auditFile returns a Log and the path of its file.
func auditFile(t testing.TB, loadsPerSecond int) (*audit.Log, string) {
	f, err := os.Create(filepath.Join(t.TempDir(), "audit.log"))
	must(t, err)
	return audit.New(f, loadsPerSecond, slog.New(slog.DiscardHandler)), f.Name()
}

// TestAudit expects one line for each failed login and each load, by every way in.
func TestAudit(t *testing.T) {
	t.Parallel()
	log, path := auditFile(t, 100)
	s, _ := serve(t, 3, "DUPLICATE", "", func(c *Config) { c.Audit, c.Flight = log, true })
	root := dialMySQL(t, s)
	root.query("CREATE TABLE d.n (n INT)")
	for _, user := range []string{"ann", "bob", "cy"} {
		root.query("CREATE USER " + user + " IDENTIFIED BY 'right-secret'")
	}
	root.query("GRANT LOAD_PRIV, CREATE_PRIV, ALTER_PRIV ON d.* TO ann")

	var want []string
	fe, be := s.Ports.FEHTTP, s.Ports.BEHTTP
	const load, ann, denied = "PUT /api/d/n/_stream_load", "ann:right-secret", ` err=".*denied.*`
	for _, c := range []struct {
		port                                int
		request, login, headers, body, line string
	}{
		{fe, load, "bob:wrong-secret", "", "1", `login user=bob state=ERR via=http` + denied},
		{be, load, "cy:ticket-wrong-secret", "", "1", `login user=cy state=ERR via=http` + denied},
		{be, load, "cy:wrong-secret", "timeout=x", "1", `login user=cy state=ERR via=http` + denied},
		{be, load, "", "", "1", ""},
		{fe, "GET /api/backends", "", "token=wrong-secret", "", `login user="" state=ERR via=http err="Invalid token.*`},
		{be, "GET /api/show_config", "", "token=wrong-secret", "", `login user="" state=ERR via=http err="Invalid token.*`},
		{fe, "POST /write?db=d&u=bob&p=wrong-secret", "", "", "m v=1", `login user=bob state=ERR via=http` + denied},
		{be, "POST /v1/logs", "", "Authorization=Token wrong-secret", "", `login user="" state=ERR via=http err="log in.*`},
		{fe, "POST /ui/sign-in", "", "", `{"user": "a\nb", "password": "wrong-secret"}`, `login user="a\\nb" state=ERR via=page` + denied},
		{fe, "GET /ui/columns", "", "Authorization=Bearer 626f62.99999999999.wrong-secret", "", `login user=bob state=ERR via=page .*`},
		{fe, "GET /iceberg/v1/config", "bob:wrong-secret", "", "", `login user=bob state=ERR via=iceberg` + denied},
		{fe, "GET /iceberg/v1/config", "wrong-secret:", "", "", `login user="" state=ERR via=iceberg` + denied},
		{fe, "POST /iceberg/v1/oauth/tokens", "", "Content-Type=application/x-www-form-urlencoded", "grant_type=client_credentials&client_id=cy&client_secret=wrong-secret", `login user=cy state=ERR via=iceberg` + denied},
		{fe, "GET /dorisgo/1/x", "", "", "", `login user="" state=ERR via=s3 err="AccessDenied.*`},
		{be, "GET /dorisgo/1/x", "", "Authorization=AWS wrong-secret", "", `login user="" state=ERR via=s3 .*`},

		{be, load, ann, "label=first", "1\n2", `stream_load user=ann db=d table=n state=OK rows=2 filtered=0 via=stream_load label=first txn_id=\d+ status=Success`},
		{be, load, ann, "label=first", "1", `stream_load user=ann db=d table=n state=ERR .* label=first .* status="Label Already Exists" err=.*`},
		{be, load, ann, "timeout=x", "1", `stream_load user=ann db=d table=n state=ERR .* status=Fail err=.*timeout.*`},
		{fe, load, "bob:right-secret", "label=bobs", "1", `stream_load user=bob db=d table=n state=ERR .* via=stream_load label=bobs .*` + denied},
		{be, load, ann, "label=two;two_phase_commit=true", "1", `stream_load user=ann db=d table=n state=OK .* label=two .* status=Precommitted`},
		{be, "PUT /api/d/_stream_load_2pc", ann, "label=two;txn_operation=commit", "", `stream_load user=ann db=d table="" state=OK .* via=stream_load_2pc label=two .* status=commit`},
		{be, "PUT /api/_http_stream", ann, `sql=INSERT INTO d.n SELECT c1 FROM http_stream("format" = "csv")`, "1", `stream_load user=ann db=d table=n state=OK rows=1 .* via=http_stream .*`},
		{fe, "POST /write?db=d", ann, "", "m v=1", `stream_load user=ann db=d table=m state=OK rows=1 .* via=influx label=group_commit.*`},
		{be, "POST /write?db=d", "bob:right-secret", "", "m v=1", `stream_load user=bob db=d table="" state=ERR .* via=influx .*` + denied},
		{fe, "POST /write", ann, "", "m v=1", `stream_load user=ann db="" table="" state=ERR .* err="the parameter db.*`},
	} {
		method, target, _ := strings.Cut(c.request, " ")
		r, err := http.NewRequestWithContext(t.Context(), method, fmt.Sprintf("http://127.0.0.1:%d%s", c.port, target), strings.NewReader(c.body))
		must(t, err)
		if user, password, ok := strings.Cut(c.login, ":"); ok {
			r.SetBasicAuth(user, password)
		}
		for header := range strings.SplitSeq(c.headers, ";") {
			if name, value, ok := strings.Cut(header, "="); ok {
				r.Header.Set(name, value)
			}
		}
		r.Close = true
		answer, err := http.DefaultClient.Do(r)
		must(t, err)
		_, _ = io.Copy(io.Discard, answer.Body)
		answer.Body.Close()
		if c.line != "" {
			want = append(want, c.line)
		}
	}

	run := func(login, stmt string) error {
		db, err := sql.Open("mysql", fmt.Sprintf("%s@tcp(127.0.0.1:%d)/d", login, s.Ports.MySQL))
		must(t, err)
		defer db.Close()
		_, err = db.ExecContext(t.Context(), stmt)
		return err
	}
	_ = run("bob:wrong-secret", "SELECT 1")
	want = append(want, `login user=bob state=ERR via=mysql`+denied)

	root.query("CREATE USER dee IDENTIFIED BY 'right-secret' FAILED_LOGIN_ATTEMPTS 1 PASSWORD_LOCK_TIME 1 DAY")
	_, _ = run("dee:wrong-secret", "SELECT 1"), run("dee:right-secret", "SELECT 1")
	want = append(want, `login user=dee state=ERR via=mysql .*using password.*`, `login user=dee state=ERR via=mysql .*Account is blocked.*`)

	f, err := flight.NewClientWithMiddleware(fmt.Sprint("127.0.0.1:", s.Ports.Flight), nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	defer f.Close()
	_, _ = f.AuthenticateBasicToken(t.Context(), "cy", "wrong-secret")
	want = append(want, `login user=cy state=ERR via=flight`+denied)

	mysql.RegisterReaderHandler("audited", func() io.Reader { return strings.NewReader("1\n") })
	must(t, run(ann, "LOAD DATA LOCAL INFILE 'Reader::audited' INTO TABLE n"))
	want = append(want, `load user=ann db=d table=n state=OK rows=1 .* via=load_data .*`)

	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "n"))
	must(t, err)
	defer broker.Close()
	producer, err := kgo.NewClient(kgo.SeedBrokers(broker.ListenAddrs()...))
	must(t, err)
	defer producer.Close()
	must(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: "n", Value: []byte("7")}).FirstErr())
	must(t, run("root", fmt.Sprintf(`CREATE ROUTINE LOAD j ON n PROPERTIES ("max_batch_interval" = "1") FROM KAFKA ("kafka_broker_list" = %q, "kafka_topic" = "n", `+
		`"property.kafka_default_offsets" = "OFFSET_BEGINNING")`, broker.ListenAddrs()[0])))
	want = append(want, `load client="" user=root db=d table=n state=OK rows=1 .* via=routine_load .*`)

	var lines []string
	for end := time.Now().Add(time.Minute); len(lines) < len(want) && time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		lines = eventLines(t, path)
	}
	must(t, log.Close())
	// A MySQL client has its answer before its line is written, so the order varies.
	lines = eventLines(t, path)
	for _, pattern := range want {
		if i := slices.IndexFunc(lines, regexp.MustCompile("^"+pattern+"$").MatchString); i >= 0 {
			lines = slices.Delete(lines, i, i+1)
		} else {
			t.Errorf("no line is %s", pattern)
		}
	}
	if len(lines) > 0 {
		t.Errorf("unexpected lines:\n%s", strings.Join(lines, "\n"))
	}
}

// eventLines returns the lines of logins and loads, without their times and the local address.
func eventLines(t *testing.T, path string) []string {
	text, err := os.ReadFile(path)
	must(t, err)
	if strings.Contains(string(text), "-secret") {
		t.Fatalf("the log has a secret:\n%s", text)
	}
	rest := regexp.MustCompile(`(?m)^\S+ \S+ msg=statement .*\n|^\S+ \S+ msg=| client=127.0.0.1| time_ms=\d+`).ReplaceAllString(string(text), "")
	return strings.Split(strings.TrimSpace(rest), "\n")
}
