package feiceberg

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/dispatch"
	"dorisgo/internal/audit"
	"dorisgo/internal/origin"
	"dorisgo/internal/s3serve"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/value"
)

const (
	pinTime = 15 * time.Minute
	ordersT = "/v1/namespaces/shop/tables/orders"
)

var passwords = map[string]string{"root": "", "reader": "p+w%d:é", "loader": "l", "nobody": "n"}

// world is a cluster of two frontends, whose backends it plays. Its table shop.orders has
// three files, with the keys 0 to 9, 10 to 19 and 20 to 29.
type world struct {
	// failedLogins says of each login that was reported to the leader whether it has failed.
	failedLogins []bool

	access.Node
	t       testing.TB
	a, b    *Catalog
	state   *meta.State
	backend int64
	orders  int64
	secrets [][]byte

	mu sync.Mutex
	// files are those of orders, and commits what is added to its version.
	files   []dispatch.File
	commits int64
	// pins say until when a user holds a moment.
	pins map[string]time.Time
	// closed is the error of Admit, broken that of PinFiles. apart keeps frontends from each other.
	closed, broken error
	apart          bool
	audited        []string
	// pinDelay is how long PinFiles takes.
	pinDelay time.Duration
}

func newWorld(t testing.TB) *world {
	w := &world{t: t, state: meta.New(), secrets: [][]byte{[]byte("secret")}, pins: map[string]time.Time{}}
	w.do(&meta.InitCluster{ClusterID: "c", MetaEpoch: 1})
	w.do(&meta.RaiseFeatureLevel{Level: meta.FeatureLevel})
	w.backend = w.do(&meta.RegisterBackend{UUID: "be", Host: "be", HeartbeatPort: 3, FeatureLevel: meta.FeatureLevel}).ID
	for _, db := range []string{"shop", "Läden", "secret"} {
		w.do(&meta.CreateDatabase{Name: db})
	}
	w.orders = w.createTable("shop", "orders")
	for _, name := range [][2]string{{"shop", "Orders"}, {"shop", "prices"}, {"Läden", "商品-1"}, {"secret", "t"}} {
		w.createTable(name[0], name[1])
	}
	w.do(&meta.PutView{DB: "shop", View: &meta.Table{Name: "v", Columns: w.state.Table(w.orders).Columns, View: &meta.View{Query: "SELECT 1, 2", Outputs: []string{"", ""}}}})
	grants := map[string][]meta.Grant{
		"reader": {{Scope: meta.Scope{DB: "shop", Table: "orders"}, Privileges: []string{string(priv.Select)}}},
		"loader": {{Scope: meta.Scope{DB: "shop"}, Privileges: []string{string(priv.Load)}}},
	}
	for _, name := range []string{"reader", "loader", "nobody"} { // a token depends on its user's place in the log
		native, sha2 := priv.Hashes(passwords[name])
		w.do(&meta.CreateUser{User: meta.User{Name: name, NativeHash: native, SHA2Hash: sha2, Grants: grants[name]}})
	}
	for range 3 {
		w.addFile()
	}
	w.files[1].Deletes = &bepb.PinnedDeletes{Name: "1-deletes.parquet", Rows: 2, Bytes: 300}
	w.a, w.b = w.frontend("a", &w.b), w.frontend("b", &w.a)
	return w
}

type fromOther struct{}

func (w *world) frontend(name string, other **Catalog) *Catalog {
	log := slog.New(slog.DiscardHandler)
	catalog := &access.Catalog{Node: w, Logger: log}
	guard := &priv.Guard{User: func(name string) *meta.User { return catalog.Snapshot().User(name) }, Report: func(_ context.Context, _ string, failed bool) error {
		w.failedLogins = append(w.failedLogins, failed)
		return nil
	}}
	return New(Config{
		Catalog: catalog, Guard: guard, Files: w, Node: s3serve.FrontendNode(name), Audit: w, Logger: log,
		Admit: func(*http.Request) error { return w.closed }, Secrets: func() [][]byte { return w.secrets },
		Access: func(_ *http.Request, g s3serve.Grant) (s3serve.Access, error) {
			backends := map[int64]string{}
			for _, id := range g.Backends {
				backends[id] = "http://be:8040"
			}
			return s3serve.NewAccess(s3serve.NewKey(w.secrets[0], g.User, g.Table, g.Until), g.Table, "http://fe:8030", backends), nil
		},
		FromOther: func(ctx context.Context) bool { return ctx.Value(fromOther{}) != nil },
		AskOthers: func(r *http.Request, body []byte) *fepb.RedirectReply {
			if w.apart {
				return nil
			}
			got := httptest.NewRecorder()
			r = r.Clone(context.WithValue(r.Context(), fromOther{}, true))
			r.Body = io.NopCloser(strings.NewReader(string(body)))
			if (*other).ServeHTTP(got, r); got.Code >= 300 {
				return nil
			}
			return &fepb.RedirectReply{Status: int32(got.Code), Body: got.Body.Bytes()}
		},
	})
}

func (w *world) View(f func(*meta.State))         { f(w.state) }
func (w *world) AppliedIndex() uint64             { return w.state.Index() }
func (w *world) TryCatchUp(context.Context) error { return nil }

func (w *world) Statement(e *audit.Entry) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.audited = append(w.audited, fmt.Sprintf("%s %s %t", e.User, e.Statement, e.Err == nil))
}

func (w *world) do(c meta.Command) meta.Result {
	w.t.Helper()
	res, err := w.state.Apply(w.state.Index()+1, c)
	if err != nil {
		w.t.Fatal(err)
	}
	return res
}

func (w *world) createTable(db, name string) int64 {
	return w.do(&meta.CreateTable{DB: db, Table: &meta.Table{
		Name: name, Keys: meta.DuplicateKeys, Buckets: 1, Props: meta.Properties{ReplicationNum: 1, LightSchemaChange: true},
		Columns: []meta.Column{
			{Name: "k", Type: value.Type{Kind: value.Int}, Key: true},
			{Name: "Note", Type: value.Type{Kind: value.Double}, Nullable: true, Comment: "free"},
		},
		Partitions: []*meta.Partition{{Name: name, Tablets: []*meta.Tablet{{Replicas: []meta.Replica{{BackendID: w.backend}}}}}},
	}}).ID
}

func (w *world) addFile() {
	n, bound := uint32(len(w.files)), func(k uint32) []byte { return binary.LittleEndian.AppendUint32(nil, k) }
	w.files = append(w.files, dispatch.File{BackendID: w.backend, PinnedFile: &bepb.PinnedFile{
		Name: fmt.Sprint(n, ".parquet"), Rows: 10, Bytes: 1000, SplitOffsets: []int64{4},
		Columns: []*bepb.ColumnStats{{UniqueId: 1, Nulls: new(int64), Bytes: 40, Lower: bound(10 * n), Upper: bound(10*n + 9)}},
	}})
}

// commit adds a file to orders, in a new version.
func (w *world) commit() {
	w.addFile()
	w.commits++
	w.do(&meta.SetGlobalVar{Name: "a", Value: "b"}) // moves the log on
}

func (w *world) PinFiles(_ context.Context, user string, table int64) (*dispatch.TableFiles, error) {
	time.Sleep(w.pinDelay)
	w.mu.Lock()
	defer w.mu.Unlock()
	f := &dispatch.TableFiles{Table: w.state.Table(table), Moment: w.state.Index(), Versions: []int64{1}, Until: time.Now().Add(pinTime)}
	if table == w.orders {
		f.Files, f.Versions[0] = slices.Clone(w.files), 1+w.commits
	}
	w.pins[fmt.Sprint(user, table, f.Moment)] = f.Until
	w.pins[fmt.Sprint(user, table, 0)] = f.Until
	return f, w.broken
}

func (w *world) RenewFiles(_ context.Context, user string, table int64, moment uint64) (time.Time, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	key := fmt.Sprint(user, table, moment)
	if !w.pins[key].After(time.Now()) {
		return time.Time{}, doriserr.New(doriserr.VersionGone, "no pin")
	}
	w.pins[key] = time.Now().Add(pinTime)
	return w.pins[key], nil
}

// ask sends a request as a user, or without a login for "-". headers are names and values.
func ask(c *Catalog, user, method, path, body string, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequestWithContext(origin.With(context.Background(), origin.Relayed("192.0.2.1:1234")), method, root+path, strings.NewReader(body))
	if user != "-" {
		r.SetBasicAuth(user, passwords[user])
	}
	if strings.HasSuffix(path, "/oauth/tokens") {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for h := range slices.Chunk(headers, 2) {
		r.Header.Set(h[0], h[1])
	}
	got := httptest.NewRecorder()
	c.ServeHTTP(got, r)
	return got
}

func decoded[T any](t testing.TB, got *httptest.ResponseRecorder) (v T) {
	t.Helper()
	if err := json.Unmarshal(got.Body.Bytes(), &v); err != nil || got.Code != http.StatusOK {
		t.Fatalf("%d %s: %v", got.Code, got.Body, err)
	}
	return v
}

type loaded struct {
	Location string `json:"metadata-location"`
	Metadata struct {
		UUID      string `json:"table-uuid"`
		Current   int64  `json:"current-snapshot-id"`
		Snapshots []struct {
			ID   int64  `json:"snapshot-id"`
			Time int64  `json:"timestamp-ms"`
			List string `json:"manifest-list"`
		}
	}
	Config map[string]string
}

func (l *loaded) list() string { return l.Metadata.Snapshots[len(l.Metadata.Snapshots)-1].List }

func (w *world) load(c *Catalog, path string) *loaded {
	w.t.Helper()
	return decoded[*loaded](w.t, ask(c, "root", "GET", path, ""))
}

type planned struct {
	ID    string `json:"plan-id"`
	Files []struct {
		File struct {
			Path string `json:"file-path"`
		} `json:"data-file"`
	} `json:"file-scan-tasks"`
	Tasks []string `json:"plan-tasks"`
}

// read returns an object of a frontend, or nil.
func read(c *Catalog, url string) []byte {
	p, _ := s3serve.ParseURL(url)
	o, err := c.Open(context.Background(), p)
	if err != nil {
		return nil
	}
	defer o.Close()
	b, _ := io.ReadAll(io.NewSectionReader(o, 0, o.Size()))
	return b
}

func wantStatus(t *testing.T, what string, got *httptest.ResponseRecorder, status int) {
	t.Helper()
	if got.Code != status {
		t.Errorf("%s: %d %s, want %d", what, got.Code, got.Body, status)
	}
}
