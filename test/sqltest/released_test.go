package sqltest

import (
	"errors"
	"flag"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"dorisgo/query/duck"
	"dorisgo/query/duck/ducktest"
	"dorisgo/query/plan"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/logical"
	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
)

var recordBackend = flag.Bool("record-backend", false, "record what this build's backends know, for a release")

// releasedBackend is what the backends of the last release know, which run at releasedLevel.
const (
	releasedBackend = "released/backend.txt"
	releasedLevel   = 7
)

// optional are the additions that need no feature level, each with the reason. A call or a message stands for its fields too.
var optional = map[string]string{
	"dorisgo.bepb.DirectHead.token":       "an older backend ignores the header too",
	"dorisgo.bepb.DirectHead.policy":      "an older backend merges no points",
	"dorisgo.bepb.LoadItem.parts":         "sent from meta.RetryLevel on",
	"dorisgo.bepb.LoadPart":               "sent from meta.RetryLevel on",
	"dorisgo.bepb.LoadItem.first_auto_id": "no table has a fence below meta.FenceLevel",
	"dorisgo.bepb.LoadItem.deletes":       "sent from meta.TxnDeleteLevel on",
	"dorisgo.bepb.LoadItem.stored":        "sent from meta.TxnDeleteLevel on",
	"dorisgo.bepb.Backend.Purge":          "sent from meta.PurgeLevel on",
	"dorisgo.bepb.PurgeRequest":           "sent from meta.PurgeLevel on",
	"dorisgo.bepb.PurgedPartition":        "sent from meta.PurgeLevel on",
	"dorisgo.bepb.PurgeReply":             "sent from meta.PurgeLevel on",
	"dorisgo.bepb.Overwrite.read":         "sent from meta.OverwriteReadLevel on",
	"dorisgo.bepb.Manifest.global":        "an older backend stores it as an unknown field",
	"dorisgo.bepb.Manifest.databases":     "an older backend stores it as an unknown field",
	"dorisgo.bepb.Backend.Cost":           "the cost of a query lacks the share of an older backend",
	"regexp_replace":                      "the engine has its own, and no frontend at the floor sends a replacement that it refuses",
	"valid_replacement":                   "only the macro regexp_replace called it",
}

// vocabulary is what a backend of this build can be sent: a name on each line, and after a space
// what must not change about it.
func vocabulary(t *testing.T) []string {
	const functions = `SELECT function_name || ' (' || coalesce(array_to_string(parameter_types, ', '), '') || ') ' || coalesce(return_type, 'TABLE')
		FROM duckdb_functions() WHERE function_type IN ('scalar', 'aggregate', 'macro')`
	stock, err := ducktest.OpenStock()
	if err != nil {
		t.Fatal(err)
	}
	defer stock.Close()
	builtIn, err := stock.Texts(functions)
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]bool{}
	for _, line := range newRunner(t).texts(functions + " UNION ALL SELECT 'DuckDB ' || version()") {
		known[line] = true
	}
	for _, line := range builtIn {
		delete(known, line)
	}
	protoregistry.GlobalFiles.RangeFilesByPackage("dorisgo.bepb", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			methods := file.Services().Get(i).Methods()
			for j := range methods.Len() {
				name := string(methods.Get(j).FullName())
				known[name] = true
				if optional[name] == "" || *recordBackend {
					addFields(known, methods.Get(j).Input())
				}
			}
		}
		return true
	})
	// These travel as messages of rpc/peer.
	addFields(known, (&bepb.LookupRequest{}).ProtoReflect().Descriptor())
	addFields(known, (&bepb.PublishRequest{}).ProtoReflect().Descriptor())
	return slices.Sorted(maps.Keys(known))
}

func addFields(known map[string]bool, m protoreflect.MessageDescriptor) {
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		if name := string(f.FullName()); !known[name] {
			known[name] = true
			if f.Message() != nil && !f.IsMap() && (optional[name] == "" || *recordBackend) {
				addFields(known, f.Message())
			}
		}
	}
}

// texts are the values of a query with one column.
func (r *runner) texts(sql string) (out []string) {
	res, err := r.db.Query(r.t.Context(), &duck.Query{SQL: sql})
	if err != nil {
		r.t.Fatal(err)
	}
	defer res.Close()
	for {
		b, err := res.Next(r.t.Context())
		if errors.Is(err, io.EOF) {
			return out
		} else if err != nil {
			r.t.Fatal(err)
		}
		for i := range b.Rows() {
			out = append(out, string(b.Col(0).Raw(i)))
		}
	}
}

// TestReleasedBackends: in an upgrade, frontends and backends of this build and of the last release
// meet either way.
func TestReleasedBackends(t *testing.T) {
	t.Parallel()
	now := vocabulary(t)
	if *recordBackend {
		if err := os.WriteFile(releasedBackend, []byte(strings.Join(now, "\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(releasedBackend)
	if err != nil {
		t.Fatal(err)
	}
	released := strings.Split(strings.TrimSpace(string(text)), "\n")
	for _, line := range now {
		name, _, _ := strings.Cut(line, " ")
		switch isFunction := !strings.Contains(name, "."); {
		case slices.Contains(released, line) || optional[name] != "":
		case !isFunction:
			t.Errorf("backends of the last release lack %s: send it only from the next feature level on, or do without it there, and say which in optional", line)
		case plan.Added[name] <= releasedLevel:
			t.Errorf("backends of the last release lack %s: enter it in plan.Added with the next feature level, a function under a name of its own", line)
		}
	}
	for _, line := range released {
		if name, _, _ := strings.Cut(line, " "); !slices.Contains(now, line) && optional[name] == "" {
			t.Errorf("frontends of the last release may send %s: keep it", line)
		}
	}
}

// TestStatementsAtTheReleasedLevel: a statement is either translated for the last release's backends,
// or, being new, refused by the translator.
func TestStatementsAtTheReleasedLevel(t *testing.T) {
	t.Parallel()
	cat, err := translatetest.New()
	if err != nil {
		t.Fatal(err)
	}
	env := translatetest.Env(cat)
	env.FeatureLevel = func() uint32 { return releasedLevel }
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	translated := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			tr, err := translate.Select(strings.TrimRight(line, ";\n"), env)
			if err != nil {
				continue // a refused statement, or a line of results or comments
			}
			translated++
			if err := plan.Added.Check(tr.Calls, releasedLevel); err != nil {
				t.Errorf("%s: %s%v\nbelow that level, translate it as before (Env.FeatureLevel)", file, line, err)
			}
		}
	}
	if translated < 400 {
		t.Errorf("only %d statements were found", translated)
	}
}

// TestDigestsAtTheReleasedLevel: no backend is asked for a part of a percentile, and no view keeps one.
func TestDigestsAtTheReleasedLevel(t *testing.T) {
	t.Parallel()
	cat, err := translatetest.New()
	if err != nil {
		t.Fatal(err)
	}
	const query = "SELECT city, percentile_approx(score, 0.99) AS p FROM users GROUP BY city"
	for level, known := range map[uint32]bool{releasedLevel: false, releasedLevel + 1: true} {
		env := translatetest.Env(cat)
		env.FeatureLevel = func() uint32 { return level }
		tr, err := translate.Select(query, env)
		if err != nil {
			t.Fatal(err)
		}
		root := tr.Cut(func(b *logical.Block) []int { return b.Spread })
		if strings.Contains(root.SQL, "digest_merge") != known {
			t.Errorf("level %d: the root is %s", level, root.SQL)
		}
		users, _ := cat.Table("test", "users")
		if _, err := translate.Materialize(users, query, "UTC", env.FeatureLevel); (err == nil) != known {
			t.Errorf("level %d: a view gives %v", level, err)
		}
	}
}
