package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dorisgo/bench"
	"dorisgo/cmd/dorisgo/output"
)

// peersFlags are those of `bench peers`.
type peersFlags struct {
	benchFlags
	cases, peers, keys []string
	paths              map[string]string
}

// usualCases is how many of the headlines run unless others are named.
const usualCases = 6

var (
	headlineNames = namesOf(bench.Headlines(), func(h bench.Headline) string { return h.Name })
	peerNames     = namesOf(bench.Peers, func(p *bench.Peer) string { return p.Name })
)

func benchPeersCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "peers", Short: "Measure dorisgo beside the other installed servers, and print a Markdown table", Args: cobra.NoArgs,
		Long: `Measure dorisgo beside the other installed servers, and print a Markdown table.

Each measurement starts a new server in a temporary directory, on 127.0.0.1, sends it the
same rows from the same client, counts them and removes the server. A peer whose program
is not found (mariadbd, postgres, clickhouse-server, victoria-logs, influxd) is skipped.`,
		Example: `  dorisgo bench peers
  dorisgo bench peers --case load-1mb --peer victorialogs --program victorialogs=./victoria-logs
  dorisgo bench peers --case insert-100 --peer none --keys random --duration 30m --watch 1m
  dorisgo bench peers --case sync-1-alone,tables-300 --peer none --duration 10m --soak`,
	}
	f := peersFlags{benchFlags: benchFlags{ours: bench.Target{Name: "dorisgo"}}}
	f.Database = benchDatabase
	p := c.Flags()
	p.SortFlags = false
	p.StringSliceVar(&f.cases, "case", headlineNames[:usualCases], "cases; there are also "+strings.Join(headlineNames[usualCases:], ", "))
	p.StringSliceVar(&f.peers, "peer", peerNames, "peers, or none")
	p.StringToStringVar(&f.paths, "program", nil, "peer=path of a program that is not in PATH, or dorisgo=path of another build")
	addKeys(c, &f.keys)
	p.DurationVar(&f.Duration, "duration", 30*time.Second, "how long each case sends requests")
	p.DurationVar(&f.Warmup, "warmup", time.Second, "unmeasured time before that")
	p.BoolVar(&f.Soak, "soak", false, "run a SELECT beside dorisgo's writers, and show rate, waits, memory and files for each tenth of the time, or each --watch")
	f.addCommon(c)
	return output.Result(c, func(cmd *cobra.Command, _ []string) (any, error) {
		comparison, cases, err := f.plan()
		if err = errors.Join(err, f.check(cmd)); err != nil {
			return nil, usageError{err}
		}
		if err := os.MkdirAll(f.dir, 0o755); err != nil {
			return nil, err
		}
		if f.Soak && f.WatchEvery == 0 {
			f.WatchEvery = f.Duration / 10
		}
		o := f.options(cmd.ErrOrStderr())
		defer o.Progress("", false)
		ours := bench.Contender{Name: f.ours.Name, Start: func(ctx context.Context) (*bench.Server, error) {
			return startBinary(ctx, f.paths["dorisgo"], f.frontends, f.backends, f.sets)
		}}
		if err = comparison.Run(cmd.Context(), ours, cases, o); len(comparison.Results) == 0 {
			return nil, err
		}
		return comparison, errors.Join(err, comparison.Err(), comparison.Save(f.dir))
	})
}

func (f *peersFlags) plan() (*bench.Comparison, []bench.Headline, error) {
	err := errors.Join(among("case", f.cases, headlineNames...), among("peer", f.peers, slices.Concat(peerNames, []string{"none"})...), checkKeys(f.keys))
	if len(f.paths) > 0 {
		err = errors.Join(err, among("program", slices.Sorted(maps.Keys(f.paths)), slices.Concat(peerNames, []string{"dorisgo"})...))
	}
	comparison := &bench.Comparison{Report: bench.Report{Title: "dorisgo and its peers", Unit: "rows"}}
	for _, p := range bench.Peers {
		if !slices.Contains(f.peers, p.Name) {
			continue
		}
		if wrong := comparison.Add(p, f.paths[p.Name], f.sets); wrong != nil {
			err = errors.Join(err, fmt.Errorf("--program %s: %w", p.Name, wrong))
		}
	}
	var cases []bench.Headline
	for _, h := range bench.Headlines() {
		if slices.Contains(f.cases, h.Name) {
			cases = append(cases, h.WithKeys(slices.Contains(f.keys, "rising"), slices.Contains(f.keys, "random"))...)
		}
	}
	return comparison, cases, err
}
