// Otel runs the OpenTelemetry Collector's exporter for Doris with its default settings, as the
// Collector does: the exporter creates its tables, and loads logs, traces and all kinds of metrics.
// Then the rows are read back. The exporter otlphttp, for which dorisgo makes the tables, must give the same.
package main

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"log"
	"slices"
	"strings"
	"time"

	"github.com/open-telemetry/opentelemetry-collector-contrib/exporter/dorisexporter"
	"go.opentelemetry.io/collector/component"
	"go.opentelemetry.io/collector/exporter"
	nometrics "go.opentelemetry.io/otel/metric/noop"
	notraces "go.opentelemetry.io/otel/trace/noop"
	"go.uber.org/zap"
)

func main() {
	addr := flag.String("addr", "127.0.0.1:9030", "a frontend's MySQL address")
	url := flag.String("url", "http://127.0.0.1:8030", "its HTTP address")
	flag.Parse()
	if err := run(*addr, *url); err != nil {
		log.Fatal("FAILED: otel: ", err)
	}
	fmt.Println("otel: logs, traces and five kinds of metrics arrived, by Stream Load and by OTLP")
}

// database is not the exporter's default, which may hold somebody's data.
const database = "otel_example"

func run(addr, url string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	db, err := sql.Open("mysql", "root@tcp("+addr+")/") // the exporter registers the driver
	if err != nil {
		return err
	}
	defer db.Close()
	db.SetMaxOpenConns(1) // for USE
	drop := []check{{"DROP DATABASE IF EXISTS " + database, ""}, {"DROP DATABASE IF EXISTS " + direct, ""}}
	if err := verify(ctx, db, "information_schema", drop); err != nil {
		return err
	}
	factory := dorisexporter.NewFactory()
	// The second Collector finds the tables there.
	for range 2 {
		cfg := factory.CreateDefaultConfig().(*dorisexporter.Config)
		cfg.Endpoint, cfg.MySQLEndpoint, cfg.Username, cfg.Database = url, addr, "root", database
		if err := cfg.Validate(); err != nil {
			return err
		}
		if err := export(ctx, factory, cfg); err != nil {
			return err
		}
	}
	if err := verify(ctx, db, database, slices.Concat(checks, viewChecks)); err != nil {
		return err
	}
	if err := runDirect(ctx, db, url); err != nil {
		return fmt.Errorf("otlphttp: %w", err)
	}
	return verify(ctx, db, "information_schema", drop)
}

// verify runs checks in a database.
func verify(ctx context.Context, db *sql.DB, name string, checks []check) error {
	for _, c := range append([]check{{"USE " + name, ""}}, checks...) {
		if got, err := query(ctx, db, c.sql); err != nil {
			return fmt.Errorf("%s: %w", c.sql, err)
		} else if got != c.want {
			return fmt.Errorf("%s gives\n%s\nand not\n%s", c.sql, got, c.want)
		}
	}
	return nil
}

// export starts the three exporters, hands each its data, and stops them, which empties their queues.
func export(ctx context.Context, factory exporter.Factory, cfg component.Config) error {
	// The Doris exporter's warnings are about the job, which dorisgo refuses, and about views that exist already.
	logger, err := zap.NewProduction(zap.IncreaseLevel(zap.ErrorLevel))
	if err != nil {
		return err
	}
	set := exporter.Settings{ID: component.NewID(factory.Type()), TelemetrySettings: component.TelemetrySettings{
		Logger: logger, TracerProvider: notraces.NewTracerProvider(), MeterProvider: nometrics.NewMeterProvider(),
	}}
	l, logsErr := factory.CreateLogs(ctx, set, cfg)
	t, tracesErr := factory.CreateTraces(ctx, set, cfg)
	m, metricsErr := factory.CreateMetrics(ctx, set, cfg)
	if err := errors.Join(logsErr, tracesErr, metricsErr); err != nil {
		return err
	}
	for _, c := range []component.Component{l, t, m} {
		if err := c.Start(ctx, host{}); err != nil {
			return fmt.Errorf("the exporter does not start: %w", err)
		}
	}
	logs, traces, metrics, err := signals(time.Now())
	if err != nil {
		return err
	}
	return errors.Join(l.ConsumeLogs(ctx, logs), t.ConsumeTraces(ctx, traces), m.ConsumeMetrics(ctx, metrics),
		l.Shutdown(ctx), t.Shutdown(ctx), m.Shutdown(ctx))
}

// host is a Collector without extensions.
type host struct{}

func (host) GetExtensions() map[component.ID]component.Component { return nil }

// query returns a line for each row, with bars between its values.
func query(ctx context.Context, db *sql.DB, stmt string) (string, error) {
	rows, err := db.QueryContext(ctx, stmt)
	if err != nil {
		return "", err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return "", err
	}
	var lines []string
	values, places := make([]string, len(columns)), make([]any, len(columns))
	for i := range values {
		places[i] = &values[i]
	}
	for rows.Next() {
		if err := rows.Scan(places...); err != nil {
			return "", err
		}
		lines = append(lines, strings.Join(values, " | "))
	}
	return strings.Join(lines, "\n"), rows.Err()
}
