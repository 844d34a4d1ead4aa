package main

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/spf13/cobra"
)

// TestEachCommandHasHelp: the manual leaves it to --help to describe the commands.
func TestEachCommandHasHelp(t *testing.T) {
	for _, c := range leaves(root()) {
		if c.Short == "" || c.Example == "" {
			t.Errorf("%s: its help needs a line about it and an example", c.CommandPath())
		}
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
