package exec

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/load/csv"
	"dorisgo/load/loadtest"
)

// TestMisreadValues loads the fields k and j of one row through v's expression.
func TestMisreadValues(t *testing.T) {
	const (
		lost     = "could not be converted by its expression and became NULL"
		hidden   = "could not be converted and counted as NULL"
		year     = "had the first two digits read as the year"
		fraction = "lost the digits behind the point"
		formats  = "coalesce(str_to_date(k,'%Y-%m-%d'), str_to_date(k,'%d.%m.%Y'))"
	)
	e := newExpressions(t)
	for _, tt := range []struct{ typ, expr, k, j, want, warning string }{
		{"INT", "cast(nullif(k,'') as int)", "1,200", "", "NULL", "'1,200' in line 1 " + lost},
		{"INT", "cast(nullif(k,'-') as int)", "-", "", "NULL", ""},
		{"INT", "cast(k as int)", " Null ", "", "NULL", ""},
		{"INT", "nullif(cast(k as int), 0)", "0", "", "NULL", ""},
		{"INT", "nullif(cast(k as int), 0)", "x", "", "NULL", lost},
		{"INT", "if(k='',null,cast(k as int))", "3000000001", "", "NULL", lost},
		{"INT", "if(k='-',null,k+0)", "x", "", "NULL", lost},
		{"INT", "if(k='-',null,k+0)", "-", "", "NULL", ""},
		{"INT", "if(j='a',k+0,null)", "x", "b", "NULL", ""},
		{"TINYINT", "if(k='',null,k+0)", "300", "", "NULL", "'300' in line 1 " + lost},
		{"BIGINT", "if(j='',cast(k as bigint)*2,0)", "9223372036854775807", "", "NULL", lost},
		{"INT", "k+j", "1", "x", "NULL", "'1', 'x' in line 1 " + lost},
		{"INT", "k+j", "1", "", "NULL", ""},
		{"INT", "k+null", "1", "", "NULL", ""},
		{"DATE", "str_to_date(nullif(k,''),'%d.%m.%Y')", "2024-03-09", "", "NULL", lost},
		{"DATETIME", "from_unixtime(nullif(k,'0'))", "1709993100123", "", "NULL", lost},
		{"DATE", "days_add(ifnull(k,j),1)", `\N`, "soon", "NULL", "'soon'"},
		{"INT", "case j when 'a' then k*2 when 'b' then null else 0 end", "x", "a", "NULL", lost},
		{"INT", "case j when 'a' then k*2 when 'b' then null else 0 end", "x", "b", "NULL", ""},
		{"INT", "case k when 1 then 10 when 2 then 20 end", "one", "", "NULL", lost},
		{"INT", "case k when 1 then 10 when 2 then 20 end", "3", "", "NULL", ""},
		{"INT", "case when k>0 then 1 when k='n/a' then null else 0 end", "n/a", "", "NULL", ""},
		{"INT", "case when k>0 then 1 when j='a' then 2 end", "x", "a", "2", hidden},
		{"INT", "case when j='a' then 2 when k>0 then 1 end", "x", "a", "2", ""},
		{"INT", "coalesce(cast(k as int),0)", "1,200", "", "0", "'1,200' in line 1 " + hidden},
		{"INT", "coalesce(cast(k as int),0)", "", "a", "0", ""},
		{"INT", "coalesce(k+0,j+0)", "1", "x", "1", ""},
		{"INT", "coalesce(k+0,j+0)", "x", "1", "1", hidden},
		{"INT", "if(cast(k as int) is null,0,k)", "x", "", "0", ""},
		{"DATE", formats, "09.03.2024", "", "2024-03-09", ""},
		{"DATE", formats, "3/9/2024", "", "NULL", lost},
		{"STRING", "if(k>10,'big','small')", "many", "", "small", hidden},
		{"STRING", "if(k,'on','off')", "Y", "", "off", hidden},
		{"STRING", "concat_ws('-',j,year(k))", "x", "a", "a", hidden},
		{"BOOLEAN", "k is true", "Y", "", "0", hidden},
		{"BOOLEAN", "k <=> 1", "Y", "", "0", hidden},
		{"BOOLEAN", "k=1 or k='Y'", "Y", "", "1", ""},
		{"BOOLEAN", "k in (1,2) and j='a'", "Y", "a", "NULL", lost},
		{"BOOLEAN", "k between 1 and 2", "Y", "", "NULL", lost},
		{"INT", "if(rand()<2,k+0,0)", "x", "", "NULL", lost},
		{"BIGINT", "ipv4_string_to_num(k)", "1.2.3", "", "NULL", lost},
		{"BIGINT", "ipv4_string_to_num(k)", "0.0.1.0", "", "256", ""},
		{"STRING", "split_part(k,'-',3)", "a-b", "", "NULL", ""},
		{"INT", "cast(split_part(k,'-',2) as int)", "a-b", "", "NULL", "'b'"},
		{"INT", "json_extract_int(k,'$.b')", `{"a":1}`, "", "NULL", ""},
		{"INT", "json_extract_int(k,'$.a')", `{"a":1`, "", "NULL", lost},
		{"STRING", "k->>'$.a'", `{"a":1`, "", "NULL", lost},
		{"INT", "cast(json_extract(k,'$.a') as int)", `{"a":null}`, "", "NULL", ""},
		{"INT", "cast(json_extract(k,'$.a') as int)", `{"a":"x"}`, "", "NULL", "'x'"},
		{"ARRAY<INT>", "split_by_string(k,',')", "1,x", "", "[1, null]", hidden},
		{"ARRAY<INT>", "cast(k as array<int>)", "[1,x]", "", "[1, null]", hidden},
		{"ARRAY<INT>", "cast(k as array<int>)", "[1,NULL]", "", "[1, null]", ""},
		{"STRUCT<a:INT,b:INT>", "cast(k as struct<a:int,b:int>)", `{"a":"x"}`, "", `{"a":null, "b":null}`, hidden},
		{"STRUCT<a:INT,b:INT>", "cast(k as struct<a:int,b:int>)", `{"b":1}`, "", `{"a":null, "b":1}`, ""},
		{"STRUCT<a:INT,b:INT>", "named_struct('a',k,'b',j)", "1", "x", `{"a":1, "b":null}`, hidden},
		{"STRUCT<a:INT,b:INT>", "named_struct('a',k,'b',j)", "1", "", `{"a":1, "b":null}`, ""},
		{"ARRAY<STRUCT<a:DATE>>", "cast(k as array<struct<a:date>>)", `[{"a":"soon"}]`, "", `[{"a":null}]`, hidden},
		{"INT", "json_extract_int(k,'$.a')", `{"a":"x"}`, "", "NULL", "'x' in line 1 " + lost},
		{"INT", "get_json_int(k,'$.a')", `{"a":3000000000}`, "", "NULL", lost},
		{"INT", "json_extract_int(json_parse(k),'$.a')", `{"a":[1]}`, "", "NULL", lost},
		{"INT", "json_extract_int(k,'$.a')", `{"a":null}`, "", "NULL", ""},
		{"INT", "json_extract_int(k,'$.a')", `{"a":""}`, "", "NULL", ""},
		{"BOOLEAN", "json_extract_bool(k,'$.a')", `{"a":"perhaps"}`, "", "NULL", lost},
		{"BOOLEAN", "json_extract_bool(k,'$.a')", `{"a":"true"}`, "", "1", ""},
		{"DOUBLE", "ifnull(get_json_double(k,'$.a'),0)", `{"a":"1,5"}`, "", "0", hidden},

		{"DATE", "date(k)", "03/09/24", "", "2003-09-24", "'03/09/24' in line 1 " + year},
		{"DATE", "date(k)", "2024/03/09", "", "2024-03-09", ""},
		{"DATE", "date(k)", "99/03/09", "", "1999-03-09", ""},
		{"DATETIME", "cast(concat(nullif(k,''),' ',j) as datetime)", "03/09/24", "10:00:00", "2003-09-24 10:00:00", year},
		{"INT", "year(k)", "03-09-24", "", "2003", year},
		{"DATE", "date(concat('20',k))", "24-03-09", "", "2024-03-09", ""},
		{"DATE", "if(k like '%/%',str_to_date(k,'%m/%d/%y'),date(k))", "03/09/24", "", "2024-03-09", ""},
		{"INT", "coalesce(cast(k as int),0)", "1.200", "", "1", fraction},
		{"INT", "cast(k as int)", "1.200", "", "1", fraction},
		{"INT", "cast(k as int)", "1.00", "", "1", ""},
		{"INT", "floor(k)", "1.9", "", "1", ""},
		{"ARRAY<INT>", "split_by_string(k,',')", "1,2.5", "", "[1, 2]", fraction},
		{"ARRAY<DATE>", "cast(k as array<date>)", "[03/09/24]", "", `["2003-09-24"]`, year},

		{"ARRAY<INT>", "k", "[1, 1.9]", "", "[1, 1]", "'1.9' in line 1 " + fraction},
		{"ARRAY<INT>", "trim(k)", "[1.9]", "", "[1]", fraction},
		{"ARRAY<INT>", "k", "[1.0]", "", "[1]", ""},
		{"ARRAY<ARRAY<DATE>>", "k", `[["2024-03-09"], ["03/09/24"]]`, "", `[["2024-03-09"], ["2003-09-24"]]`, year},
		{"MAP<INT,DOUBLE>", "k", `{1:1.5}`, "", `{1:1.5}`, ""},
		{"MAP<INT,DOUBLE>", "k", `{1.5:1}`, "", `{1:1}`, fraction},
		{"STRUCT<a:DOUBLE,b:INT>", "k", `{"B":1, "a":1.5}`, "", `{"a":1.5, "b":1}`, ""},
		{"STRUCT<a:DOUBLE,b:INT>", "k", `{1, 1.5}`, "", `{"a":1, "b":1}`, fraction},

		{"DECIMAL(9,1)", "k", "19.99", "", "20.0", "Column v: the value '19.99' in line 1 is the first that was rounded to decimal(9,1)."},
		{"DECIMAL(2,1)", "k", "1.50", "", "1.5", ""},
		{"DECIMAL(9,1)", "trim(k)", "19.99", "", "20.0", "'19.99'"},
		{"DECIMAL(9,1)", "k/100", "1999", "", "20.0", "'19.99'"},
		{"DECIMAL(9,2)", "k/100", "1999", "", "19.99", ""},
		{"DECIMAL(9,1)", "round(k/100,1)", "1999", "", "20.0", ""},
		{"DECIMAL(9,1)", "cast(k as decimal(9,1))", "19.99", "", "20.0", ""},
		{"DECIMAL(9,1)", "cast(k as decimal(9,2))", "19.99", "", "20.0", "'19.99'"},
		{"DECIMAL(9,1)", "19.99", "x", "", "20.0", "the constant '19.99' was rounded"},
		{"INT", "k/2", "3", "", "1", "'1.5' in line 1 is the first that " + fraction},
		{"INT", "k/2", "4", "", "2", ""},
		{"INT", "floor(rand()*9)*0 + k", "4", "", "4", ""},
		{"BOOLEAN", "k+1", "1", "", "1", "in line 1 is the first that became true"},
		{"FLOAT", "k+0", "0.1", "", "0.1", ""},
		{"FLOAT", "k+0", "16777217", "", "1.6777216e+07", "was rounded to a FLOAT"},
		{"DOUBLE", "cast(k as bigint)", "9007199254740993", "", "9007199254740992", "was rounded to a DOUBLE"},
		{"DATE", "k", "2025-10-02 23:30:00", "", "2025-10-02", "lost its time of day"},
		{"DATE", "str_to_date(k,'%d.%m.%Y %H:%i')", "02.10.2025 23:30", "", "2025-10-02", "lost its time of day"},
		{"DATE", "date(k)", "2025-10-02 23:30:00", "", "2025-10-02", ""},
		{"DATE", "now()", "x", "", "2024-05-06", ""},
		{"DATETIME", "from_millisecond(k)", "1500", "", "1970-01-01 00:00:02", "was rounded to datetime"},
		{"DATETIME", "from_millisecond(k)", "1000", "", "1970-01-01 00:00:01", ""},
		{"TIMESTAMPTZ", "from_millisecond(k)", "1500", "", "1970-01-01 00:00:02+00:00", "was rounded to"},
		{"TIME", "k", "2025-10-02 23:30:00", "", "23:30:00", "was cut to a time"},
		{"TIME", "from_second(k)", "61", "", "00:01:01", "was cut to a time"},
		{"ARRAY<DECIMAL(9,1)>", "k", "[1.50, 1.25]", "", "[1.5, 1.3]", "'1.25' in line 1 is the first that was rounded to decimal(9,1)"},
	} {
		res := throughExpression(t, e, tt.typ, tt.k+"\t"+tt.j+"\n", load.MappingOptions{Derived: []load.Derived{{Column: "v", Expr: tt.expr}}})
		warnings := strings.Join(res.Warnings, "\n")
		if res.Err != nil || strings.Join(res.Rows, "\n") != tt.want || !strings.Contains(warnings, tt.warning) || (tt.warning == "") != (warnings == "") {
			t.Errorf("%s of %q, %q: %q %q %v, want %s %q", tt.expr, tt.k, tt.j, res.Rows, warnings, res.Err, tt.want, tt.warning)
		}
	}
}

// throughExpression loads rows with the fields k and j into a table with the column v.
func throughExpression(t *testing.T, e *Expressions, typ, body string, o load.MappingOptions) *loadtest.Result {
	t.Helper()
	o.Columns, o.Now = []string{"k", "j"}, loadtest.Now
	if o.Compile == nil {
		o.Compile = func(s *load.ProgramSpec) (*load.Program, error) { return e.Compile(t.Context(), s) }
	}
	m, err := load.NewMapping(loadtest.Table(t, "v "+typ), o)
	if err != nil {
		t.Fatal(err)
	}
	in := load.NewInput(strings.NewReader(body), -1, 0)
	defer in.Close()
	return loadtest.Run(t, m, csv.NewDecoder(in, m.Fields(), csv.Options{Separator: "\t"}), 1<<20, false)
}

func TestConditionMisreadsValue(t *testing.T) {
	res := throughExpression(t, newExpressions(t), "STRING", "5\t\nfive\t\n0\t\n", load.MappingOptions{Derived: []load.Derived{{Column: "v", Expr: "k"}}, Where: "v > 1"})
	const want = "The condition that chooses rows: the value 'five' in line 2 could not be converted"
	if res.Counts.Unselected != 2 || len(res.Warnings) != 1 || !strings.HasPrefix(res.Warnings[0], want) {
		t.Errorf("%+v, %q", res.Counts, res.Warnings)
	}
}

// TestOnlySuspectsAreProbed: rows that are clean or empty are evaluated once.
func TestOnlySuspectsAreProbed(t *testing.T) {
	e, probed := newExpressions(t), 0
	res := throughExpression(t, e, "INT", strings.Repeat("1\t2024-03-09\n\t\n", 1000)+"x\t2024-03-09\n", load.MappingOptions{
		Derived: []load.Derived{{Column: "v", Expr: "if(k='',null,cast(k as int)+year(j))"}},
		Compile: func(s *load.ProgramSpec) (*load.Program, error) {
			p, err := e.Compile(t.Context(), s)
			if err != nil {
				return nil, err
			}
			counted := *p
			counted.Prober = &load.Program{Eval: func(ctx context.Context, in *block.Block) (*block.Block, error) {
				probed += in.Rows()
				return p.Prober.Eval(ctx, in)
			}}
			return &counted, nil
		},
	})
	if probed != 1 || res.Counts.Unconverted != 1 {
		t.Errorf("%d rows were probed: %+v, %v", probed, res.Counts, res.Err)
	}
}

// TestLongExpressionsAreProbed: a probe is not too deep or too long where its expression is not.
func TestLongExpressionsAreProbed(t *testing.T) {
	e := newExpressions(t)
	var whens strings.Builder
	for i := range 100 {
		fmt.Fprintf(&whens, " when %c=%d then %d", "kj"[i%2], i, i)
	}
	for _, expr := range []string{
		"case" + whens.String() + " end",
		strings.Repeat("coalesce(", 20) + "k+0" + strings.Repeat(",null)", 20),
		strings.Repeat("if(", 20) + "k>0" + strings.Repeat(",1,null)", 20),
		strings.Repeat("case ", 8) + "k" + strings.Repeat(" when 1 then 1 when 2 then 2 end", 8),
	} {
		res := throughExpression(t, e, "INT", "x\tx\n", load.MappingOptions{Derived: []load.Derived{{Column: "v", Expr: expr}}})
		if res.Err != nil || res.Counts.Unconverted != 1 {
			t.Errorf("%.40s: %+v, %v", expr, res.Counts, res.Err)
		}
	}
}

// TestRoundingIsToldOnce: the example is the first in a row that is loaded, however many batches follow.
func TestRoundingIsToldOnce(t *testing.T) {
	body := "1.11\tno\n1.5\tyes\n" + strings.Repeat("2.22\tyes\n", 2*load.MaxBatch)
	res := throughExpression(t, newExpressions(t), "DECIMAL(9,1)", body, load.MappingOptions{Derived: []load.Derived{{Column: "v", Expr: "k"}}, Filter: "j = 'yes'"})
	if len(res.Warnings) != 1 || !strings.Contains(res.Warnings[0], "'2.22' in line 3") || res.Rows[len(res.Rows)-1] != "2.2" || res.Counts.Unconverted != 0 {
		t.Errorf("%q, %+v", res.Warnings, res.Counts)
	}
}
