package main

import (
	"io"
	"strings"
	"testing"
)

// TestUsage: a script that mistypes a command does not take it for a success.
func TestUsage(t *testing.T) {
	for args, want := range map[string]string{
		"clustr":                       "did you mean cluster?",
		"clustr status -H db1":         "did you mean cluster?",
		"cluster helth":                "there is no command dorisgo cluster helth: did you mean health?",
		"cluster helth -H db1":         "did you mean health?",
		"cluster nothing":              "there is no command dorisgo cluster nothing",
		"cluster health now":           "dorisgo cluster health --help",
		"fe drop":                      "accepts 1 arg",
		"fe list --nothing":            "unknown flag: --nothing",
		"sql -e 1 -f 2":                "[execute file]",
		"sql -p -e statement":          "a password follows -p",
		"sql -H http://db1:8030 -e 1":  "give host or host:port",
		"bench insert --mode later":    "choose from async, sync, off",
		"bench insert --rows 5000":     "65535 parameters",
		"bench stream-load --size x":   "--size x",
		"bench visible --pace x":       "choose from idle",
		"bench insert --interval-ms 0": "give auto",
		"bench kv SCAN":                "neither a test",
		"bench kv --key put.x=1":       "not supported",
		"bench oltp --table-size 5":    "at least 100",
		"bench oltp --user ann":        "need --addr",
		"cluster":                      "",
		"":                             "",
	} {
		c := root()
		c.SetArgs(strings.Fields(args))
		c.SetOut(io.Discard)
		err := c.ExecuteContext(t.Context())
		if want == "" && err != nil || want != "" && (err == nil || exitCode(err) != 2 || !strings.Contains(err.Error(), want)) {
			t.Errorf("dorisgo %s: %v, want %q", args, err, want)
		}
	}
}
