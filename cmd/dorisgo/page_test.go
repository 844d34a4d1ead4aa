package main

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

var update = flag.Bool("update", false, "write the commands in docs/tool.md")

// TestPageIsCurrent: the table of commands in docs/tool.md is made of their help.
func TestPageIsCurrent(t *testing.T) {
	const path, heading = "../../docs/tool.md", "\n## Commands\n"
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text, commands, ok := strings.Cut(string(page), heading)
	if !ok {
		t.Fatalf("docs/tool.md has no heading %q", strings.TrimSpace(heading))
	}
	want := commandPage(t)
	if *update {
		if err := os.WriteFile(path, []byte(text+heading+want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if commands != want {
		t.Error("docs/tool.md differs from the commands; run go test ./cmd/dorisgo -run TestPageIsCurrent -update")
	}
}

// nodes are the commands that run until SIGTERM. All others print a result.
var nodes = []string{"dorisgo be start", "dorisgo demo", "dorisgo fe start", "dorisgo standalone"}

// TestResults: each command prints JSON on request, and does so on a real cluster in e2e.
func TestResults(t *testing.T) {
	const path = "../../test/e2e/testdata/admin.txt"
	steps, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range leaves(root()) {
		name := c.CommandPath()
		if slices.Contains(nodes, name) {
			continue
		}
		if f := c.Flags().Lookup("output"); f == nil || f.Shorthand != "o" || f.Value.Set("json") != nil {
			t.Errorf("%s has no -o json: make it with output.Result", name)
		}
		run := regexp.MustCompile(`(?m)\b` + name + ` ([^|>\n]* )?-o json([^>\n]|2>)*$`)
		if !run.Match(steps) {
			t.Errorf("%s has no step with -o json: add one, and run go test ./test/e2e -run TestAdmin -rewrite", name)
		}
	}
}

// leaves are the commands below c that do something.
func leaves(c *cobra.Command) (all []*cobra.Command) {
	if !c.HasSubCommands() {
		return []*cobra.Command{c}
	}
	for _, sub := range c.Commands() {
		if !sub.Hidden {
			all = append(all, leaves(sub)...)
		}
	}
	return all
}

func commandPage(t *testing.T) string {
	var b strings.Builder
	b.WriteString("\n| `dorisgo` | does | subcommands |\n|---|---|---|\n")
	for _, top := range root().Commands() {
		if top.Hidden {
			continue
		}
		var names []string
		for _, c := range leaves(top) {
			if c.Short == "" || c.Example == "" {
				t.Errorf("%s: its help needs a line about it and an example", c.CommandPath())
			}
			if c != top {
				names = append(names, "`"+c.Name()+"`")
			}
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", top.Name(), top.Short, strings.Join(names, ", "))
	}
	return b.String()
}
