package record_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"dorisgo/load/record"
	"dorisgo/load/record/recordtest"
	"dorisgo/meta"
	"dorisgo/value"
)

// catalog plays the leader.
type catalog map[string]*meta.Table

// write sends a point with a measurement and some fields, or tags if they begin with #. It returns their names in SQL.
func (c catalog) write(t *testing.T, names ...string) []string {
	b := recordtest.New("")
	b.Begin([]byte(names[0]), layout)
	for _, name := range names[1:] {
		role := record.Field
		if name[0] == '#' {
			role, name = record.Tag, name[1:]
		}
		b.PutAs(role, []byte(name), record.String, b.Copy([]byte("x")))
	}
	b.PutTime(0)
	b.End(record.Text{})
	recordtest.Rows(t, b)
	sent := b.Tables[0]
	sent.Resolve(func(name string) *meta.Table { return c[name] })
	stored, claims := c[sent.Name], &meta.ClaimNames{Sent: sent.Sent}
	if stored == nil {
		stored = &meta.Table{Name: sent.Name}
	}
	binding := sent.Bind(stored)
	for i, name := range binding.Names {
		if binding.Places[i] < 0 {
			stored.Columns = append(stored.Columns, meta.Column{UniqueID: int32(len(stored.Columns)), Name: name, Type: value.Type{Kind: value.String}})
		}
		if binding.Unclaimed[i] != "" {
			claims.Columns = append(claims.Columns, meta.Claim{Sent: binding.Unclaimed[i], Tag: sent.Columns[i].Role == record.Tag, Name: name})
		}
	}
	c[sent.Name] = claims.Applied(stored)
	if binding = sent.Bind(c[sent.Name]); binding.Names != nil {
		t.Fatalf("%q lack claims: %+v", names, binding)
	}
	got := []string{sent.Name}
	for _, at := range binding.Places[1:] {
		got = append(got, stored.Columns[at].Name)
	}
	return got
}

// Users' queries have these names, so they must never change.
func TestMappedNames(t *testing.T) {
	long := strings.Repeat("a", 70)
	steps := [][2]string{
		{"air.q #status temp x.y", "air_q status temp x.y"},
		{"air.q status time #time Temp a`b", "air_q status__field time__field time__tag Temp_b8f90636 a_b_5fcf4d89"},
		{"air_q status", "air_q_9199557a status"},
		{long + " v", long[:55] + "_78317c8c v"},
	}
	c := catalog{}
	for range 2 {
		for _, step := range steps {
			if got := strings.Join(c.write(t, strings.Fields(step[0])...), " "); got != step[1] {
				t.Errorf("%s goes to %s, want %s", step[0], got, step[1])
			}
		}
		// A dump loses the claims, and the senders may come back in another order.
		for _, table := range c {
			table.Claim, table.ColumnClaims = meta.Claim{}, nil
		}
		slices.Reverse(steps)
	}
}

// The column was dropped and added again, so its claim has lapsed.
func TestAFreeColumnGoesToTheNameOfItsType(t *testing.T) {
	stored := &meta.Table{
		Columns:      []meta.Column{{UniqueID: 2, Name: "status", Type: value.Type{Kind: value.BigInt}}},
		ColumnClaims: []meta.Claim{{Sent: "status", Tag: true, Name: "status", ColumnID: 1}},
	}
	b := recordtest.New("")
	b.Begin([]byte("m"), layout)
	b.PutAs(record.Tag, []byte("status"), record.String, b.Copy([]byte("ok")))
	b.PutAs(record.Field, []byte("status"), record.Integer, b.Copy([]byte("1")))
	if got, want := b.Tables[0].Bind(stored).Names[1:], []string{"status__tag", "status"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzNamesStayApart(f *testing.F) {
	for seed := range uint64(2) {
		f.Add(seed, "a b")
	}
	f.Fuzz(func(t *testing.T, seed uint64, extra string) {
		r, long := rand.New(rand.NewPCG(seed, 0)), strings.Repeat("é", 200)
		pool := []string{"a.b", "a_b", "A_b", "%", "€", "\xff", "\xfe", "time", "Time", "i", "İ", "`", "__DORIS_x", long + "1", long + "2", "x" + extra[:min(len(extra), 999)]}
		c, went, came := catalog{}, map[[2]string]string{}, map[[2]string]string{}
		for range 300 {
			names := []string{pool[r.IntN(len(pool))]}
			for _, i := range r.Perm(len(pool))[:4] {
				names = append(names, "#"[:r.IntN(2)]+pool[i])
			}
			scope := ""
			for i, got := range c.write(t, names...) {
				from, to := [2]string{scope, names[i]}, [2]string{scope, got}
				if went[from] != "" && went[from] != got || came[to] != "" && came[to] != names[i] {
					t.Fatalf("%q goes to %q. It went to %q, and that had %q", from, got, went[from], came[to])
				}
				went[from], came[to], scope = got, names[i], names[0]
				if len(pool) < 30 && !slices.Contains(pool, got) {
					pool = append(pool, got) // a sender may use the very name of an alias
				}
			}
		}
	})
}
