package main

import (
	"io"
	"strings"
	"testing"

	"dorisgo/internal/version"
)

// TestUsage: a script that mistypes a command does not take it for a success.
func TestUsage(t *testing.T) {
	for args, want := range map[string]string{
		"clustr":                              "did you mean cluster?",
		"clustr status -H db1":                "did you mean cluster?",
		"cluster helth":                       "there is no command dorisgo cluster helth: did you mean health?",
		"cluster helth -H db1":                "did you mean health?",
		"cluster nothing":                     "there is no command dorisgo cluster nothing",
		"cluster health now":                  "dorisgo cluster health --help",
		"backup rotate r --keep 0":            "give 1 or more",
		"backup rotate r --prefix a.b":        "invalid prefix",
		"fe drop":                             "accepts 1 arg",
		"fe list --nothing":                   "unknown flag: --nothing",
		"standalone --datadir d":              "unknown flag: --datadir: did you mean --data-dir?",
		"standalone -data-dir=d":              "did you mean --data-dir?",
		"standalone --mysql 1":                "did you mean --mysql-port?",
		"standalone -x":                       "see dorisgo standalone --help",
		"standalone --set querry_port=1":      "did you mean query_port?",
		"standalone --set meta_dir=d":         "a standalone takes --data-dir",
		"cluster status --hots db1":           "did you mean --host?",
		"--verison":                           "did you mean --version?",
		"sql -h http://db1 -e 1":              "give host or host:port",
		"sql -h":                              "",
		"sql -e 1 -f 2":                       "[execute file]",
		"sql -p -e statement":                 "a password follows -p",
		"sql -H http://db1:8030 -e 1":         "give host or host:port",
		"bench insert --mode later":           "choose from async, sync, off",
		"bench insert --rows 5000":            "65535 parameters",
		"bench stream-load --size x":          "--size x",
		"bench visible --pace x":              "choose from idle",
		"bench insert --interval-ms 0":        "give auto",
		"bench peers --peer oracle":           "choose from mariadb",
		"bench peers --program mariadb=/none": "--program mariadb",
		"bench insert --keys falling":         "choose from rising, random",
		"bench insert --set mariadb:a=b":      "needs --compare-mariadb",
		"bench peers --frontends 3":           "needs --backends",
		"bench kv SCAN":                       "neither a test",
		"bench kv --key put.x=1":              "not supported",
		"bench oltp --table-size 5":           "at least 100",
		"bench oltp --user ann":               "need --addr",
		"cluster":                             "",
		"":                                    "",
	} {
		c := root()
		c.SetOut(io.Discard)
		err := execute(t.Context(), c, strings.Fields(args))
		if want == "" && err != nil || want != "" && (err == nil || exitCode(err) != 2 || !strings.Contains(err.Error(), want)) {
			t.Errorf("dorisgo %s: %v, want %q", args, err, want)
		}
	}
}

func TestSpellOutHost(t *testing.T) {
	for args, want := range map[string]string{
		"sql -h db1 -e 1":        "sql --host db1 -e 1",
		"sql -u ann -hdb1":       "sql -u ann --host=db1",
		"cluster status -h db1":  "cluster status --host db1",
		"sql --force -h db1":     "sql --force --host db1",
		"sql -help":              "sql --help",
		"sql -h":                 "",
		"sql -h -e 1":            "",
		"sql -p -hush":           "",
		"sql --password -h more": "",
		"fe drop -- -hdb1":       "",
		"standalone -h db1":      "",
		"cluster -h status":      "",
	} {
		if want == "" {
			want = args
		}
		if got := strings.Join(spellOutHost(root(), strings.Fields(args)), " "); got != want {
			t.Errorf("%s becomes %s, want %s", args, got, want)
		}
	}
}

func TestVersion(t *testing.T) {
	for _, arg := range []string{"version", "--version"} {
		var out strings.Builder
		c := root()
		c.SetOut(&out)
		if err := execute(t.Context(), c, []string{arg}); err != nil || out.String() != "dorisgo "+version.Version+"\n" {
			t.Errorf("dorisgo %s: %q, %v", arg, out.String(), err)
		}
	}
}
