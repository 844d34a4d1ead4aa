package main

import (
	"fmt"
	"slices"
	"strings"

	"dorisgo/bench"
)

// table is one of docs/benchmarks.md.
type table struct {
	// name is for -only.
	name, unit string
	servers    []*server
	columns    []column
}

// column is a case of bench.Headlines, in the mode of each server.
type column struct {
	headline, title string
	// without are the servers of the table that it leaves out.
	without []*server
	// wait shows the median wait instead of the rate.
	wait bool
}

var tables = []table{
	{"inserts", "rows/s", []*server{async, sync, off, mariaDB, mySQL, postgreSQL, kafkaFlush, questDBSync, questDBPlain}, []column{
		{headline: "insert-1-alone", title: "1 row, 1 connection"},
		{headline: "insert-1", title: "1 row, 32 connections"},
		{headline: "insert-100", title: "100 rows, 32 connections"},
	}},
	{"bounds", "rows/s", []*server{pipelined, clusterSync, clusterOff, galera}, []column{
		{headline: "insert-1-alone", title: "1 row, 1 connection"},
		{headline: "insert-1", title: "1 row, 32 connections", without: []*server{pipelined}},
		{headline: "insert-100", title: "100 rows, 32 connections", without: []*server{pipelined}},
	}},
	{"others", "", []*server{async, sync, clusterSync, mariaDB, mySQL, postgreSQL}, []column{
		// PostgreSQL refuses an upsert that has a key twice.
		{headline: "unique-100", title: "upserts of 100 rows, rows/s", without: []*server{clusterSync, postgreSQL}},
		{headline: "tables-300", title: "300 tables, median ms", without: []*server{async}, wait: true},
		{headline: "read", title: "reads by key, reads/s", without: []*server{sync, clusterSync}},
	}},
	{"functions", "rows/s", []*server{off, mariaDB, mySQL}, []column{
		{headline: "function-100", title: "100 rows that each call a function, 32 connections"},
	}},
	{"loads", "rows/s", []*server{async, sync, questDBSync, questDBPlain, victoriaLogs}, []column{
		{headline: "load-1", title: "1 row", without: []*server{sync, questDBSync, questDBPlain}},
		{headline: "load-10kb", title: "10 kB", without: []*server{sync, questDBSync, questDBPlain}},
		{headline: "load-1mb", title: "1 MB"},
	}},
	{"direct", "lines/s", []*server{async, questDBSync, questDBPlain, influxDB}, []column{
		// QuestDB opens up to 100 files for each connection, which for 500 may be more than a process can have.
		{headline: "lines-1", title: "1 line, 500 connections", without: []*server{questDBSync, questDBPlain}},
		{headline: "lines-1-fewer", title: "1 line, 100 connections"},
		{headline: "lines-10000", title: "10,000 lines, 4 connections"},
	}},
}

// cell is one measurement.
type cell struct {
	table, headline string
	server          *server
}

func (c cell) String() string { return c.table + " " + c.headline + " " + c.server.title("") }

// cells go down each column, so that what is compared is measured at about the same time.
func cells(tables []table) (all []cell) {
	for _, t := range tables {
		for _, c := range t.columns {
			for _, s := range t.servers {
				if !slices.Contains(c.without, s) {
					all = append(all, cell{t.name, c.headline, s})
				}
			}
		}
	}
	return all
}

// workload is the cell's case, in the mode of its server.
func (c cell) workload() bench.Headline {
	all := bench.Headlines()
	h := all[slices.IndexFunc(all, func(h bench.Headline) bool { return h.Name == c.headline })]
	if c.server.mode != "" {
		h.Ingest = h.Ingest.In(c.server.mode)
	}
	h.Ingest.Pipeline = c.server.pipeline
	return h
}

// markdown has only rows that were measured, and no figure of a measurement that failed.
func (t table) markdown(results map[cell]*bench.Result) string {
	var rows strings.Builder
	for _, s := range t.servers {
		figures, release, measured := make([]string, len(t.columns)), "", false
		for i, c := range t.columns {
			r := results[cell{t.name, c.headline, s}]
			switch measured = measured || r != nil; {
			case r == nil:
			case r.Failed():
				figures[i] = "failed"
			case c.wait:
				figures[i], release = bench.Figure(r.P50), r.Release()
			default:
				figures[i], release = bench.Figure(r.VisibleRate), r.Release()
			}
		}
		if measured {
			rows.WriteString(row(append([]string{s.title(release), s.class}, figures...)))
		}
	}
	if rows.Len() == 0 {
		return ""
	}
	head := []string{t.unit, "acknowledged rows are"}
	for _, c := range t.columns {
		head = append(head, c.title)
	}
	return fmt.Sprintf("%s|---|---|%s\n%s\n", row(head), strings.Repeat("--:|", len(t.columns)), rows.String())
}

func row(cells []string) string { return "| " + strings.Join(cells, " | ") + " |\n" }
