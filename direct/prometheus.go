package direct

import (
	"cmp"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dorisgo/internal/route"
	"dorisgo/load/prometheus"
	"dorisgo/load/record"
	"dorisgo/rpc/bepb"
)

// The messages of remote write 1.0 and 2.0. One of them is the option of a request.
const (
	remoteWriteV1 = "prometheus.WriteRequest"
	remoteWriteV2 = "io.prometheus.write.v2.Request"
)

var prometheusProtocol = &Protocol{name: prometheus.Protocol, Decode: decodePrometheus, answer: answerPrometheus, failure: prometheusFailure}

var prometheusRoutes = []Route{
	{Doc: route.Doc{
		Pattern: "POST /prometheus/{db}/api/v1/write", Does: "Stores the samples of [Prometheus' remote write](prometheus.md), version 1.0 or 2.0, in the database `{db}`.",
	}, protocol: prometheusProtocol, describe: prometheusWrite},
}

// errMediaType has status 415, after which some senders try an older message or compression.
var errMediaType = errors.New("remote write needs the Content-Encoding snappy and the Content-Type " + protobufType +
	", with proto=" + remoteWriteV1 + " or proto=" + remoteWriteV2)

// prometheusWrite takes missing headers for those of version 1.0, as Prometheus does.
func prometheusWrite(r *http.Request, h *bepb.DirectHead) error {
	h.Db = record.PlainName(r.PathValue("db")) // all spellings of a database share the two tables, which PromQL finds by name
	media, parameters, err := mime.ParseMediaType(cmp.Or(r.Header.Get("Content-Type"), protobufType))
	h.Option, h.Encoding = cmp.Or(parameters["proto"], remoteWriteV1), cmp.Or(strings.ToLower(h.Encoding), "snappy")
	if err != nil || media != protobufType || h.Encoding != "snappy" || h.Option != remoteWriteV1 && h.Option != remoteWriteV2 {
		return errMediaType
	}
	return nil
}

func decodePrometheus(h *bepb.DirectHead, b *record.Batch) error {
	return prometheus.Decode(b, h.Option == remoteWriteV2, time.Now())
}

func answerPrometheus(h *bepb.DirectHead, b *record.Batch) *bepb.DirectReply {
	n, reply := prometheus.Count(b), &bepb.DirectReply{Status: http.StatusNoContent}
	if n.Bad > 0 {
		reply = prometheusFailure(h, http.StatusBadRequest, fmt.Sprintf("partial write: %d of %d samples rejected, the first because %s: %.300s",
			n.Bad, n.Bad+n.Floats+n.Histograms, n.FirstBad.Reason, b.Line(n.FirstBad, new([]byte))))
	}
	reply.Headers = writtenHeaders(n)
	return reply
}

func prometheusFailure(_ *bepb.DirectHead, status int, text string) *bepb.DirectReply {
	return &bepb.DirectReply{
		Status: int32(status), ContentType: "text/plain; charset=utf-8", Body: []byte(valid(text) + "\n"), Headers: writtenHeaders(prometheus.Counts{}),
	}
}

func writtenHeaders(n prometheus.Counts) map[string]string {
	return map[string]string{
		"X-Prometheus-Remote-Write-Samples-Written":    strconv.Itoa(n.Floats),
		"X-Prometheus-Remote-Write-Histograms-Written": strconv.Itoa(n.Histograms),
		"X-Prometheus-Remote-Write-Exemplars-Written":  "0",
	}
}
