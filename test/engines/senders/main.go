// Senders writes with the Go clients of InfluxDB and OpenTelemetry, which get nothing but a URL and a
// login. test/engines/direct.sh runs it, and checks the rows.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"time"

	influxdb2 "github.com/influxdata/influxdb-client-go/v2"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploghttp"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetrichttp"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	otellog "go.opentelemetry.io/otel/log"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/trace"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	var err error
	switch {
	case len(os.Args) == 4 && os.Args[1] == "influx":
		err = sendPoint(ctx, os.Args[2], os.Args[3])
	case len(os.Args) == 2 && os.Args[1] == "otel" && os.Getenv("OTEL_EXPORTER_OTLP_ENDPOINT") != "":
		err = sendSignals(ctx)
	default:
		err = errors.New("usage: senders influx URL BUCKET, or with OTEL_EXPORTER_OTLP_ENDPOINT set, senders otel")
	}
	cancel()
	if err != nil {
		log.Fatal(err)
	}
}

func sendPoint(ctx context.Context, url, bucket string) error {
	client := influxdb2.NewClientWithOptions(url, "sender:secret", influxdb2.DefaultOptions().SetUseGZip(true))
	defer client.Close()
	if _, err := client.Ping(ctx); err != nil {
		return err
	}
	fields := map[string]any{"celsius": 21.5, "people": 2, "open": true, "note": `a "b", c`}
	return client.WriteAPIBlocking("any", bucket).WritePoint(ctx, influxdb2.NewPoint("climate", map[string]string{"room": "big hall"}, fields, time.Now()))
}

// sendSignals takes its endpoint, its login and the name of its service from the environment.
func sendSignals(ctx context.Context) error {
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { log.Fatal(err) }))
	logExporter, errLogs := otlploghttp.New(ctx)
	spanExporter, errSpans := otlptracehttp.New(ctx)
	metricExporter, errMetrics := otlpmetrichttp.New(ctx)
	if err := errors.Join(errLogs, errSpans, errMetrics); err != nil {
		return err
	}
	logs := sdklog.NewLoggerProvider(sdklog.WithProcessor(sdklog.NewBatchProcessor(logExporter)))
	spans := trace.NewTracerProvider(trace.WithBatcher(spanExporter))
	metrics := metric.NewMeterProvider(metric.WithReader(metric.NewPeriodicReader(metricExporter)))

	orders, errOrders := metrics.Meter("shop").Int64Counter("orders")
	latency, errLatency := metrics.Meter("shop").Float64Histogram("latency")
	if err := errors.Join(errOrders, errLatency); err != nil {
		return err
	}
	inSpan, span := spans.Tracer("shop").Start(ctx, "checkout")
	span.SetAttributes(attribute.Int("items", 3))
	var line otellog.Record
	line.SetBody(attribute.StringValue("card declined"))
	logs.Logger("shop").Emit(inSpan, line)
	orders.Add(inSpan, 7)
	latency.Record(inSpan, 1.5)
	span.End()
	return errors.Join(logs.Shutdown(ctx), spans.Shutdown(ctx), metrics.Shutdown(ctx))
}
