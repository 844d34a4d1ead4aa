package main

import (
	"os"
	"strings"
	"testing"
)

func TestTerminalsObeyNoText(t *testing.T) {
	for text, want := range map[string]string{
		"a\tb\nGrüße\n":    "a\tb\nGrüße\n",
		"\x1b]0;title\a\r": `\x1b]0;title\x07\x0d`,
		"\u009b2J\x9b2J":   `\x9b2J` + "\ufffd2J",
	} {
		var shown strings.Builder
		terminal := &guardedTerminal{raw: &shown}
		for _, b := range []byte(text) {
			_, _ = terminal.Write([]byte{b})
		}
		if shown.String() != want {
			t.Errorf("%q is shown as %q, want %q", text, &shown, want)
		}
	}
}

func TestSecretArgsAreHidden(t *testing.T) {
	defer func(args []string) { os.Args = args }(os.Args)
	for line, want := range map[string]string{
		"sql|-p|pw|-P|9030":                           "sql|-p|xx|-P|9030",
		"sql|-ppw|--password=pw|--password-file|file": "sql|-pxx|--password=xx|--password-file|file",
		"fe|--set|cluster_token=pw|--set=cluster_token_file=f|--set=initial_root_password=pw": "fe|--set|cluster_token=xx|--set=cluster_token_file=f|--set=initial_root_password=xx",
		"sql|-e|CREATE USER a IDENTIFIED BY 'pw'":                                             "sql|-e|CREATE USER a IDENTIFIED BYxxxxx",
	} {
		memory := strings.Clone(line)
		os.Args = strings.Split(memory, "|")
		hideSecretArgs()
		if parsed := strings.Join(os.Args, "|"); memory != want || parsed != line {
			t.Errorf("ps shows %q, want %q; the command sees %q", memory, want, parsed)
		}
	}
}
