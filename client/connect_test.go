package client

import (
	"errors"
	"net"
	"strings"
	"testing"
)

// TestNobodyAnswers: each frontend is asked, and the error has the reason of each.
func TestNobodyAnswers(t *testing.T) {
	var all []Address
	for range 2 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, Address{Host: "127.0.0.1", Port: l.Addr().(*net.TCPAddr).Port, User: "root"})
		l.Close()
	}
	_, err := Connect(t.Context(), all)
	if _, ok := errors.AsType[UnreachableError](err); !ok || strings.Count(err.Error(), "connection refused") != 2 || strings.Contains(err.Error(), "dial tcp") {
		t.Errorf("got %v", err)
	}
}
