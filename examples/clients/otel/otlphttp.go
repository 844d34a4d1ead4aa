package main

import (
	"context"
	"database/sql"
	"fmt"
	"strings"

	"go.opentelemetry.io/collector/config/configoptional"
	"go.opentelemetry.io/collector/exporter/exporterhelper"
	"go.opentelemetry.io/collector/exporter/otlphttpexporter"
)

// direct is the database that the exporter otlphttp writes to.
const direct = "otlp_example"

// runDirect sends the same signals by OTLP, once in each encoding. The tables that dorisgo makes for
// them must have the columns of the Doris exporter's, and pass the same checks.
func runDirect(ctx context.Context, db *sql.DB, url string) error {
	for _, encoding := range []otlphttpexporter.EncodingType{otlphttpexporter.EncodingProto, otlphttpexporter.EncodingJSON} {
		factory := otlphttpexporter.NewFactory()
		cfg := factory.CreateDefaultConfig().(*otlphttpexporter.Config)
		cfg.ClientConfig.Endpoint, cfg.Encoding = url+"/otlp/"+direct, encoding
		cfg.ClientConfig.Headers.Set("Authorization", "Bearer root:")
		// The checks follow at once, so the exporter waits for its answer, and that for the commit.
		cfg.ClientConfig.Headers.Set("group_commit", "sync_mode")
		cfg.QueueConfig = configoptional.None[exporterhelper.QueueBatchConfig]()
		if err := export(ctx, factory, cfg); err != nil {
			return err
		}
	}
	const columns = `SELECT table_name, column_name, column_type FROM information_schema.columns
		WHERE table_schema = '%s' AND table_name NOT REGEXP '_(graph|services)$' ORDER BY 1, ordinal_position`
	theirs, err := query(ctx, db, fmt.Sprintf(columns, database))
	if err != nil {
		return err
	}
	// Direct writes also store the names that are too long for the Doris exporter's columns.
	for _, name := range []string{"service_name", "service_instance_id", "metric_name"} {
		theirs = strings.ReplaceAll(theirs, name+" | varchar(200)", name+" | varchar(65533)")
	}
	same := []check{{fmt.Sprintf(columns, direct), theirs}}
	for _, c := range checks {
		if !strings.Contains(c.sql, "otel_traces_graph") {
			same = append(same, c)
		}
	}
	return verify(ctx, db, direct, same)
}
