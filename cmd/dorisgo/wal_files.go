package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/spf13/cobra"

	"dorisgo/client/admin"
	"dorisgo/cmd/dorisgo/output"
	"dorisgo/groupcommit/wal"
)

// walFile is a file as `wal list` prints it.
type walFile struct {
	DB    int64  `json:"database_id"`
	Table int64  `json:"table_id"`
	Label string `json:"label"`
	Loads int    `json:"loads"`
	Rows  int    `json:"rows"`
	Bytes int64  `json:"bytes"`
	// State is open, or why the file was quarantined.
	State   string `json:"state"`
	Problem string `json:"problem"`
	File    string `json:"file"`
	// Origin took the loads, and Witness keeps the second copy; nil if there is none.
	Origin  int64  `json:"origin_id"`
	Witness *int64 `json:"witness_id"`
}

// walCount is what a running cluster says of a backend.
type walCount struct {
	Backend string `json:"backend"`
	Files   *int   `json:"files"`
	Problem string `json:"problem"`
}

func walListCommand() *cobra.Command {
	var l login
	c := &cobra.Command{
		Use: "list [DIR…]", Short: "List the files of WAL directories, or count the WAL files on each backend of a running cluster",
		Long: `List the files of WAL directories with their loads and rows, also while a backend uses
them. Without a directory, ask a running cluster how many files each backend has.

The state is open, or the reason why a file was quarantined. A backend commits the rows of
open files by itself. The origin is the backend that took the loads, the witness the one
that keeps the second copy.`,
		Example: "  dorisgo wal list /data/be/wal\n  dorisgo wal list -H db1",
	}
	l.flags(c)
	return output.Result(c, func(cmd *cobra.Command, dirs []string) (any, error) {
		if len(dirs) > 0 {
			return found(listWALs(cmd.Context(), dirs))
		}
		return found(countWALs(cmd.Context(), &l))
	})
}

func countWALs(ctx context.Context, l *login) ([]walCount, error) {
	c, err := l.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	frontends, err := admin.Frontends(ctx, c)
	if err != nil {
		return nil, err
	}
	backends, err := admin.Backends(ctx, c)
	if err != nil {
		return nil, err
	}
	web := newNodeHTTP(c.Address)
	return askWALs(backends, func(path string) ([]byte, error) {
		err := errors.New("cannot learn from any frontend how many WAL files there are")
		for _, f := range frontends {
			text, silent := web.fetch(ctx, http.MethodGet, frontendNode(c.Address, f), path, pageTime)
			if silent == nil {
				return text, nil
			}
			err = errors.Join(err, silent)
		}
		return nil, err
	})
}

// askWALs asks for one backend at a time: a frontend gives no numbers at all if one of those
// that it is asked for is down.
func askWALs(backends []admin.Backend, get func(path string) ([]byte, error)) ([]walCount, error) {
	var out []walCount
	for _, b := range backends {
		text, err := get("/api/get_wal_size?host_ports=" + url.QueryEscape(b.Address))
		if err != nil {
			return nil, err
		}
		var answer struct{ Data any } // [host:port:files], or what is wrong
		if err := json.Unmarshal(text, &answer); err != nil {
			return nil, fmt.Errorf("a frontend answers %q: %w", text, err)
		}
		count := walCount{Backend: b.Address}
		if list, ok := answer.Data.([]any); ok && len(list) == 1 {
			one := fmt.Sprint(list[0])
			n, err := strconv.Atoi(one[strings.LastIndexByte(one, ':')+1:])
			if err != nil {
				return nil, fmt.Errorf("a frontend answers %q", one)
			}
			count.Files = &n
		} else {
			count.Problem = fmt.Sprint(answer.Data)
		}
		out = append(out, count)
	}
	return out, nil
}

func listWALs(ctx context.Context, dirs []string) ([]walFile, error) {
	var out []walFile
	for _, dir := range dirs {
		files, err := wal.List(ctx, vfs.Default, dir)
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			w := walFile{f.DBID, f.TableID, f.Label, f.Loads, f.Rows, f.Bytes, cmp.Or(string(f.Quarantined), "open"), "", f.Path, f.BackendID, nil}
			if f.Witness != 0 {
				w.Witness = &f.Witness
			}
			if f.Err != nil {
				w.Problem = f.Err.Error()
			}
			out = append(out, w)
		}
	}
	return out, nil
}
