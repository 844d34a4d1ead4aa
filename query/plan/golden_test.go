package plan

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"dorisgo/meta"
	"dorisgo/sql/partition"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// TestGolden has a file for each rule, with the cases in which it applies and those in
// which it must not. Tables have the columns k and v and are hashed by k over two backends.
func TestGolden(t *testing.T) {
	r := newRoom(t, 2)
	even := [][]int{{0}, {1}, {0}, {1}}
	r.create("events", even...)
	r.create("beside", even...)
	r.create("apart", []int{1}, []int{0}, []int{1}, []int{0})
	r.create("halves", []int{0}, []int{1})
	r.create("small", []int{0})
	r.create("list", []int{0})
	r.create("everywhere", []int{0, 1}, []int{1, 0})
	r.createWith("keyed", func(t *meta.Table) { t.Keys = meta.UniqueKeys }, even...)
	r.createWith("longs", func(t *meta.Table) { t.Columns[0].Type.Kind = value.BigInt }, even...)
	r.createWith("texts", func(t *meta.Table) { t.Columns[0].Type = value.Type{Kind: value.VarChar, Length: 9} }, even...)
	r.createWith("docs", func(t *meta.Table) { t.Columns[1].Type = value.Type{Kind: value.Variant} }, even...)
	r.createWith("rehashed", func(t *meta.Table) { t.HashVersion++ }, even...)
	r.createWith("pairs", func(t *meta.Table) { t.DistCols = []int{0, 1} }, even...)
	r.createWith("scattered", func(t *meta.Table) { t.DistCols = nil }, even...)
	// parted has v below 10 in one partition, and the rest in another on these backends.
	parted := func(name, group string, on ...int) {
		r.createWith(name, func(t *meta.Table) {
			t.Partitioning, t.Props.ColocateWith = meta.Partitioning{Kind: meta.ByRange, Columns: []int{1}}, group
			t.Partitions[0].Upper, _ = partition.Parse(t, partition.Literal{Text: "10"})
			second := &meta.Partition{Name: "p2", Bounds: meta.Bounds{Lower: t.Partitions[0].Upper, Upper: meta.Tuple{Key: meta.MaxKey}}}
			for i, n := range on {
				second.Tablets = append(second.Tablets, &meta.Tablet{Bucket: i, Replicas: []meta.Replica{{BackendID: r.bes[n]}}})
			}
			t.Partitions = append(t.Partitions, second)
		}, []int{0}, []int{1})
	}
	parted("parted", "", 1, 0)
	parted("stacked", "g", 0, 1)
	parted("moving", "g", 1, 0)
	rows := map[string]int64{"small": 1e4, "everywhere": 1e4, "list": 100}
	sizes := func(id int64) int64 { return cmp.Or(rows[r.st.Table(id).Name], 1e9) }
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "shortcuts":
				return describeEach(t, r, d.Input, shortcutsOf)
			case "domains":
				return describeEach(t, r, d.Input, domainOf)
			case "sql":
				return describeEach(t, r, d.Input, func(tr *translate.Translated) string { return strings.ReplaceAll(tr.SQL, `"`, "") })
			case "filters":
				return describeEach(t, r, d.Input, func(tr *translate.Translated) string { return filtersOf(t, r, &Query{Statement: tr, Rows: sizes}) })
			}
			tr, err := translate.Select(d.Input, &translate.Env{Catalog: r, DB: "d", Shortcuts: d.HasArg("shortcuts")})
			if err != nil {
				return err.Error()
			}
			q := &Query{Statement: tr}
			d.MaybeScanArgs(t, "limit", &q.GatherLimit)
			if d.HasArg("blocks") {
				q.Blocks = map[int][][]byte{0: {{}}}
			}
			if !d.HasArg("unsized") {
				q.Rows = sizes
			}
			p, err := Make(r.view, q)
			if err != nil {
				return err.Error()
			}
			text := p.String()
			if d.Cmd == "scans" {
				text = p.scans()
			}
			if p.Request.Heavy && d.HasArg("limit") {
				text += "\nheavy"
			}
			return strings.ReplaceAll(text, `"`, "")
		})
	})
}

// scans is what a backend would send of each table.
func (p *Plan) scans() (text string) {
	for i, ref := range p.r.Statement.Tables {
		text += ref.Table.Name
		for _, c := range ref.Columns {
			text += " " + ref.Table.Columns[c].Name
		}
		text += fmt.Sprintf(", %d tablets%s\n", len(p.r.tables[i]), ref.Pushed+ref.First)
	}
	return text
}

// describeEach has a line for each line of statements.
func describeEach(t *testing.T, catalog translate.Catalog, statements string, describe func(*translate.Translated) string) (text string) {
	for sql := range strings.Lines(statements) {
		tr, err := translate.Select(sql, &translate.Env{Catalog: catalog, DB: "d", Shortcuts: true})
		if err != nil {
			t.Fatal(sql, err)
		}
		text += describe(tr) + "\n"
	}
	return text
}

func domainOf(tr *translate.Translated) string {
	_, tests := tr.Tables[0].PathDomains()
	return fmt.Sprintf("%s; %d tests; %s", cmp.Or(tr.Tables[0].DescribeDomain(), "all rows"), len(tests), shortcutsOf(tr))
}

func shortcutsOf(tr *translate.Translated) string {
	var found []string
	for i, ref := range tr.Tables {
		if ref.Shortcut != nil {
			found = append(found, describeShortcut((&reader{Query: &Query{Statement: tr}}).relation(i, nil, 0)))
		}
	}
	return cmp.Or(strings.Join(found, "; "), "none")
}

func filtersOf(t *testing.T, r *room, q *Query) string {
	p, err := Make(r.view, q)
	if err != nil {
		t.Fatal(q.Statement.SQL, err)
	}
	var found []string
	for _, probe := range p.r.probes {
		found = append(found, probe.effects...)
	}
	return cmp.Or(strings.Join(found, "; "), "none")
}

// String is the plan as EXPLAIN shows it.
func (p *Plan) String() string { return strings.Join(p.Explain(nil), "\n") }
