package direct

import (
	"cmp"
	"fmt"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"dorisgo/internal/route"
	"dorisgo/load/otlp"
	"dorisgo/load/record"
	"dorisgo/rpc/bepb"
)

const protobufType = "application/x-protobuf"

var otlpProtocol = &Protocol{name: "otlp", Decode: decodeOTLP, answer: answerOTLP, failure: otlpFailure}

var otlpRoutes = []Route{
	{Doc: route.Doc{
		Pattern: "POST /v1/{signal}", Does: "Stores [OpenTelemetry's](direct-writes.md#opentelemetry) `logs`, `traces` or `metrics` in the database `otel`.",
	}, protocol: otlpProtocol, describe: otlpWrite},
	{Doc: route.Doc{Pattern: "POST /otlp/{db}/v1/{signal}", Does: "Stores OpenTelemetry's data in the database `{db}`."}, protocol: otlpProtocol, describe: otlpWrite},
}

// otlpWrite makes the option of the signal and the media type.
func otlpWrite(r *http.Request, h *bepb.DirectHead) error {
	media, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	h.Db, h.Option = cmp.Or(r.PathValue("db"), "otel"), r.PathValue("signal")+" "+media
	switch {
	case otlp.Signals[r.PathValue("signal")] == nil:
		return invalid("the path must end with /v1/logs, /v1/traces or /v1/metrics")
	case media != protobufType && media != jsonType:
		return invalid("the Content-Type must be %s or %s", protobufType, jsonType)
	}
	return nil
}

func otlpOption(h *bepb.DirectHead) (signal *otlp.Signal, isJSON bool) {
	name, media, _ := strings.Cut(h.Option, " ")
	return otlp.Signals[name], media != protobufType
}

func decodeOTLP(h *bepb.DirectHead, b *record.Batch) error {
	signal, isJSON := otlpOption(h)
	if signal == nil {
		return fmt.Errorf("this backend does not know the signal %q: finish the upgrade", h.Option)
	}
	return signal.Decode(b, isJSON, uint64(time.Now().UnixNano()))
}

// answerOTLP gives the export response, which has the same fields for every signal.
func answerOTLP(h *bepb.DirectHead, b *record.Batch) *bepb.DirectReply {
	signal, isJSON := otlpOption(h)
	bad, first := b.Bad()
	switch {
	case bad == 0 && isJSON:
		return jsonReply(http.StatusOK, object{})
	case bad == 0:
		return protobufReply(http.StatusOK, nil)
	}
	text := valid(fmt.Sprintf("%d of %d rejected, the first because: %s", bad, len(b.Rows), first.Reason))
	if isJSON {
		return jsonReply(http.StatusOK, object{"partialSuccess": object{signal.Rejected: strconv.Itoa(bad), "errorMessage": text}})
	}
	return protobufReply(http.StatusOK, protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), numberAndText(bad, text)))
}

// rpcCodes are gRPC's codes for our statuses.
var rpcCodes = map[int]int{
	http.StatusBadRequest: 3, http.StatusForbidden: 7, http.StatusRequestEntityTooLarge: 3, http.StatusServiceUnavailable: 14, http.StatusUnauthorized: 16,
}

// otlpFailure gives a google.rpc.Status.
func otlpFailure(h *bepb.DirectHead, status int, text string) *bepb.DirectReply {
	if _, isJSON := otlpOption(h); isJSON {
		return jsonReply(status, object{"code": rpcCodes[status], "message": text})
	}
	return protobufReply(status, numberAndText(rpcCodes[status], valid(text)))
}

// numberAndText is a message with these as its fields 1 and 2: a Status, or a partial success.
func numberAndText(n int, text string) []byte {
	wire := protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), uint64(n))
	return protowire.AppendString(protowire.AppendTag(wire, 2, protowire.BytesType), text)
}

func protobufReply(status int, body []byte) *bepb.DirectReply {
	return &bepb.DirectReply{Status: int32(status), ContentType: protobufType, Body: body}
}
