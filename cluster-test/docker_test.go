package clustertest

import (
	"archive/tar"
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/build"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
)

// runLabel is on everything that a test makes, with the name of the run.
const runLabel = "dorisgo.chaos"

// dockerTime bounds one request to the Docker engine.
const dockerTime = 2 * time.Minute

// docker makes containers, networks, volumes and images, and removes each at
// the end of the test, by its id.
type docker struct {
	tb  testing.TB
	cli *client.Client
	run string
	// ctx ends with the test, or when somebody interrupts it.
	ctx context.Context
	// timeline is what note wrote.
	timeline bytes.Buffer
	wasLate  bool
}

// note writes a line of the timeline, with the clock of the nodes' logs. It is not safe for
// concurrent use.
func (d *docker) note(format string, args ...any) {
	d.tb.Helper()
	line := time.Now().UTC().Format(clock) + " " + fmt.Sprintf(format, args...)
	d.tb.Log(line)
	fmt.Fprintln(&d.timeline, line)
}

// newDocker connects to the engine of a test that takes at most so long.
func newDocker(tb testing.TB, most time.Duration) *docker {
	tb.Helper()
	cli, err := client.New(client.FromEnv)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { cli.Close() })
	ctx, restore := signal.NotifyContext(tb.Context(), os.Interrupt, syscall.SIGTERM)
	tb.Cleanup(restore)
	ctx, cancel := context.WithTimeout(ctx, most)
	tb.Cleanup(cancel)
	if _, err := cli.Ping(ctx, client.PingOptions{}); err != nil {
		tb.Fatalf("the test needs a Docker engine: %s", err)
	}
	d := &docker{tb: tb, cli: cli, run: fmt.Sprintf("dorisgo-chaos-%08x", rand.Uint32()), ctx: ctx}
	tb.Cleanup(func() {
		if tb.Failed() || d.wasLate {
			d.keep("timeline", d.timeline.Bytes())
		}
	})
	return d
}

// atEnd runs a removal when the test ends, also when it was cancelled.
func (d *docker) atEnd(what string, f func(context.Context) error) {
	d.tb.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), dockerTime)
		defer cancel()
		if err := f(ctx); err != nil {
			d.tb.Errorf("cannot remove %s: %s", what, err)
		}
	})
}

func (d *docker) labels() map[string]string { return map[string]string{runLabel: d.run} }

// image builds an image of files, a Dockerfile and what it copies by their names in
// the image's context, and returns its id. An empty stage is the last one.
// The run's label makes the id its own.
func (d *docker) image(name, stage string, files map[string]string) string {
	d.tb.Helper()
	r, w := io.Pipe()
	go func() {
		w.CloseWithError(writeContext(w, files))
	}()
	defer r.Close()
	ctx, cancel := context.WithTimeout(d.ctx, dockerTime)
	defer cancel()
	res, err := d.cli.ImageBuild(ctx, r, client.ImageBuildOptions{
		Tags: []string{d.run + ":" + name}, Labels: d.labels(), Remove: true, ForceRemove: true, Version: build.BuilderV1, Target: stage,
	})
	if err != nil {
		d.tb.Fatalf("build the image: %s", err)
	}
	defer res.Body.Close()
	lines := bufio.NewScanner(res.Body)
	id := ""
	for lines.Scan() {
		var m struct {
			Error string              `json:"error"`
			Aux   struct{ ID string } `json:"aux"`
		}
		if err := json.Unmarshal(lines.Bytes(), &m); err != nil || m.Error != "" {
			d.tb.Fatalf("build the image: %s (%v)", lines.Bytes(), err)
		}
		if m.Aux.ID != "" {
			id = m.Aux.ID
		}
	}
	if err := lines.Err(); err != nil || id == "" {
		d.tb.Fatalf("build the image: no id (%v)", err)
	}
	d.atEnd("image "+id, func(ctx context.Context) error {
		_, err := d.cli.ImageRemove(ctx, id, client.ImageRemoveOptions{PruneChildren: true})
		return err
	})
	return id
}

// writeContext writes the files as a tar archive.
func writeContext(w io.Writer, files map[string]string) error {
	t := tar.NewWriter(w)
	for name, path := range files {
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		info, err := f.Stat()
		if err != nil {
			return err
		}
		if err := t.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: info.Size(), Format: tar.FormatPAX}); err != nil {
			return err
		}
		if _, err := io.CopyN(t, f, info.Size()); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return t.Close()
}

// network makes a network with a subnet of its own: only then containers may
// choose addresses that stay over restarts.
func (d *docker) network() (id string, subnet netip.Prefix) {
	d.tb.Helper()
	var last error
	for range 20 {
		subnet = netip.PrefixFrom(netip.AddrFrom4([4]byte{10, byte(192 + rand.IntN(64)), byte(rand.IntN(256)), 0}), 24)
		if used(subnet) {
			continue
		}
		res, err := d.cli.NetworkCreate(d.ctx, d.run, client.NetworkCreateOptions{
			Driver: "bridge", Labels: d.labels(), IPAM: &network.IPAM{Config: []network.IPAMConfig{{Subnet: subnet}}},
		})
		if err != nil {
			last = err
			continue
		}
		d.atEnd("network "+res.ID, func(ctx context.Context) error {
			_, err := d.cli.NetworkRemove(ctx, res.ID, client.NetworkRemoveOptions{})
			return err
		})
		return res.ID, subnet
	}
	d.tb.Fatalf("no free subnet: %v", last)
	return "", subnet
}

// used says whether this machine has an address in the subnet.
func used(subnet netip.Prefix) bool {
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return false
	}
	for _, a := range addrs {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Overlaps(subnet) {
			return true
		}
	}
	return false
}

// volume makes a named volume. One with a size is in memory, so that it can be filled.
func (d *docker) volume(name string, size int64) string {
	d.tb.Helper()
	options := map[string]string{}
	if size > 0 {
		options = map[string]string{"type": "tmpfs", "device": "tmpfs", "o": fmt.Sprintf("size=%d", size)}
	}
	res, err := d.cli.VolumeCreate(d.ctx, client.VolumeCreateOptions{Name: d.run + "-" + name, Driver: "local", DriverOpts: options, Labels: d.labels()})
	if err != nil {
		d.tb.Fatal(err)
	}
	d.atEnd("volume "+res.Volume.Name, func(ctx context.Context) error {
		_, err := d.cli.VolumeRemove(ctx, res.Volume.Name, client.VolumeRemoveOptions{})
		return err
	})
	return res.Volume.Name
}

// container makes a container that runs the command with the volume at /data.
func (d *docker) container(name, image, volume string, command []string, host container.HostConfig, net *network.NetworkingConfig) string {
	d.tb.Helper()
	if volume != "" {
		host.Mounts = []mount.Mount{{Type: mount.TypeVolume, Source: volume, Target: "/data"}}
	}
	res, err := d.cli.ContainerCreate(d.ctx, client.ContainerCreateOptions{
		// The sidecars make the volumes, as root.
		Name: d.run + "-" + name, Config: &container.Config{Image: image, User: "0", Cmd: command, Labels: d.labels()}, HostConfig: &host, NetworkingConfig: net,
	})
	if err != nil {
		d.tb.Fatal(err)
	}
	d.atEnd("container "+res.ID, func(ctx context.Context) error {
		_, err := d.cli.ContainerRemove(ctx, res.ID, client.ContainerRemoveOptions{Force: true})
		return err
	})
	return res.ID
}

func (d *docker) start(name, id string) {
	d.tb.Helper()
	if _, err := d.cli.ContainerStart(d.ctx, id, client.ContainerStartOptions{}); err != nil {
		d.tb.Fatalf("start %s: %s", name, err)
	}
}

// undo takes a fault back.
type undo func(context.Context) error

// sidecar runs a command of the sidecar in a container and returns once it has taken
// effect, with what undoes it.
func (d *docker) sidecar(ctx context.Context, id string, args ...string) (undo, error) {
	command := append([]string{"/sidecar"}, args...)
	failed := func(err error) error { return fmt.Errorf("%s: %w", strings.Join(command, " "), err) }
	made, err := d.cli.ExecCreate(ctx, id, client.ExecCreateOptions{AttachStdin: true, AttachStdout: true, AttachStderr: true, Cmd: command})
	if err != nil {
		return nil, failed(err)
	}
	at, err := d.cli.ExecAttach(ctx, made.ID, client.ExecAttachOptions{})
	if err != nil {
		return nil, failed(err)
	}
	var messages bytes.Buffer
	r, w := io.Pipe()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, err := stdcopy.StdCopy(w, &messages, at.Reader)
		w.CloseWithError(err)
	}()
	end := func(ctx context.Context) error {
		defer at.Close()
		if err := at.CloseWrite(); err != nil {
			return failed(err)
		}
		select {
		case <-ended:
		case <-ctx.Done():
			return failed(ctx.Err())
		}
		res, err := d.cli.ExecInspect(ctx, made.ID, client.ExecInspectOptions{})
		if err == nil && (res.Running || res.ExitCode != 0) {
			err = fmt.Errorf("exit code %d, running %v: %s", res.ExitCode, res.Running, messages.Bytes())
		}
		if err != nil {
			return failed(err)
		}
		return nil
	}
	if line, err := bufio.NewReader(r).ReadString('\n'); err != nil || line != "ready\n" {
		return nil, errors.Join(failed(fmt.Errorf("it printed %q: %w", line, err)), end(ctx))
	}
	return end, nil
}

// logDir is where the logs of a failed run go: CHAOS_LOGS, or a directory
// under the system's temporary one.
func (d *docker) logDir() string {
	if dir := os.Getenv("CHAOS_LOGS"); dir != "" {
		return dir
	}
	return filepath.Join(os.TempDir(), d.run)
}

// keepLogs writes a container's log to a file if the test failed or was late. A node that
// still runs ends with the stacks of all goroutines.
func (d *docker) keepLogs(name, id string) {
	if !d.tb.Failed() && !d.wasLate {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), dockerTime)
	defer cancel()
	wait := d.cli.ContainerWait(ctx, id, client.ContainerWaitOptions{Condition: container.WaitConditionNotRunning})
	if _, err := d.cli.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "SIGQUIT"}); err == nil {
		select {
		case <-wait.Result:
		case <-wait.Error:
		case <-time.After(10 * time.Second): // it is paused, or hangs
		}
	}
	b, err := d.logs(ctx, id)
	if err != nil {
		d.tb.Logf("log of %s: %s", name, err)
		return
	}
	d.keep(name, b)
}

// keep writes a log to a file.
func (d *docker) keep(name string, log []byte) {
	path := filepath.Join(d.logDir(), name+".log")
	if err := errors.Join(os.MkdirAll(d.logDir(), 0o755), os.WriteFile(path, log, 0o644)); err != nil {
		d.tb.Logf("log of %s: %s", name, err)
		return
	}
	d.tb.Logf("log of %s: %s", name, path)
}

// logs is what a container wrote in all its incarnations.
func (d *docker) logs(ctx context.Context, id string) ([]byte, error) {
	res, err := d.cli.ContainerLogs(ctx, id, client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Timestamps: true})
	if err != nil {
		return nil, err
	}
	defer res.Close()
	var b bytes.Buffer
	_, err = stdcopy.StdCopy(&b, &b, res)
	return b.Bytes(), err
}

// lastLines are a text's last lines, for messages.
func lastLines(b []byte, n int) string {
	lines := strings.Split(strings.TrimSpace(string(b)), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

// endpoint is a container's place in the network.
func endpoint(name string, ip netip.Addr) *network.EndpointSettings {
	return &network.EndpointSettings{IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: ip}, Aliases: []string{name}}
}
