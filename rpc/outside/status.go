// Package outside deals with gRPC clients that are not nodes of the cluster: those of Arrow
// Flight. They know only gRPC's own codes for errors, and may stall or send too much.
package outside

import (
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"dorisgo/doriserr"
)

// maxErrorBytes keeps an error, which travels percent-encoded in a header, within the 8 KiB
// that clients in Java and C++ take.
const maxErrorBytes = 2000

// Code is the gRPC code for an error's kind.
func Code(err error) codes.Code { return doriserr.KindOf(err).GRPC() }

// Status is the error with which a call ends. Its text is cut to what clients take.
func Status(code codes.Code, text string) error {
	return status.Error(code, strings.ToValidUTF8(text[:min(len(text), maxErrorBytes)], "\uFFFD"))
}
