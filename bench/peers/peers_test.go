package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"net/http"
	"strings"
	"testing"

	"dorisgo/bench"
)

func TestCellsNameCases(t *testing.T) {
	for _, c := range cells(tables) {
		if in := c.workload().Ingest; c.server.mode == bench.Sync && (in.Mode != bench.Sync || in.Interval != bench.AutoInterval) {
			t.Errorf("%s: %+v", c, in)
		}
	}
}

func TestOnlyWhatRanIsAResult(t *testing.T) {
	missing := &server{name: "Missing %s", install: func(context.Context) (bench.Contender, error) { return bench.Contender{}, errors.New("no package") }}
	broken := &server{name: "Broken %s", class: neither, install: func(context.Context) (bench.Contender, error) {
		return bench.Contender{Start: func(context.Context) (*bench.Server, error) { return nil, errors.New("no port") }}, nil
	}}
	tab := table{"t", "rows/s", []*server{missing, broken, mySQL}, []column{{headline: "insert-1", title: "a"}, {headline: "read", title: "b", wait: true}}}
	const head = "| rows/s | acknowledged rows are | a | b |\n|---|---|--:|--:|\n"

	var out strings.Builder
	_, err := compare(t.Context(), []table{tab}, cells([]table{tab})[:2], &out, io.Discard)
	if want := head + "| Broken | neither | failed |  |\n\n"; out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
	if err == nil || !strings.Contains(err.Error(), "Missing was not measured: no package") || !strings.Contains(err.Error(), "no port") {
		t.Errorf("got %v", err)
	}

	r := &bench.Result{Rate: 20000, VisibleRate: 12345, P50: 1.5, Version: "9.6.0 conda-forge"}
	got := tab.markdown(map[cell]*bench.Result{{"t", "insert-1", mySQL}: r, {"t", "read", mySQL}: r})
	if want := head + "| MySQL 9.6 | durable and visible | 12,300 | 1.50 |\n\n"; got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func aRow(b []byte) []byte { return append(b, "a=1i\n"...) }

func TestQuestDBRequest(t *testing.T) {
	r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(questDB{}.Request(nil, "t", 2, aRow))))
	if err != nil {
		t.Fatal(err)
	}
	if body, err := io.ReadAll(r.Body); err != nil || string(body) != "t a=1i\nt a=1i\n" {
		t.Errorf("%q, %v", body, err)
	}
}

func TestKafka(t *testing.T) {
	b := kafka{}.Request(nil, "t", 2, aRow)
	const acks, batch = 16, 41
	if wire.Uint16(b[acks:]) != 0xffff || wire.Uint32(b[batch+17:]) != crc32.Checksum(b[batch+21:], castagnoli) || wire.Uint32(b[batch+57:]) != 2 {
		t.Errorf("%q", b)
	}
	for code := range uint16(2) {
		answer := finish(append(binary.BigEndian.AppendUint16(appendPartition(make([]byte, 8), "t"), code), make([]byte, 20)...))
		if size, _, err := (kafka{}).Reply(answer[:len(answer)-1]); size != 0 || err != nil {
			t.Errorf("a part is a whole answer: %d, %v", size, err)
		}
		if size, _, err := (kafka{}).Reply(answer); size != len(answer) || (err != nil) != (code != 0) {
			t.Errorf("code %d: %d bytes, %v", code, size, err)
		}
	}
}
