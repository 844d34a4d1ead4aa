package ddl

import (
	"errors"
	"testing"

	"dorisgo/doriserr"
)

func FuzzParse(f *testing.F) {
	for _, s := range []string{
		"create table t (a enum('x') unique, b int unsigned auto_increment, constraint c check (b > 0), primary key (b), foreign key (a) references u (a) on delete cascade) charset=utf8",
		"alter table t add x int not null default 1 first, change v w varchar(9) after k, drop index i, rename column k to l, drop w, order by (l, x)",
		"alter table t replace with table u properties ('swap' = 'False') force", "alter table t drop temporary partition a, b",
		"alter table t replace partition (p) with temporary partition (a, b) properties (strict_range = false)",
		"create index if not exists i on d.t (a) using bitmap comment 'c'",
		"create table if not exists d.t (a int(11) not null default 'x' comment 'c', index i (a) using inverted) engine=olap duplicate key(a) partition by range(a) () distributed by hash(a) buckets 3 properties ('a'='b')",
		"show full columns from t from d where a = 1 and not (b like 'x' or c in (1,2)) order by a desc limit 1,2",
		"set @@global.a = concat(1, (2)), names utf8 collate x, transaction isolation level read committed, @x := -1",
		"restore snapshot d.s from r on (t partition (p) as u, v) properties (replication_allocation='tag.location.default: 1')",
		"backup snapshot s to r exclude (t)", "create read only repository r with s3 on location 's3://b' properties (a=1)",
		"grant select_priv, all on *.*.* to 'u'@'%'", "alter system add backend 'a:1' properties (a=1)",
		"create user u@h identified by password '*A'", "explain verbose select 1", "begin with label l", "kill query 'x'",
		"create table t (a, b) properties (a=1) as (select 1, 2)", "create table t like d.u",
		"load data local infile 'f' into table t fields terminated by ',' enclosed by '\"' ignore 1 lines (a, @b) set (c = f(@b, 'x')) properties (timeout=1)",
		"create or replace algorithm=merge definer=u@h sql security definer view d.v (a comment 'x') comment 'y' as select /* c */ 'a' -- d",
		"create routine load d.j on t with merge columns terminated by '\\x01', columns(a, b = f(a, ')')), preceding filter a > 1, where b, " +
			"temporary partition (p, q), delete on a = 0, order by s properties (a=1) from kafka (b=2) comment 'c'",
		"alter routine load for j where a from kafka (b=2)", "pause all routine load", "show routine load task where jobname = 'j'",
		"alter table t set ('a'='b')", "lock tables a as b read", "show variables where ((((a=1))))", "set a='",
	} {
		f.Add(s, false)
	}
	f.Fuzz(func(t *testing.T, sql string, noBackslash bool) {
		s, err := ParseMode(sql, noBackslash)
		if err != nil {
			if _, ok := errors.AsType[*doriserr.Error](err); !ok && !errors.Is(err, ErrOtherStatement) {
				t.Fatalf("%q: %v", sql, err)
			}
			return
		}
		switch s := s.(type) {
		case *CreateTable:
			tab, err := s.Build(BuildOptions{})
			if err != nil {
				return
			}
			if _, err := Parse(ShowCreate(tab, s.Properties)); err != nil {
				t.Fatalf("%q is shown as %q: %v", sql, ShowCreate(tab, s.Properties), err)
			}
		case *AlterTable:
			tab, _, _ := define(nil, "create table t (k int primary key, v char(3), key i (v, k))")
			if tab, _, err = define(tab, sql); err != nil {
				return
			}
			if _, _, err := define(nil, ShowCreate(tab, nil)); err != nil {
				t.Fatalf("%q is shown as %q: %v", sql, ShowCreate(tab, nil), err)
			}
		case *PutView:
			if _, err := Parse("CREATE VIEW v AS " + s.Query); err != nil {
				t.Fatalf("%q is stored as %q: %v", sql, s.Query, err)
			}
		case *PutRoutineLoad:
			if s.Table == "" || len(s.Source) == 0 || len(s.Properties) == 0 {
				return // not a job that SHOW CREATE could be asked for
			}
			if back, err := Parse(s.String()); err != nil || back.(*PutRoutineLoad).String() != s.String() {
				t.Fatalf("%q is shown as %q, which reads as %v: %v", sql, s, back, err)
			}
		case *Show:
			if s.Where != nil {
				s.Where.Match(func(c string) (string, bool) { return c, c != "" })
			}
		}
	})
}
