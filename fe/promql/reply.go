package promql

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"math"
	"net/http"
	"strconv"
	"time"

	"github.com/klauspost/compress/gzhttp"
	"github.com/klauspost/compress/gzip"
	"github.com/prometheus/prometheus/model/labels"
	engine "github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"

	"dorisgo/doriserr"
	"dorisgo/meta/priv"
	"dorisgo/value"
)

// badData is the error of a wrong parameter.
type badData string

func (e badData) Error() string { return string(e) }

var errNoPath = errors.New("below /api/v1/, dorisgo serves write (by POST), query, query_range, series, labels and label/NAME/values")

// statusCanceled is Prometheus' status for a query that was canceled.
const statusCanceled = 499

// classify returns the status and the errorType of an error.
func classify(err error) (status int, errorType string) {
	switch kind := doriserr.KindOf(err); {
	case errors.As(err, new(badData)):
		return http.StatusBadRequest, "bad_data"
	case errors.Is(err, errNoPath):
		return http.StatusNotFound, "not_found"
	case kind == doriserr.AccessDenied && !priv.IsTemporary(err):
		return http.StatusUnauthorized, "unauthorized"
	case kind == doriserr.NoPrivilege, kind == doriserr.NoDatabasePrivilege:
		return http.StatusForbidden, "forbidden"
	case kind == doriserr.Timeout:
		return http.StatusServiceUnavailable, "timeout"
	case kind == doriserr.Canceled, errors.Is(err, context.Canceled), errors.As(err, new(engine.ErrQueryCanceled)):
		return statusCanceled, "canceled"
	case errors.As(err, new(statementError)) && kind != doriserr.ExceededLimit:
		return http.StatusServiceUnavailable, "unavailable"
	}
	return http.StatusUnprocessableEntity, "execution"
}

// minZipBytes is about what fits into one packet anyway.
const minZipBytes = 1400

var zipped, _ = gzhttp.NewWrapper(gzhttp.MinSize(minZipBytes), gzhttp.CompressionLevel(gzip.BestSpeed), gzhttp.EnableZstd(false)) // the options are valid

// send answers with what encode makes, in gzip if the client accepts that.
func send(w http.ResponseWriter, r *http.Request, status int, encode func(*encoder)) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(transferTime)) // fails without a connection
	w.Header().Set("Content-Type", "application/json")
	if status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Basic realm="dorisgo"`)
	}
	zipped(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		e := &encoder{w: w}
		encode(e)
		e.flush()
	})).ServeHTTP(w, r)
}

func sendError(w http.ResponseWriter, r *http.Request, err error) {
	status, errorType := classify(err)
	body := map[string]string{"status": "error", "errorType": errorType, "error": err.Error()}
	send(w, r, status, func(e *encoder) { e.json("", body) })
}

func sendData(w http.ResponseWriter, r *http.Request, data any, warnings, infos []string) {
	send(w, r, http.StatusOK, func(e *encoder) {
		e.text(`{"status":"success","data":`)
		switch v := data.(type) {
		case parser.Value:
			e.result(v)
		case []labels.Labels:
			array(e, v, e.labels)
		default:
			e.json("", v)
		}
		if len(warnings) > 0 {
			e.json(`,"warnings":`, warnings)
		}
		if len(infos) > 0 {
			e.json(`,"infos":`, infos)
		}
		e.text("}")
	})
}

// encoder sends JSON in pieces. Package json would hold a whole result, and take longer than its query.
type encoder struct {
	w io.Writer
	b []byte
}

const pieceBytes = 32 << 10

func (e *encoder) flush() {
	_, _ = e.w.Write(e.b) // a client that is gone needs no answer
	e.b = e.b[:0]
}

func (e *encoder) text(s string) { e.b = append(e.b, s...) }

func (e *encoder) json(prefix string, v any) {
	text, _ := json.Marshal(v) // the engine's values spell their floats as strings, so none fails
	e.b = append(append(e.b, prefix...), text...)
}

func array[T any](e *encoder, all []T, encode func(T)) {
	e.text("[")
	for i, v := range all {
		if i > 0 {
			e.text(",")
		}
		encode(v)
		if len(e.b) >= pieceBytes {
			e.flush()
		}
	}
	e.text("]")
}

func (e *encoder) result(result parser.Value) {
	e.text(`{"resultType":"` + string(result.Type()) + `","result":`)
	switch v := result.(type) {
	case engine.Vector:
		array(e, v, e.sample)
	case engine.Matrix:
		array(e, v, e.series)
	default:
		e.json("", v)
	}
	e.text("}")
}

func (e *encoder) sample(s engine.Sample) {
	e.text(`{"metric":`)
	e.labels(s.Metric)
	if s.H != nil {
		e.json(`,"histogram":`, engine.HPoint{T: s.T, H: s.H})
	} else {
		e.text(`,"value":`)
		e.point(engine.FPoint{T: s.T, F: s.F})
	}
	e.text("}")
}

func (e *encoder) series(s engine.Series) {
	e.text(`{"metric":`)
	e.labels(s.Metric)
	if len(s.Floats) > 0 {
		e.text(`,"values":`)
		array(e, s.Floats, e.point)
	}
	if len(s.Histograms) > 0 {
		e.text(`,"histograms":`)
		array(e, s.Histograms, func(p engine.HPoint) { e.json("", p) })
	}
	e.text("}")
}

func (e *encoder) labels(set labels.Labels) {
	e.text("{")
	separator := ""
	set.Range(func(l labels.Label) {
		e.text(separator)
		e.b = append(value.AppendQuoted(e.b, []byte(l.Name)), ':')
		e.b = value.AppendQuoted(e.b, []byte(l.Value))
		separator = ","
	})
	e.text("}")
}

// point spells a value as Prometheus does, with an exponent only if the value is very small or very large.
func (e *encoder) point(p engine.FPoint) {
	format := byte('f')
	if size := math.Abs(p.F); size != 0 && (size < 1e-6 || size >= 1e21) {
		format = 'e'
	}
	e.b = strconv.AppendFloat(append(e.b, '['), float64(p.T)/1000, 'f', -1, 64)
	e.b = strconv.AppendFloat(append(e.b, `,"`...), p.F, format, -1, 64)
	e.text(`"]`)
}
