package main

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestLogsAreJSONWithTheSearchedIDs(t *testing.T) {
	g := newPodLogs(2000)
	var messages, last string
	for range g.lines {
		var line struct {
			At      string `json:"@timestamp"`
			Message string
		}
		if err := json.Unmarshal(g.appendLine(nil), &line); err != nil || line.At <= last {
			t.Fatalf("after %s comes %+v: %v", last, line, err)
		}
		messages, last = messages+line.Message, line.At
	}
	for _, id := range g.ids {
		if !strings.Contains(messages, "req_id="+id) {
			t.Errorf("no line has the id %s", id)
		}
	}
	for _, s := range logSources {
		for _, q := range questions {
			if text := q.query(searcher{s.logDialect, rand.New(rand.NewPCG(1, 1)), g}); strings.Contains(text, "%!") {
				t.Errorf("%s, %s: %s", s.name, q.title, text)
			}
		}
	}
}
