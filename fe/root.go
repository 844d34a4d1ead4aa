package fe

import (
	"bytes"
	"context"
	"net"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// rootPasswordWait bounds AwaitRootPassword, since a cluster with a full disk must still start.
const rootPasswordWait = 10 * time.Second

// applyRootPassword obeys initial_root_password. Any frontend does so at any start, since the one that has founded
// the cluster may lack the key. It runs beside the start, because a restarted leader proposes nothing before it has
// heard from a backend.
func (n *Node) applyRootPassword() {
	defer close(n.rootPasswordApplied)
	if n.cfg.RootPassword == "" {
		return
	}
	for b := (retry.Backoff{Min: 100 * time.Millisecond, Max: time.Minute}); ; b.Wait(n.ctx) {
		err := n.setRootPassword()
		if err == nil || n.ctx.Err() != nil {
			return
		}
		n.log.Warn("cannot give root the initial_root_password yet", "err", err)
	}
}

func (n *Node) setRootPassword() error {
	if err := n.Raft.TryCatchUp(n.ctx); err != nil {
		return err
	}
	native, sha2 := priv.HashesOf(n.cfg.RootPassword)
	root := n.guard.User(priv.Root)
	if !priv.HasPassword(root) {
		_, err := n.changer.Change(n.ctx, &meta.SetPassword{WallMs: time.Now().UnixMilli(), Name: priv.Root, NativeHash: native, SHA2Hash: sha2})
		return err
	}
	if !bytes.Equal(root.NativeHash, native) {
		n.log.Warn("initial_root_password is ignored, since root has another password: change that with SET PASSWORD, or remove the key")
	}
	return nil
}

// AwaitRootPassword returns once root can log in with initial_root_password, if that is to be.
func (n *Node) AwaitRootPassword(ctx context.Context) {
	select {
	case <-n.rootPasswordApplied:
	case <-ctx.Done():
	case <-time.After(rootPasswordWait):
	}
}

// toolFlags is priv.Guard.ToolFlags.
func toolFlags(mysql net.Listener) (flags string) {
	if mysql == nil {
		return ""
	}
	host, port, _ := net.SplitHostPort(mysql.Addr().String()) // a pipe has neither
	if host != "127.0.0.1" && !net.ParseIP(host).IsUnspecified() {
		flags = " -H " + host
	}
	if port != "9030" {
		flags += " -P " + port
	}
	return flags
}
