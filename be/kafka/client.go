package kafka

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"dorisgo/doriserr"
	"dorisgo/internal/trust"
	"dorisgo/meta"
	"dorisgo/meta/routine"
	"dorisgo/rpc/bepb"
)

const (
	// answerWait bounds a dial, and each question to the brokers.
	answerWait = 10 * time.Second
	// askNextAfter is how long one broker has to describe a topic before another is asked too.
	askNextAfter = time.Second
)

// client is a connection to the brokers of a job.
type client struct {
	*kgo.Client
	source *routine.Source
}

// DialFunc opens a connection, as net.Dialer.DialContext does.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// connect returns a client for the brokers of a source. The client dials at its first request.
func connect(source *routine.Source, whiteList string, dial DialFunc, more ...kgo.Opt) (*client, error) {
	options := append([]kgo.Opt{
		kgo.SeedBrokers(source.Brokers...), kgo.Dialer(guardDial(source, whiteList, dial)), kgo.ClientID(source.ClientID),
		kgo.DisableClientMetrics(), kgo.RequestRetries(max(2, len(source.Brokers)-1)),
		// A partition that has got another leader is not read until the next request for metadata.
		kgo.MetadataMinAge(time.Second),
	}, more...)
	switch login := (scram.Auth{User: source.User, Pass: source.Password}); source.Mechanism {
	case "PLAIN":
		options = append(options, kgo.SASL(plain.Auth{User: source.User, Pass: source.Password}.AsMechanism()))
	case "SCRAM-SHA-256":
		options = append(options, kgo.SASL(login.AsSha256Mechanism()))
	case "SCRAM-SHA-512":
		options = append(options, kgo.SASL(login.AsSha512Mechanism()))
	}
	c, err := kgo.NewClient(options...)
	if err != nil {
		return nil, doriserr.New(doriserr.BadProperty, "cannot make a client of Kafka: %s", err)
	}
	return &client{c, source}, nil
}

// guardDial checks each address before it is dialed, since brokers advertise addresses that the job does not name.
func guardDial(source *routine.Source, whiteList string, dial DialFunc) DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if err := routine.CheckListed(whiteList, address); err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, answerWait)
		defer cancel()
		conn, err := dial(ctx, network, address)
		if err != nil || source.TLS == nil {
			return conn, err
		}
		return trust.Handshake(ctx, conn, address, source.TLS)
	}
}

func (c *client) unavailableError(err error) error {
	return doriserr.New(doriserr.SourceUnavailable, "cannot read topic %s: %s", c.source.Topic, err)
}

// The times that ListOffsets takes for the ends of a partition.
const (
	latest   = -1
	earliest = -2
)

// describe returns the partitions of the topic. It fails only if it learns nothing, since one partition without a
// leader must not stop the others.
func (c *client) describe(ctx context.Context, times []int64) (*bepb.KafkaTopic, error) {
	ctx, cancel := context.WithTimeout(ctx, answerWait)
	defer cancel()
	reply, err := firstAnswer(func() (*kmsg.MetadataResponse, error) {
		request := kmsg.NewPtrMetadataRequest()
		request.Topics = []kmsg.MetadataRequestTopic{{Topic: &c.source.Topic}}
		return request.RequestWith(ctx, c)
	})
	switch {
	case err != nil:
	case len(reply.Topics) != 1 || len(reply.Topics[0].Partitions) > routine.MostPartitions:
		err = errors.New("the brokers do not describe it, or it has too many partitions")
	case reply.Topics[0].ErrorCode != 0:
		err = kerr.ErrorForCode(reply.Topics[0].ErrorCode)
	case len(reply.Topics[0].Partitions) == 0:
		err = errors.New("it has no partitions")
	}
	if err != nil {
		return nil, c.unavailableError(err)
	}
	topic := &bepb.KafkaTopic{}
	if id := reply.Topics[0].TopicID; id != [16]byte{} {
		topic.Id = id[:]
	}
	for range reply.Topics[0].Partitions {
		topic.Partitions = append(topic.Partitions, &bepb.KafkaPartition{})
	}
	for _, at := range append([]int64{earliest, latest}, times...) {
		offsets, err := c.offsetsAt(ctx, len(topic.Partitions), at)
		if err != nil && topic.Problem == "" {
			topic.Problem = c.unavailableError(err).Error()
		}
		for i, p := range topic.Partitions {
			switch {
			case at == earliest:
				p.Start = offsets[i]
			case at == latest:
				p.End = offsets[i]
			case offsets[i] < 0: // no message is that late
				p.At = append(p.At, p.End)
			default:
				p.At = append(p.At, offsets[i])
			}
		}
	}
	return topic, nil
}

// checksEpochs reports whether the brokers are to be asked where a leader epoch has ended. Before
// version 3 that request was meant for other brokers, and needs their privilege.
func (c *client) checksEpochs(ctx context.Context) (bool, error) {
	if !c.source.CheckTruncation {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, answerWait)
	defer cancel()
	reply, err := firstAnswer(func() (*kmsg.ApiVersionsResponse, error) { return kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, c) })
	if err == nil {
		err = kerr.ErrorForCode(reply.ErrorCode)
	}
	if err != nil {
		return false, c.unavailableError(err)
	}
	return slices.ContainsFunc(reply.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool {
		return k.ApiKey == kmsg.OffsetForLeaderEpoch.Int16() && k.MaxVersion >= 3
	}), nil
}

// firstAnswer repeats a question until one call returns. The client asks the brokers in turn, and would
// spend all its time on one that hangs or has lost power. The caller's context ends the other calls.
func firstAnswer[Reply any](ask func() (Reply, error)) (Reply, error) {
	type answer struct {
		reply Reply
		err   error
	}
	for answers := make(chan answer, 1); ; {
		go func() {
			reply, err := ask()
			select {
			case answers <- answer{reply, err}:
			default:
			}
		}()
		select {
		case a := <-answers:
			return a.reply, a.err
		case <-time.After(askNextAfter):
		}
	}
}

// offsetsAt returns an offset or -1 for each partition, also with an error.
func (c *client) offsetsAt(ctx context.Context, partitions int, at int64) (offsets []int64, err error) {
	asked := kmsg.ListOffsetsRequestTopic{Topic: c.source.Topic}
	for i := range int32(partitions) {
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp = i, at
		asked.Partitions, offsets = append(asked.Partitions, p), append(offsets, -1)
	}
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = append(request.Topics, asked)
	if !c.source.Uncommitted {
		request.IsolationLevel = 1
	}
	reply, err := request.RequestWith(ctx, c)
	if reply == nil {
		return offsets, err
	}
	for _, t := range reply.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 {
				err = kerr.ErrorForCode(p.ErrorCode)
			} else if p.Partition >= 0 && int(p.Partition) < partitions {
				offsets[p.Partition] = p.Offset
			}
		}
	}
	return offsets, err
}

// commitToGroup copies cursors to the job's consumer group, for programs that watch its lag. Nothing
// reads them back.
func (c *client) commitToGroup(ctx context.Context, topicID [16]byte, cursors []meta.Cursor) error {
	ctx, cancel := context.WithTimeout(ctx, answerWait)
	defer cancel()
	topic := kmsg.OffsetCommitRequestTopic{Topic: c.source.Topic, TopicID: topicID}
	for _, at := range cursors {
		p := kmsg.NewOffsetCommitRequestTopicPartition()
		p.Partition, p.Offset, p.LeaderEpoch = at.Partition, at.Next, at.LeaderEpoch
		topic.Partitions = append(topic.Partitions, p)
	}
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Topics = c.source.GroupID, append(request.Topics, topic)
	reply, err := request.RequestWith(ctx, c)
	if err != nil {
		return err
	}
	for _, t := range reply.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 {
				return kerr.ErrorForCode(p.ErrorCode)
			}
		}
	}
	return nil
}
