package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/internal/tcp"
	"dorisgo/internal/trust"
	"dorisgo/meta"
)

// userTokenFile has the cluster token of this user's nodes, unless their configuration has one. It is empty if the user has no home.
func userTokenFile() string {
	dir, err := os.UserConfigDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "dorisgo", "token")
}

// mayHaveOldPeers reports whether a node without a configured token may belong to a cluster of 0.8.0 that had none. Such
// a cluster worked only over loopback.
func (c peerConf) mayHaveOldPeers() bool {
	return c.hasData && (c.AdvertiseHost.Get() == "" || tcp.IsLoopback(c.AdvertiseHost.Get()))
}

// prepareUserToken creates userTokenFile, unless the node may have peers that know only the empty token. It then leaves
// the file to finishUpgrade, and all nodes change at once.
func prepareUserToken(oldPeers bool, log *slog.Logger) error {
	path := userTokenFile()
	err := errors.New("$HOME is not set")
	if path != "" {
		err = os.MkdirAll(filepath.Dir(path), 0o700)
	}
	if err == nil && !oldPeers {
		err = trust.CreateToken(path)
	}
	if err == nil {
		_, err = trust.OpenTokens("", path, log)
	}
	if oldPeers && errors.Is(err, fs.ErrNotExist) {
		log.Info("the nodes have no cluster token until the cluster's upgrade is finished", "file", path)
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot keep a cluster token in the user's configuration directory: %w. Set cluster_token_file, alike on every node", err)
	}
	log.Info("cluster_token is not set, so the nodes of this user share a generated one", "file", path)
	return nil
}

// finishUpgrade waits until the cluster has no node that needs clear text or the empty token, and then refuses both.
func (p *peers) finishUpgrade(ctx context.Context, level func() uint32, log *slog.Logger) {
	for level() < meta.ClosedLevel {
		if !retry.Sleep(ctx, time.Second) {
			return
		}
	}
	self := p.pool.Self()
	self.RequireTLS()
	for !self.HasToken() && ctx.Err() == nil {
		if err := trust.CreateToken(userTokenFile()); err != nil {
			log.Error("every user of this machine can join the cluster, since it has no token: set cluster_token_file, alike on every node", "err", err)
		}
		retry.Sleep(ctx, time.Minute)
	}
}
