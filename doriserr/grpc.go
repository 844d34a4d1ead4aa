package doriserr

import (
	"context"
	"errors"
	"strconv"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// codeBase is where our kinds start among gRPC status codes; gRPC's own end at
// 16 and numbers above travel unchanged.
const codeBase = 1000

// ToStatus is err as the status of an RPC between nodes: kind, text and place
// travel.
func ToStatus(err error) error {
	if err == nil {
		return nil
	}
	s := status.New(codeOf(err), strings.ToValidUTF8(err.Error(), "�")) // it may quote a value
	if p, ok := PlaceOf(err); ok {
		if with, err := s.WithDetails(p.detail()); err == nil {
			s = with
		}
	}
	return s.Err()
}

func codeOf(err error) codes.Code {
	kind := KindOf(err)
	if _, ours := errors.AsType[*Error](err); ours || kind == Internal {
		return codeBase + codes.Code(kind)
	}
	return kind.GRPC() // a context has ended
}

// FromStatus turns an RPC's error back. A status that is not one of ours comes
// from the transport: whether the peer did its work is Unknown then.
func FromStatus(err error) error {
	if err == nil {
		return nil
	}
	s, ok := status.FromError(err)
	if !ok {
		return err
	}
	out := fromStatus(s, err)
	if p, ok := placeIn(s.Details()); ok {
		return At(out, p)
	}
	return out
}

func fromStatus(s *status.Status, err error) error {
	if s.Code() >= codeBase {
		k := Kind(s.Code() - codeBase)
		if _, ok := table[k]; !ok {
			k = Internal
		}
		return &Error{Kind: k, Msg: s.Message()}
	}
	switch s.Code() {
	case codes.DeadlineExceeded:
		return &Error{Kind: Timeout, Msg: s.Message(), cause: context.DeadlineExceeded}
	case codes.Canceled:
		return &Error{Kind: Canceled, Msg: s.Message(), cause: context.Canceled}
	case codes.Unauthenticated, codes.PermissionDenied:
		return &Error{Kind: NoPrivilege, Msg: s.Message()}
	}
	return &Error{Kind: Unknown, Msg: undialed(s.Message()), cause: err}
}

// undialed is a message without what gRPC says around the error of a dialer.
func undialed(msg string) string {
	if quoted, ok := strings.CutPrefix(msg, "connection error: desc = "); ok {
		if text, err := strconv.Unquote(quoted); err == nil {
			return strings.TrimPrefix(text, "transport: Error while dialing: ")
		}
	}
	return msg
}
