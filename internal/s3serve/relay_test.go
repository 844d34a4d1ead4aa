package s3serve

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/rpc/peer"
)

func member(uuid string) *peer.Self {
	self := peer.NewSelf("token")
	self.Become(func() peer.Identity { return peer.Identity{UUID: uuid, Cluster: "c", MetaEpoch: 1} })
	return self
}

func TestRelay(t *testing.T) {
	hang := func(ctx context.Context, _ Path) (Object, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	for _, tt := range []struct {
		name, uuid, key, part string
		own                   storeFunc
		want                  []byte
		code                  string
	}{
		{"all", "be", large, "", openSample, content, ""},
		{"a range over two pieces", "be", large, "bytes=3-300002", openSample, content[3:300003], ""},
		{"the end", "be", large, "bytes=-8", openSample, content[len(content)-8:], ""},
		{"an expired object", "be", "7/be1/gone", "", openSample, nil, "NoSuchKey"},
		{"a node that hangs", "be", large, "", hang, nil, "ServiceUnavailable"},
		{"a node of an older release", "be", large, "", nil, nil, "ServiceUnavailable"},
		{"another node at the address", "former", large, "", openSample, nil, "ServiceUnavailable"},
	} {
		synctest.Test(t, func(t *testing.T) {
			pipes, owner := &peer.Pipes{}, peer.NewServer(member("be"))
			if tt.own != nil {
				Offer(owner, tt.own)
			}
			go owner.Serve(pipes.Listen("be1:9060"))
			defer owner.Stop()
			pool := peer.NewPool(member("fe"), pipes)
			defer pool.Close()
			r, begun := newRig(), time.Now()
			r.store = func(ctx context.Context, p Path) (Object, error) {
				return OpenRemote(ctx, pool, peer.Node{UUID: tt.uuid, Addr: "be1:9060"}, p)
			}
			w, code := r.answer(r.request("GET", tt.key, "Range", tt.part))
			if code != tt.code || code == "" && !bytes.Equal(w.Body.Bytes(), tt.want) || code != "" && !strings.Contains(w.Body.String(), "the table again") {
				t.Errorf("%s: %d %.300q", tt.name, w.Code, w.Body)
			}
			if took := time.Since(begun); took > relayWait {
				t.Errorf("%s took %v", tt.name, took)
			}
		})
	}
}
