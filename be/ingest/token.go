package ingest

import (
	"cmp"
	"io"
	"strconv"

	"dorisgo/be/write"
	"dorisgo/meta/txn"
)

// withToken returns the load's token, and the reader through which its body must pass.
func (h *spec) withToken(body io.Reader) (write.Token, io.Reader) {
	if h.token == "" {
		return write.Token{}, body
	}
	r := &checksumReader{r: body, sum: h.headerSum}
	return write.Token{Key: txn.TokenKey(h.token, cmp.Or(h.tokenNumber, 1)), Sum: func() uint32 { return r.sum }}, r
}

// addToSum adds a header to what makes a repeat the same load.
func (h *spec) addToSum(name, v string) {
	h.headerSum = txn.TokenSum(h.headerSum, []byte(name+":"+v+"\n"))
}

type checksumReader struct {
	r   io.Reader
	sum uint32
}

func (s *checksumReader) Read(p []byte) (int, error) {
	n, err := s.r.Read(p)
	s.sum = txn.TokenSum(s.sum, p[:n])
	return n, err
}

const tokenHeader = "group_commit_token"

var errEmptyToken = invalid("header %s is empty: give the load a token, or leave the header out", tokenHeader)

func setToken(h *spec, name, v string, _ Limits) error {
	if len(v) > txn.MaxTokenText {
		return invalid("Invalid %s: it has %d bytes, at most %d are allowed", name, len(v), txn.MaxTokenText)
	}
	if h.twoPhase {
		return invalid("header %s cannot be combined with two_phase_commit: give the load a label instead", name)
	}
	h.token = v
	return nil
}

func setTokenNumber(h *spec, name, v string, _ Limits) (err error) {
	if h.tokenNumber, err = strconv.ParseInt(v, 10, 64); err != nil || h.tokenNumber < 1 {
		return invalid("Invalid %s: %s, must be a positive integer", name, v)
	}
	if h.token == "" {
		return invalid("header %s needs header %s", name, tokenHeader)
	}
	return nil
}
