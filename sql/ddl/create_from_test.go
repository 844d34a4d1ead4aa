package ddl

import (
	"reflect"
	"strings"
	"testing"

	"dorisgo/value"
)

func TestCreateTableFrom(t *testing.T) {
	table := &CreateTable{Name: TableName{Table: "t"}}
	for sql, want := range map[string]Statement{
		"create table if not exists t like d.u":          &CreateTableLike{table.Name, TableName{"d", "u"}, true},
		"create table t as select 1":                     &CreateTableAs{table, nil, "select 1"},
		"create table t ((select 1) union select 2)":     &CreateTableAs{table, nil, "((select 1) union select 2)"},
		"create table t (a) with c as (select 1) select": &CreateTableAs{table, []string{"a"}, "with c as (select 1) select"},
	} {
		if got, err := Parse(sql); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v", sql, got, err)
		}
	}
	for sql, want := range map[string]string{
		"create table t (a, b)": "a type for each column",
		"create table t as":     "a query",
	} {
		if _, err := Parse(sql); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", sql, err, want)
		}
	}
}

func TestDefine(t *testing.T) {
	text, short := value.Type{Kind: value.String}, value.Type{Kind: value.VarChar, Length: 5}
	for _, tc := range []struct {
		clauses string
		cols    []QueryColumn
		want    string
	}{
		{
			"", []QueryColumn{{"a", text, false}, {"b", text, false}, {"c", short, false}, {"f(`c`)", short, true}},
			"`a` varchar(65533) NULL, `b` text NULL, `c` varchar(5) NULL, `__3` varchar(65533) NULL ) ENGINE=OLAP DUPLICATE KEY(`a`) DISTRIBUTED BY HASH(`a`) BUCKETS 10",
		},
		{
			"(x, y) duplicate key(x) distributed by hash(y) buckets 2", []QueryColumn{{"a", value.Type{Kind: value.DateTime, Scale: 3}, true}, {"a", text, true}},
			"`x` datetime(3) NULL, `y` varchar(65533) NULL ) ENGINE=OLAP DUPLICATE KEY(`x`) DISTRIBUTED BY HASH(`y`) BUCKETS 2",
		},
		{
			"(c int not null, n int default 7, primary key (a))", []QueryColumn{{"b", short, false}, {"C", short, true}, {"a", text, false}},
			"( `n` int NULL DEFAULT '7', `b` varchar(5) NULL, `c` int NOT NULL, `a` varchar(65533) NOT NULL, PRIMARY KEY (`a`) )",
		},
		{"", []QueryColumn{{"a", value.Type{Kind: value.Double}, true}}, "`a` double NULL ) ENGINE=OLAP DISTRIBUTED BY RANDOM BUCKETS 10"},
	} {
		st, err := Parse("create table t " + tc.clauses + " as select")
		if err != nil {
			t.Fatal(err)
		}
		def, err := st.(*CreateTableAs).Define(tc.cols)
		if err != nil {
			t.Fatal(err)
		}
		table, err := def.Build(BuildOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(strings.Fields(ShowCreate(table, nil)), " "); !strings.Contains(got, tc.want) {
			t.Errorf("got %s\nwant %s", got, tc.want)
		}
	}
}
