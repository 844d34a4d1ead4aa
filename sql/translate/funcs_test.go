package translate

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/sql/aggregate"
	"dorisgo/sql/function"
)

// grammarFuncs are those that the parser knows by name. The values are arguments.
var grammarFuncs = map[string]string{
	"cast": "1 AS INT", "try_cast": "1 AS INT", "convert": "1, CHAR", "position": "'a' IN 'b'", "extract": "DAY FROM now()",
	"timestampadd": "DAY, 1, now()", "timestampdiff": "DAY, now(), now()",
	"regexp_like": "1, 1", "curtime": "", "current_time": "", "utc_time": "", "utc_timestamp": "",
	"json_arrayagg": "1", "json_objectagg": "1, 1", "date_floor": "now(), INTERVAL 1 DAY", "date_ceil": "now(), INTERVAL 1 DAY",
}

func TestThePageListsEveryFunction(t *testing.T) {
	page, err := os.ReadFile("../../docs/functions.md")
	if err != nil {
		t.Fatal(err)
	}
	_, lists, _ := strings.Cut(string(page), "\n## ")
	lists, _, _ = strings.Cut(lists, "\n## Differences")
	listed := map[string]bool{}
	for _, m := range regexp.MustCompile("`([a-z0-9_]+)`").FindAllStringSubmatch(lists, -1) {
		listed[m[1]] = true
	}
	known := slices.Concat(function.Names(), aggregate.Names(), slices.Sorted(maps.Keys(grammarFuncs)))
	for _, name := range known {
		if !listed[name] {
			t.Errorf("docs/functions.md does not list %s", name)
		}
	}
	for name := range listed {
		if !slices.Contains(known, name) {
			t.Errorf("docs/functions.md lists %s, which is not a function", name)
		}
	}
	for name, args := range grammarFuncs {
		if _, err := Select("SELECT "+name+"("+args+")", &Env{}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSleep(t *testing.T) {
	const refused = -1
	for sql, want := range map[string]time.Duration{
		"SELECT sleep(1.5)":                         1500 * time.Millisecond,
		"SELECT sleep('1') + sleep(2) s ORDER BY s": 3 * time.Second,
		"SELECT 1 FROM (SELECT 1) t WHERE sleep(1)": time.Second,
		"SELECT sleep(1e300), sleep(1e300)":         365 * 24 * time.Hour,
		"SELECT sleep(NULL)":                        0,
		"SELECT sleep(-1)":                          refused,
		"SELECT sleep(rand())":                      refused,
	} {
		got := time.Duration(refused)
		tr, err := Select(sql, &Env{Client: &Client{SelectLimit: -1}})
		if err == nil {
			got = tr.Sleep
		}
		if got != want {
			t.Errorf("%s: sleeps %v (%v), want %v", sql, got, err, want)
		}
	}
}
