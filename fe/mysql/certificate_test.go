package mysql

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"testing"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/internal/trust"
)

// TestMadeCertificate logs in as MariaDB's clients do from 11.4 on, which check the certificate by the password.
func TestMadeCertificate(t *testing.T) {
	config, err := trust.NewAuthority(trust.Token("secret"), "db1").Server(trust.Files{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, plainLoopback := range []bool{false, true} {
		s := New(newFake(), Options{TLS: config, PlainLoopback: plainLoopback})
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = s.Serve(l) }()
		defer func() { _ = s.Stop(t.Context()) }()
		conn, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		read := func() []byte {
			head, _ := io.ReadAll(io.LimitReader(conn, 4))
			body, _ := io.ReadAll(io.LimitReader(conn, int64(head[0])))
			return body
		}
		write := func(sequence byte, body []byte) {
			_, _ = conn.Write(append([]byte{byte(len(body)), 0, 0, sequence}, body...))
		}

		_, greeting, _ := bytes.Cut(read(), []byte{0})
		salt := slices.Concat(greeting[4:12], greeting[31:43])
		if offered := uint32(binary.LittleEndian.Uint16(greeting[13:]))&proto.CLIENT_SSL != 0; offered == plainLoopback {
			t.Errorf("with PlainLoopback = %t, TLS is offered: %t", plainLoopback, offered)
		}
		start := binary.LittleEndian.AppendUint32(nil, proto.CLIENT_SSL|proto.CLIENT_PROTOCOL_41|proto.CLIENT_SECURE_CONNECTION)
		start = append(append(start, 0, 0, 0, 1, charset), make([]byte, 23)...)
		write(1, start)
		secure := tls.Client(conn, trust.Unverified())
		conn = secure
		write(2, slices.Concat(start, []byte("ann\x00\x14"), proto.CalcNativePassword(salt, []byte("secret"))))
		accepted := read()
		fingerprint := sha256.Sum256(secure.ConnectionState().PeerCertificates[0].Raw)
		want := fmt.Appendf(nil, "\x01%X", sha256.Sum256(slices.Concat(proto.NativePasswordHash([]byte("secret")), salt, fingerprint[:])))
		if accepted[0] != 0 || !bytes.HasSuffix(accepted, want) {
			t.Errorf("the login is answered by %q, want %q at its end", accepted, want)
		}
	}
}
