package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protojson"

	"dorisgo/client"
	"dorisgo/client/admin"
	"dorisgo/internal/orphan"
	"dorisgo/rpc/fepb"
)

func orphansCommand() *cobra.Command {
	c := &cobra.Command{Use: "orphans", Short: "Save or give up the rows of partitions that the metadata forgot in dorisgo fe recover"}
	var accept bool
	drop := askCluster(&cobra.Command{
		Use: "drop DB.TABLE|PARTITION_ID…", Short: "Erase forgotten partitions on all backends, once their rows are saved or not needed", Args: cobra.MinimumNArgs(1),
		Example: "  dorisgo orphans drop shop.orders --accept-loss -H db1",
	}, func(ctx context.Context, s *client.Conn, args []string) (any, error) {
		return dropOrphans(ctx, s, args, accept)
	})
	drop.Flags().BoolVar(&accept, "accept-loss", false, "give up their rows")
	c.AddCommand(askCluster(&cobra.Command{
		Use: "list", Short: "List the partitions that backends have and the metadata forgot", Args: cobra.NoArgs,
		Long: `List the partitions that backends have and the metadata forgot. One that is not in use had
been dropped or replaced, or belongs to a schema change that had not finished.`,
		Example: "  dorisgo orphans list -H db1",
	}, func(ctx context.Context, s *client.Conn, _ []string) (any, error) {
		o, err := findOrphans(ctx, s)
		if err != nil {
			return nil, err
		}
		return listedOrphans(o.all), partly(o.silent)
	}), orphansExportCommand(), drop)
	return c
}

// listedOrphan is a partition as `orphans list` prints it.
type listedOrphan struct {
	ID         int64  `json:"partition_id"`
	Table      string `json:"table"`
	Partition  string `json:"partition"`
	InUse      bool   `json:"in_use"`
	Rows       int64  `json:"rows"`
	Definition string `json:"columns"`
}

func listedOrphans(partitions []orphan.Partition) []listedOrphan {
	out := []listedOrphan{}
	for _, p := range partitions {
		out = append(out, listedOrphan{p.ID, p.Table, p.Name, !p.Unused, p.Rows, p.Definition})
	}
	return out
}

// partly makes what was left out the error of a command that did the rest.
func partly(leftOut []error) error {
	if len(leftOut) == 0 {
		return nil
	}
	return partialError{errors.Join(leftOut...)}
}

// orphans are those of a cluster, with the way to their backends.
type orphans struct {
	web      *nodeHTTP
	backends map[int64]bundleNode
	all      []orphan.Partition
	// silent has an error for each backend that did not say what it has.
	silent []error
}

func findOrphans(ctx context.Context, s *client.Conn) (*orphans, error) {
	backends, err := admin.Backends(ctx, s)
	if err != nil {
		return nil, err
	}
	o := &orphans{web: newNodeHTTP(s.Address), backends: map[int64]bundleNode{}}
	reports := map[int64][]*fepb.OrphanPartition{}
	for _, b := range backends {
		o.backends[b.ID] = backendNode(s.Address, b)
		var found fepb.Findings
		text, err := o.web.fetch(ctx, http.MethodGet, o.backends[b.ID], "/api/orphans", pageTime)
		if err == nil {
			err = protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(text, &found)
		}
		if err != nil {
			o.silent = append(o.silent, fmt.Errorf("backend %s does not say what it has: %w", b.Address, err))
			continue
		}
		reports[b.ID] = found.Orphans
	}
	if len(reports) == 0 && len(o.silent) > 0 {
		return nil, errors.Join(o.silent...)
	}
	o.all = orphan.Merge(reports)
	return o, nil
}

// choose finds partitions by their ids or tables. unused says whether a table stands for those too
// that were not in use.
func (o *orphans) choose(args []string, unused bool) ([]orphan.Partition, error) {
	means := func(arg string, p orphan.Partition) bool {
		return arg == strconv.FormatInt(p.ID, 10) || arg != "" && arg == p.Table && (unused || !p.Unused)
	}
	for _, arg := range args {
		if !slices.ContainsFunc(o.all, func(p orphan.Partition) bool { return means(arg, p) }) {
			none := fmt.Errorf("%q is neither the id of a forgotten partition nor a table with one in use: see dorisgo orphans list", arg)
			return nil, errors.Join(none, errors.Join(o.silent...))
		}
	}
	return slices.DeleteFunc(slices.Clone(o.all), func(p orphan.Partition) bool {
		return !slices.ContainsFunc(args, func(arg string) bool { return means(arg, p) })
	}), nil
}

func dropOrphans(ctx context.Context, s *client.Conn, args []string, accept bool) (any, error) {
	o, err := findOrphans(ctx, s)
	if err != nil {
		return nil, err
	}
	chosen, err := o.choose(args, true)
	if err != nil {
		return nil, err
	}
	if !accept {
		var rows int64
		for _, p := range chosen {
			rows += p.Rows
		}
		return nil, usageError{fmt.Errorf("%d rows in %d partitions would be erased: save them with dorisgo orphans export, then repeat with --accept-loss", rows, len(chosen))}
	}
	leftOut := o.silent
	for _, p := range chosen {
		for _, b := range p.Backends {
			if _, err := o.web.fetch(ctx, http.MethodDelete, o.backends[b], fmt.Sprintf("/api/orphans/%d", p.ID), pageTime); err != nil {
				leftOut = append(leftOut, fmt.Errorf("backend %d keeps partition %d: %w", b, p.ID, err))
			}
		}
	}
	return listedOrphans(chosen), partly(leftOut)
}

// replicasToExport are the tablets of partitions of one table, those with the newest columns first.
// behind has an error for each that lacks versions.
func replicasToExport(partitions []orphan.Partition) (replicas []orphan.Replica, behind []error, err error) {
	first := partitions[0]
	for _, p := range partitions {
		if p.TableID != first.TableID || p.TableID == 0 && p.Definition != first.Definition {
			return nil, nil, usageError{fmt.Errorf("partitions %d and %d are of different tables: export them one by one, by their ids", first.ID, p.ID)}
		}
		for _, r := range p.Tablets {
			if r.Through < p.Version {
				behind = append(behind, fmt.Errorf("tablet %d of partition %d lacks its last loads: no replica is complete beyond version %d of %d", r.Tablet, p.ID, r.Through, p.Version))
			}
			if r.Through > 1 { // the version of creation
				replicas = append(replicas, r)
			}
		}
	}
	slices.SortStableFunc(replicas, func(a, b orphan.Replica) int { return cmp.Compare(b.SchemaVersion, a.SchemaVersion) })
	return replicas, behind, nil
}
