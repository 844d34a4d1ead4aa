package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"dorisgo/bench"
	"dorisgo/internal/retry"
)

const kafkaVersion = "4.4.0"

// kafkaConfig is one node that is broker and controller, and syncs its log for each request.
const kafkaConfig = `process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://%[1]s,CONTROLLER://%[2]s
advertised.listeners=PLAINTEXT://%[1]s,CONTROLLER://%[2]s
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=%[2]s
log.dirs=data
log.flush.interval.messages=1
`

func startKafka(ctx context.Context, s *bench.Server, installed string) error {
	k, config := kafka{loopback + s.FreePort(ctx)}, filepath.Join(s.Dir, "server.properties")
	if err := os.WriteFile(config, fmt.Appendf(nil, kafkaConfig, k.addr, loopback+s.FreePort(ctx)), 0o600); err != nil {
		return err
	}
	jars := filepath.Join(installed, "*")
	err := s.Prepare(ctx, "java", "java", "-cp", jars, "kafka.tools.StorageTool", "format", "--standalone", "--cluster-id", "dorisgoBenchAAAAAAAAAA", "--config", config)
	if err != nil {
		return err
	}
	s.Speak(k.addr, k, bench.CSV)
	ready := func(ctx context.Context) error { return k.touch(ctx, "ready") }
	// The options are those of its own start script.
	return s.Serve(ctx, syscall.SIGKILL, ready, "java", "-Xms1G", "-Xmx1G", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
		"-cp", jars, "kafka.Kafka", config)
}

// kafka has a topic of one partition for a table, and a record for each row. Requests are of the
// oldest versions that it still takes, whose answers have fixed layouts.
type kafka struct{ addr string }

const (
	apiProduce     = 0
	apiListOffsets = 2
	apiMetadata    = 3
)

var wire = binary.BigEndian

// begin starts a request in an empty b. finish completes it.
func begin(b []byte, api, version uint16) []byte {
	b = wire.AppendUint16(wire.AppendUint16(wire.AppendUint32(b, 0), api), version)
	return append(b, 0, 0, 0, 0, 0, 0) // correlation id, client id
}

func finish(b []byte) []byte {
	wire.PutUint32(b, uint32(len(b)-4))
	return b
}

// appendTopic appends a list of one topic.
func appendTopic(b []byte, name string) []byte {
	return append(wire.AppendUint16(wire.AppendUint32(b, 1), uint16(len(name))), name...)
}

// appendPartition appends that, and a list of partition 0.
func appendPartition(b []byte, topic string) []byte {
	return append(appendTopic(b, topic), 0, 0, 0, 1, 0, 0, 0, 0)
}

func (k kafka) ask(ctx context.Context, request []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	c, err := new(net.Dialer).DialContext(ctx, "tcp", k.addr)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	if _, err := c.Write(finish(request)); err != nil {
		return nil, err
	}
	var head [4]byte
	if _, err := io.ReadFull(c, head[:]); err != nil {
		return nil, err
	}
	answer := make([]byte, min(wire.Uint32(head[:]), 1<<16)) // these are a few dozen bytes
	_, err = io.ReadFull(c, answer)
	return answer, err
}

// errorAt reads the error code that lies so many bytes before the end of an answer.
func errorAt(answer []byte, back int) error {
	if len(answer) < back {
		return fmt.Errorf("an answer of %d bytes is too short", len(answer))
	}
	if code := wire.Uint16(answer[len(answer)-back:]); code != 0 {
		return &bench.ServerError{Code: int(code), Text: "refused by Kafka"}
	}
	return nil
}

// touch asks about a topic, which creates it.
func (k kafka) touch(ctx context.Context, name string) error {
	_, err := k.ask(ctx, appendTopic(begin(nil, apiMetadata, 1), name))
	return err
}

func (kafka) Version(context.Context) (string, error) { return kafkaVersion, nil }

func (k kafka) Create(ctx context.Context, name string, _ *bench.Table) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := k.touch(ctx, name); err != nil {
		return err
	}
	for { // until the partition has a leader
		if _, err := k.Count(ctx, name); err == nil || !retry.Sleep(ctx, 50*time.Millisecond) {
			return err
		}
	}
}

// Count is the offset up to which a consumer can read.
func (k kafka) Count(ctx context.Context, name string) (int64, error) {
	const consumer, latest = 1<<32 - 1, 1<<64 - 1
	answer, err := k.ask(ctx, wire.AppendUint64(appendPartition(wire.AppendUint32(begin(nil, apiListOffsets, 1), consumer), name), latest))
	if err != nil {
		return 0, err
	}
	if err := errorAt(answer, 2+8+8); err != nil { // before timestamp and offset
		return 0, err
	}
	return int64(wire.Uint64(answer[len(answer)-8:])), nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Request produces one batch of records, with acks=all.
func (kafka) Request(b []byte, name string, rows int, row func([]byte) []byte) []byte {
	const noTransaction, allAcks, timeoutMs = 0xffff, 0xffff, 60_000
	b = wire.AppendUint32(wire.AppendUint16(wire.AppendUint16(begin(b, apiProduce, 3), noTransaction), allAcks), timeoutMs)
	b = wire.AppendUint32(appendPartition(b, name), 0)
	batch := len(b)
	b = append(b, make([]byte, 8+4+4)...) // first offset, length, leader's epoch
	b = append(b, 2, 0, 0, 0, 0)          // format, checksum
	checked, now := len(b), uint64(time.Now().UnixMilli())
	b = wire.AppendUint64(wire.AppendUint64(wire.AppendUint32(append(b, 0, 0), uint32(rows-1)), now), now)
	b = append(b, "\xff\xff\xff\xff\xff\xff\xff\xff"+"\xff\xff"+"\xff\xff\xff\xff"...) // no producer id, epoch or sequence
	b = wire.AppendUint32(b, uint32(rows))
	var value, head []byte
	for i := range rows {
		value = row(value[:0])
		// Attributes, time, offset, no key, the value's length.
		head = binary.AppendVarint(binary.AppendVarint(binary.AppendVarint(append(head[:0], 0, 0), int64(i)), -1), int64(len(value)))
		b = append(binary.AppendVarint(b, int64(len(head)+len(value)+1)), head...)
		b = append(append(b, value...), 0) // no headers
	}
	wire.PutUint32(b[batch-4:], uint32(len(b)-batch))
	wire.PutUint32(b[batch+8:], uint32(len(b)-batch-12))
	wire.PutUint32(b[checked-4:], crc32.Checksum(b[checked:], castagnoli))
	return finish(b)
}

func (kafka) Reply(b []byte) (size int, rows int64, err error) {
	if len(b) < 4 || len(b) < 4+int(wire.Uint32(b)) {
		return 0, 0, nil
	}
	size = 4 + int(wire.Uint32(b))
	return size, 0, errorAt(b[:size], 2+8+8+4) // before offset, time and throttle
}
