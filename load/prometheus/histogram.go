package prometheus

import (
	"encoding/base64"
	"fmt"

	"github.com/prometheus/prometheus/model/histogram"
	promvalue "github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/prompb"
)

// maxHistogramBytes bounds the message of one native histogram.
const maxHistogramBytes = 256 << 10

// readHistogram checks a message of either version. It returns the histogram's time, and the message to store, which is nil for a stale marker.
func readHistogram(message []byte) (ms int64, stored []byte, err error) {
	if len(message) > maxHistogramBytes {
		return 0, nil, fmt.Errorf("it exceeds the limit of %d bytes", maxHistogramBytes)
	}
	var h prompb.Histogram
	if err := h.Unmarshal(message); err != nil {
		return 0, nil, err
	}
	if promvalue.IsStaleNaN(h.Sum) {
		return h.Timestamp, nil, nil
	}
	// The time is left out, so that equal histograms compress well.
	var plain prompb.Histogram
	if h.IsFloatHistogram() {
		floats := h.ToFloatHistogram()
		err = normalize(floats, h.Schema)
		plain = prompb.FromFloatHistogram(0, floats)
	} else {
		integers := h.ToIntHistogram()
		err = normalize(integers, h.Schema)
		plain = prompb.FromIntHistogram(0, integers)
	}
	if err != nil {
		return h.Timestamp, nil, err
	}
	stored, err = plain.Marshal()
	return h.Timestamp, stored, err
}

type nativeHistogram interface {
	ReduceResolution(schema int32) error
	Validate() error
}

// normalize validates a histogram. Like Prometheus, it first merges buckets that are finer than PromQL allows.
func normalize(h nativeHistogram, schema int32) error {
	if schema > histogram.ExponentialSchemaMax && histogram.IsExponentialSchemaReserved(schema) {
		if err := h.ReduceResolution(histogram.ExponentialSchemaMax); err != nil {
			return err
		}
	}
	return h.Validate()
}

// ParseHistogram reads a value of the column histogram. SQL may have written the value, so it is validated again.
func ParseHistogram(text []byte) (*histogram.FloatHistogram, error) {
	message, err := base64.StdEncoding.AppendDecode(nil, text)
	if err != nil {
		return nil, err
	}
	var stored prompb.Histogram
	if err := stored.Unmarshal(message); err != nil {
		return nil, err
	}
	h := stored.ToFloatHistogram()
	return h, h.Validate()
}
