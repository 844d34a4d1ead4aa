package peer

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/tcp"
	"dorisgo/rpc/fepb"
)

// Each TCP connection between nodes opens with a hello, whatever it is for:
//
//	dialer    magic, a length of 2 bytes (little endian), hello as JSON, proof
//	acceptor  a length of 2 bytes, welcome as JSON, proof
//	dialer    proof, and at once what the service speaks
//
// A proof is an HMAC of what was said so far, under the cluster token, which never
// travels. The first one gets an answer at all: who has no token hears nothing. It can
// be replayed, unlike the others, as a nonce of each side is in them.
//
// All of this is inside of TLS, and the proofs also cover a secret that only
// the two ends of this TLS connection have. So certificates that each process makes for
// itself suffice: somebody in the middle has two connections, and cannot pass the proofs
// of one on to the other.
//
// Until the last proof the acceptor takes helloBytes and openTime, and no service sees
// the connection.
const (
	magic        = "DGO\x02"
	helloVersion = 1
	helloBytes   = 4 << 10
	proofBytes   = sha256.Size

	dialTime = 2 * time.Second
	openTime = 5 * time.Second
)

const (
	badToken = "the cluster token differs there: set cluster_token alike on every node"
	// noAnswer is all that a dialer with another token can know.
	noAnswer  = "the node there hung up without an answer: set cluster_token alike on every node"
	rightPort = "a frontend takes calls on rpc_port, a backend on be_port"
	noTLS     = "the cluster encrypts all connections between nodes, and this node does not: start a newer build"
)

// noServiceError refuses a hello for the service of that name. A node of 0.8.0 sends only this text, so it must stay.
type noServiceError string

func (e noServiceError) Error() string {
	return fmt.Sprintf("there is no service %q on that port: %s", string(e), rightPort)
}

// hello is what the dialer says.
type hello struct {
	Version int    `json:"version"`
	Service string `json:"service"`
	// Target is the UUID of the node that is meant, empty for any of the cluster.
	Target string `json:"target,omitempty"`
	Identity
	// Zone is the dialer's, and offers compression.
	Zone  string `json:"zone,omitempty"`
	Nonce []byte `json:"nonce"`
}

// welcome is the answer.
type welcome struct {
	UUID  string `json:"uuid,omitempty"`
	Nonce []byte `json:"nonce"`
	// Refused says why the connection is refused, in the dialer's terms: "this node"
	// is the dialer.
	Refused string `json:"refused,omitempty"`
	// OtherCluster says that the dialer belongs to another cluster: to ask again is of no
	// use.
	OtherCluster bool `json:"stranger,omitempty"`
	// Outdated says that the dialer knows an older epoch of the metadata.
	Outdated bool `json:"outdated,omitempty"`
	// Compression is that of all that follows the proofs.
	Compression string `json:"compression,omitempty"`
}

// membership is the service of frontends that look for a cluster.
var membership = fepb.Membership_ServiceDesc.ServiceName

// answer is the welcome of a node to a hello, but for its nonce. Both ends belong
// to one cluster and one history of its metadata. A node that has no cluster yet, or
// knows an older epoch of its own, may register and look for its cluster.
func (h *hello) answer(there Identity, serves func(service string) bool) (w welcome) {
	looksAround := h.Service == membership || h.Service == FrontendPingService
	registers := h.Service == RegisterService || looksAround
	// A frontend without a snapshot has its metadata from raft. In a later epoch than the first, each voter has a snapshot.
	joins := h.Service == RaftService && (h.MetaEpoch == 0 && there.MetaEpoch == 1 || there.MetaEpoch == 0)
	switch {
	case h.Version != helloVersion:
		w.Refused = fmt.Sprintf("the node there speaks version %d of the protocol between nodes, this one %d: run the same build on both", helloVersion, h.Version)
	case h.Target != "" && h.Target != there.UUID:
		w.Refused = fmt.Sprintf("node %s is there, not %s", there.UUID, h.Target)
	case there.Cluster == "" && !looksAround:
		w.Refused = "the node there belongs to no cluster yet"
	case h.Cluster == "" && !registers:
		w.Refused = "this node belongs to no cluster yet"
	case h.Cluster != "" && there.Cluster != "" && h.Cluster != there.Cluster:
		w.Refused, w.OtherCluster = fmt.Sprintf("the node there belongs to cluster %s, this one to cluster %s", there.Cluster, h.Cluster), true
	case h.MetaEpoch > 0 && there.MetaEpoch == 0 && !joins && !looksAround: // after a restart, only a leader has the log applied
		w.Refused = "the node there is waiting for a leader: start the other frontends"
	case h.MetaEpoch > there.MetaEpoch && !joins && !looksAround:
		w.Refused = fmt.Sprintf("the node there has metadata of epoch %d, this one has seen epoch %d: restart that node if it is a backend, empty its meta_dir if it is a frontend", there.MetaEpoch, h.MetaEpoch)
	case h.MetaEpoch < there.MetaEpoch && !joins && !registers:
		w.Outdated = true
		w.Refused = fmt.Sprintf("this node knows the metadata's epoch %d, the one there epoch %d: start this one again, so that it registers", h.MetaEpoch, there.MetaEpoch)
	case !serves(h.Service):
		w.Refused = noServiceError(h.Service).Error()
	}
	return w
}

// proof is that of one side, "opening", "dialer" or "acceptor".
func proof(token, side string, secret, hello, welcome []byte) []byte {
	m := hmac.New(sha256.New, []byte(token))
	for _, part := range [][]byte{[]byte("dorisgo hello"), []byte(side), secret, hello, welcome} {
		_, _ = m.Write(binary.LittleEndian.AppendUint16(nil, uint16(len(part)))) // a hash takes all
		_, _ = m.Write(part)
	}
	return m.Sum(nil)
}

// secretOf is what only the two ends of a TLS connection know, and empty without TLS.
func secretOf(conn net.Conn) ([]byte, error) {
	c, ok := conn.(*tls.Conn)
	if !ok {
		return nil, nil
	}
	state := c.ConnectionState()
	return state.ExportKeyingMaterial("EXPORTER-dorisgo-hello", nil, sha256.Size)
}

func nonce() []byte {
	b := make([]byte, 16)
	_, _ = rand.Read(b) // never fails: package crypto/rand ends the process instead
	return b
}

// framed is v with its length before it.
func framed(head string, v any) (b, body []byte, err error) {
	if body, err = json.Marshal(v); err != nil {
		return nil, nil, err
	}
	if len(body) > helloBytes {
		return nil, nil, fmt.Errorf("%d bytes of who is there are more than %d", len(body), helloBytes)
	}
	return append(binary.LittleEndian.AppendUint16([]byte(head), uint16(len(body))), body...), body, nil
}

// readFramed reads what framed made into v, not a byte more.
func readFramed(conn io.Reader, head string, v any) (body []byte, err error) {
	first := make([]byte, len(head)+2)
	if _, err := io.ReadFull(conn, first); err != nil {
		return nil, err
	}
	size := int(binary.LittleEndian.Uint16(first[len(head):]))
	if string(first[:len(head)]) != head || size > helloBytes {
		return nil, fmt.Errorf("%q is not how a connection between nodes begins: %s", first, rightPort)
	}
	body = make([]byte, size)
	if _, err := io.ReadFull(conn, body); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(body, v); err != nil {
		return nil, fmt.Errorf("%.20q is not how a connection between nodes begins: %s", body, rightPort)
	}
	return body, nil
}

// Dial opens a connection to a service of a node by TCP. What it sends last leaves
// with the first bytes of the service, so that the hello costs one round trip.
// Errors: NoPrivilege if the node belongs elsewhere, otherwise NoBackend.
func (s *Self) Dial(ctx context.Context, n Node, name string) (net.Conn, error) {
	conn, _, err := s.dial(ctx, service{n, name}, s.connect)
	return conn, err
}

func (s *Self) connect(ctx context.Context, network, addr string) (net.Conn, error) {
	conn, err := s.Network(ctx, network, addr)
	if err != nil || s.keys.Certs == nil {
		return conn, err
	}
	c := tls.Client(&recordSink{Conn: conn}, s.keys.Certs.Peer())
	if err := c.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return c, nil
}

// dial is Dial, and gives the UUID of the node that is there.
func (s *Self) dial(ctx context.Context, to service, connect func(ctx context.Context, network, addr string) (net.Conn, error)) (conn net.Conn, there string, err error) {
	dialCtx, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()
	conn, err = connect(dialCtx, "tcp", to.Addr)
	if err != nil {
		return nil, "", doriserr.New(doriserr.NoBackend, "cannot dial %q: %v", to.Addr, err)
	}
	open := belowTLS(conn) // conn is nil when a failure returns, and the close may still be to come
	resendSoon(open)
	stop := context.AfterFunc(ctx, func() { open.Close() })
	w, err := s.clientHandshake(conn, to)
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		open.Close()
		return nil, "", err
	}
	return w.wrap(conn), w.UUID, nil
}

// clientHandshake is the dialer's part of the hello.
func (s *Self) clientHandshake(conn net.Conn, to service) (*welcome, error) {
	failed := func(err error) (*welcome, error) {
		return nil, doriserr.New(doriserr.NoBackend, "cannot open a connection to %q: %v", to.Addr, err)
	}
	if err := conn.SetDeadline(time.Now().Add(openTime)); err != nil {
		return failed(err)
	}
	secret, err := secretOf(conn)
	if err != nil {
		return failed(err)
	}
	token := s.keys.Tokens.All()[0]
	b, said, err := framed(magic, &hello{Version: helloVersion, Service: to.name, Target: to.UUID, Identity: s.Identity(), Zone: s.zone.Get(), Nonce: nonce()})
	if err != nil {
		return nil, doriserr.Wrap(doriserr.Internal, err, "cannot encode the handshake")
	}
	if _, err := conn.Write(append(b, proof(token, "opening", secret, said, nil)...)); err != nil {
		return failed(err)
	}
	var w welcome
	heard, err := readFramed(conn, "", &w)
	if HungUp(err) {
		err = errors.New(noAnswer)
	}
	if err != nil {
		return failed(err)
	}
	theirs := make([]byte, proofBytes)
	if _, err := io.ReadFull(conn, theirs); err != nil {
		return failed(err)
	}
	switch {
	case !hmac.Equal(theirs, proof(token, "acceptor", secret, said, heard)):
		return nil, doriserr.New(doriserr.NoPrivilege, "%q: %s", to.Addr, badToken)
	case w.OtherCluster:
		return nil, doriserr.New(doriserr.NoPrivilege, "%q: %s", to.Addr, w.Refused)
	case w.Refused == noServiceError(to.name).Error():
		return nil, doriserr.Wrap(doriserr.NoBackend, noServiceError(to.name), "cannot open a connection to %q", to.Addr)
	case w.Refused != "":
		if w.Outdated {
			s.outdated.Store(true)
		}
		return failed(errors.New(w.Refused))
	}
	if _, err := conn.Write(proof(token, "dialer", secret, said, heard)); err != nil {
		return failed(err)
	}
	if err := conn.SetDeadline(time.Time{}); err != nil {
		return failed(err)
	}
	s.note(conn, token)
	return &w, nil
}

// HungUp reports that the other end has closed the connection.
func HungUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// serverHandshake answers the hello of a connection that was accepted. Once the other end has
// proved that it belongs here, it returns the service that the connection is for, and
// the connection as the service sees it. On an error the caller closes what it has.
func (s *Self) serverHandshake(conn net.Conn, serves func(service string) bool) (_ net.Conn, service string, err error) {
	resendSoon(conn)
	if err := conn.SetDeadline(time.Now().Add(openTime)); err != nil {
		return nil, "", err
	}
	o, err := s.listen(conn)
	if err != nil {
		// Who hangs up was not turned away: a caller may have given up.
		if !HungUp(err) && !errors.Is(err, net.ErrClosed) {
			_, port, _ := net.SplitHostPort(conn.LocalAddr().String())
			s.keys.RejectedPeers.Refused(conn.RemoteAddr().String(), port, err.Error())
		}
		return nil, "", err
	}
	conn = o.conn
	self := s.Identity()
	s.noteEpoch(self, o.hello.Identity)
	w := o.hello.answer(self, serves)
	if o.secret == nil && s.onlyTLS.Load() {
		w = welcome{Refused: noTLS, OtherCluster: o.hello.Service == RegisterService} // so that a backend of 0.8.0 gives up
	}
	w.UUID, w.Nonce = self.UUID, nonce()
	w.Compression = o.hello.compressionFor(s.zone.Get())
	b, said, err := framed("", &w)
	if err != nil {
		return nil, "", err
	}
	if _, err := conn.Write(append(b, proof(o.token, "acceptor", o.secret, o.said, said)...)); err != nil {
		return nil, "", err
	}
	if w.Refused != "" {
		return nil, "", fmt.Errorf("refused: %s", w.Refused)
	}
	theirs := make([]byte, proofBytes)
	if _, err := io.ReadFull(conn, theirs); err != nil {
		return nil, "", err
	}
	if !hmac.Equal(theirs, proof(o.token, "dialer", o.secret, o.said, said)) {
		return nil, "", errors.New("replayed handshake")
	}
	s.note(conn, o.token)
	return w.wrap(conn), o.hello.Service, conn.SetDeadline(time.Time{})
}

// opening is how a connection begins that somebody with the token opened.
type opening struct {
	conn   net.Conn
	hello  hello
	said   []byte // the hello as it was sent
	secret []byte
	token  string
}

// listen reads an opening, through TLS if it comes so. The error says why its sender is
// none of the cluster's.
func (s *Self) listen(conn net.Conn) (o *opening, err error) {
	first := make([]byte, 1)
	if _, err := io.ReadFull(conn, first); err != nil {
		return nil, err
	}
	o = &opening{conn: conn}
	in := io.MultiReader(bytes.NewReader(first), conn)
	switch isTLS := first[0] == tcp.TLSHandshake; {
	case isTLS && s.keys.Certs == nil:
		return nil, errors.New("it wants TLS, which this node has no certificate for")
	case isTLS:
		c := tls.Server(&recordSink{Conn: &tcp.Begun{Conn: conn, Head: first}}, s.keys.Certs.Peer())
		if err := c.Handshake(); err != nil { //nolint:noctx // the deadline bounds it
			return nil, fmt.Errorf("TLS: %w", err)
		}
		o.conn, in = c, c
	}
	if o.said, err = readFramed(in, magic, &o.hello); err != nil {
		return nil, err
	}
	theirs := make([]byte, proofBytes)
	if _, err := io.ReadFull(in, theirs); err != nil {
		return nil, err
	}
	if o.secret, err = secretOf(o.conn); err != nil {
		return nil, err
	}
	for _, token := range s.keys.Tokens.All() {
		if hmac.Equal(theirs, proof(token, "opening", o.secret, o.said, nil)) {
			o.token = token
			return o, nil
		}
	}
	return nil, errors.New("its cluster token is none of this node's")
}
