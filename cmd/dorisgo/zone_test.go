package main

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"dorisgo/conf"
)

// The cases are the starts of one node, in order.
func TestANodeKeepsItsZone(t *testing.T) {
	cache := filepath.Join(t.TempDir(), "zone")
	down := errors.New("no answer")
	for i, start := range []struct {
		set, answer   string
		err           error
		want, warning string
	}{
		{err: down, warning: "starts without one"},
		{answer: "a", want: "a"},
		{err: down, want: "a", warning: "keeps its last one"},
		{set: "zone=mine", answer: "b", want: "mine"},
		{set: "zone_service=", answer: "b"},
		{set: "zone_cache_file=", answer: "b", want: "b"},
		{set: "zone_cache_file=" + cache + ".missing/zone", answer: "b", want: "b", warning: "cannot write zone_cache_file"},
		{answer: "b", want: "b", warning: "from=a to=b"},
		{err: down, want: "b", warning: "keeps its last one"},
		{warning: "has changed"},
		{},
	} {
		c := conf.DefaultBE()
		sets := append([]string{"zone_service=db", "machine=n1", "zone_cache_file=" + cache}, strings.Fields(start.set)...)
		_, err := c.Load(conf.Source{Sets: sets})
		if err != nil {
			t.Fatal(err)
		}
		var logged strings.Builder
		fillZone(t.Context(), &c.Keys, &c.Member, func(_ context.Context, service, node string) (string, error) {
			if service != "db" || node != "n1" {
				t.Errorf("start %d asks for %s in %s", i, node, service)
			}
			return start.answer, start.err
		}, slog.New(slog.NewTextHandler(&logged, nil)))
		if c.Zone.Get() != start.want || !strings.Contains(logged.String(), start.warning) || start.warning == "" && logged.Len() > 0 {
			t.Errorf("start %d has the zone %q and logs %q, want %q and %q", i, c.Zone.Get(), logged.String(), start.want, start.warning)
		}
	}
}
