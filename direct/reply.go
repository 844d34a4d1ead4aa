package direct

import (
	"encoding/json"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

const jsonType = "application/json"

// object is a JSON object.
type object = map[string]any

func jsonReply(status int, body object) *bepb.DirectReply {
	text, _ := json.Marshal(body) // strings, numbers and collections of them cannot fail
	return &bepb.DirectReply{Status: int32(status), ContentType: jsonType, Body: append(text, '\n')}
}

func invalid(format string, args ...any) error {
	return doriserr.New(doriserr.BadProperty, format, args...)
}

// valid makes a client's text fit for a message between nodes.
func valid(text string) string { return strings.ToValidUTF8(text, "?") }
