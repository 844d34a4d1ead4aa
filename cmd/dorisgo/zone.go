package main

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/conf"
	"dorisgo/internal/fsutil"
	"dorisgo/internal/kube"
)

// zoneFinder returns the zone of a Kubernetes node that runs a pod of the service.
type zoneFinder func(ctx context.Context, service, node string) (string, error)

func kubernetesZone(ctx context.Context, service, node string) (string, error) {
	pod, err := kube.Here()
	if err != nil {
		return "", err
	}
	return pod.Zone(ctx, service, node)
}

// fillZone sets an empty key zone by zone_service. Failures are only warnings, since a node has to
// start without the API server of Kubernetes. Call it once the ports are open: a pod that is deleted
// gets its SIGTERM only then.
func fillZone(ctx context.Context, keys *conf.Keys, c *conf.Member, find zoneFinder, log *slog.Logger) {
	service, cache := c.ZoneService.Get(), c.ZoneCache.Get()
	if service == "" || c.Zone.Get() != "" {
		return
	}
	text, err := os.ReadFile(cache)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot read zone_cache_file", "err", err)
	}
	last := strings.TrimSpace(string(text))
	zone, err := find(ctx, service, c.Machine.Get())
	switch {
	case ctx.Err() != nil:
		zone = last // the node stops
	case err != nil && last == "":
		log.Warn("cannot find out this node's zone, so the node starts without one: remove the cause and restart the node", "err", err)
	case err != nil:
		log.Warn("cannot find out this node's zone, so the node keeps its last one", "zone", last, "err", err)
		zone = last
	case zone != last && last != "":
		log.Warn("this node's zone has changed", "from", last, "to", zone)
	}
	if zone != last && cache != "" {
		err = fsutil.WriteFile(vfs.Default, cache, []byte(zone+"\n"))
		if err != nil {
			log.Warn("cannot write zone_cache_file", "err", err)
		}
	}
	_, err = keys.Load(conf.Source{Sets: []string{"zone=" + zone}})
	if err != nil {
		log.Warn("the node starts without a zone", "err", err)
	}
}
