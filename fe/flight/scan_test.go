package flight

import (
	"cmp"
	"testing"

	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

func TestLocation(t *testing.T) {
	plain, encrypted := &fepb.FlightPort{Port: 8050}, &fepb.FlightPort{Port: 8050, Tls: true}
	balanced := &fepb.FlightPort{Port: 8050, PublicHost: "lb", ProxyPort: 443}
	tags := []meta.Tag{{Key: meta.TagPublicEndpoint, Value: "1.2.3.4:8040"}}
	for _, c := range []struct {
		from client
		host string
		tags []meta.Tag
		port *fepb.FlightPort
		want string
	}{
		{port: plain, want: "grpc+tcp://be1:8050"},
		{port: plain, host: "fd00::1", want: "grpc+tcp://[fd00::1]:8050"},
		{port: nil},
		{port: encrypted, from: client{encrypted: true}, want: "grpc+tls://be1:8050"},
		{port: encrypted},
		{port: plain, from: client{encrypted: true}},
		{port: balanced, want: "grpc+tcp://lb:443"},
		{port: balanced, tags: tags, from: client{policy: "public"}, want: "grpc+tcp://lb:443"},
		{port: balanced, from: client{policy: "Direct"}, want: "grpc+tcp://be1:8050"},
		{port: balanced, from: client{policy: "proxy"}},
		{port: &fepb.FlightPort{Port: 8050, ProxyPort: 18050}, want: "grpc+tcp://be1:18050"},
		{port: plain, from: client{policy: "same-host", host: "db"}, want: "grpc+tcp://db:8050"},
		{port: plain, from: client{policy: "private"}},
		{port: plain, tags: tags},
		{port: plain, host: "127.0.0.1", from: client{host: "localhost"}, want: "grpc+tcp://127.0.0.1:8050"},
		{port: plain, host: "127.0.0.1", from: client{host: "db"}},
		{port: plain, host: "0.0.0.0"},
	} {
		if got := c.from.location(result.Part{Backend: &meta.Backend{Host: cmp.Or(c.host, "be1"), Tags: c.tags}, Port: c.port}); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
