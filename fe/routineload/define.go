package routineload

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/routine"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
	"dorisgo/value"
)

// checkWait bounds a backend's look at a job, which asks the brokers for ten seconds.
const checkWait = 20 * time.Second

// Define applies a CREATE to a job that has only its table and name, or an ALTER to a copy of a paused one.
// user has sent it. Offsets become numbers here, so that nothing depends on when the first task starts.
func (js *Jobs) Define(ctx context.Context, job *meta.RoutineLoad, st *ddl.PutRoutineLoad, user string, warn func(string)) error {
	if creates := st.Table != ""; creates {
		job.Properties = routine.Merged(job.Properties, map[string]string{routine.StrictMode: ""})
	}
	job.Clauses, job.Properties = routine.Merged(job.Clauses, st.Clauses), routine.Merged(job.Properties, st.Properties)
	if name := job.Properties["timezone"]; strings.EqualFold(strings.TrimSpace(name), "SYSTEM") {
		if zone, err := value.ParseZone(name); err == nil { // each backend would take its own
			job.Properties["timezone"] = zone.String()
		}
	}
	if st.Comment != nil {
		job.Comment = *st.Comment
	}
	if _, err := routine.ParseSettings(job.Properties); err != nil {
		return err
	}
	if st.Source == nil {
		_, err := js.check(ctx, job, &bepb.CheckJobRequest{Mapping: true})
		return err
	}
	given, err := routine.Sort(st.Source)
	if err != nil {
		return err
	}
	for _, key := range given.Ignored {
		warn(key + " has no effect")
	}
	oldTopic := strings.TrimSpace(job.Source[routine.Topic])
	if err := js.setSource(job, given, user); err != nil {
		return err
	}
	zone, err := value.ParseZone(job.Properties["timezone"])
	if err != nil {
		return doriserr.New(doriserr.BadProperty, "Invalid timezone: %s", err)
	}
	otherTopic := strings.TrimSpace(job.Source[routine.Topic]) != oldTopic
	if otherTopic && given.Offsets == "" {
		given.Source = job.Source // with the default offset of an earlier statement
	}
	start, err := routine.ParseStart(given, zone)
	if err != nil {
		return err
	}
	topic, err := js.check(ctx, job, &bepb.CheckJobRequest{Mapping: true, Topic: true, Times: start.Times()})
	if err != nil {
		return err
	}
	_, hasDefault := given.Source[routine.DefaultOffsets]
	switch says := start.Places != nil || hasDefault; {
	case otherTopic:
		job.NamedPartitions = job.NamedPartitions || start.Partitions != nil
		return begin(job, &start, topic)
	case says && !sameTopic(job, topic):
		for _, n := range partitions(job, len(topic.Partitions)) {
			if start.Partitions != nil && !slices.Contains(start.Partitions, n) && int(n) < len(topic.Partitions) {
				return doriserr.New(doriserr.BadProperty, "the topic was created again, so partition %d needs an offset too: name it, or give only kafka_default_offsets", n)
			}
		}
		return begin(job, &start, topic)
	case start.Partitions != nil && says:
		return move(job, &start, topic)
	case start.Partitions != nil:
		return doriserr.New(doriserr.BadProperty, "kafka_partitions needs kafka_offsets: ALTER moves the offsets of partitions, and does not choose others")
	case hasDefault:
		warn("the job keeps its offsets: to move them, give kafka_partitions and kafka_offsets")
	}
	return nil
}

// setSource keeps a job's secrets from brokers that they were not meant for.
func (js *Jobs) setSource(job *meta.RoutineLoad, given *routine.Given, user string) (err error) {
	if brokers, named := given.Source[routine.Brokers]; named {
		if brokers != job.Source[routine.Brokers] {
			job.Secrets = nil
		}
		job.User = user
	}
	job.Source, job.Secrets = routine.Merged(job.Source, given.Source), routine.Merged(job.Secrets, given.Secrets)
	isEmpty := func(_, value string) bool { return value == "" }
	maps.DeleteFunc(job.Source, isEmpty)
	maps.DeleteFunc(job.Secrets, isEmpty)
	if _, err := routine.ParseSource(job.Source, job.Secrets); err != nil {
		return err
	}
	js.Node.View(func(st *meta.State) { err = js.mayDial(st, job) })
	return err
}

// mayDial decides whether a job's user may have backends connect to its brokers: they reach hosts
// that clients do not.
func (js *Jobs) mayDial(st *meta.State, job *meta.RoutineLoad) error {
	if u := st.User(job.User); u != nil && u.Locked { // failed logins and an expired password stop no job: it does not log in
		return doriserr.New(doriserr.NoPrivilege, "%s", priv.CheckLock(u))
	}
	if routine.Items(js.WhiteList) == nil {
		if err := priv.For("ANY KAFKA BROKER").Check(st, priv.Who{User: job.User}, meta.Scope{}); err != nil {
			return doriserr.New(doriserr.KindOf(err), "%s: user %s may only name brokers that are in kafka_broker_white_list", err, job.User)
		}
	}
	for _, broker := range routine.Items(job.Source[routine.Brokers]) {
		if err := routine.CheckListed(js.WhiteList, broker); err != nil {
			return err
		}
	}
	return nil
}

// begin gives a job its first cursors in a topic.
func begin(job *meta.RoutineLoad, start *routine.Start, topic *bepb.KafkaTopic) error {
	if !job.NamedPartitions {
		job.Cursors = nil
	}
	if start.Partitions == nil {
		start.Partitions = partitions(job, len(topic.Partitions))
	}
	job.Cursors, job.TopicID = nil, [16]byte{}
	copy(job.TopicID[:], topic.Id)
	return place(job, start, topic)
}

// move gives some of a job's partitions other offsets.
func move(job *meta.RoutineLoad, start *routine.Start, topic *bepb.KafkaTopic) error {
	own := partitions(job, len(topic.Partitions))
	for _, n := range start.Partitions {
		if !slices.Contains(own, n) {
			return doriserr.New(doriserr.Analysis, "The specified partition %d is not in the consumed partitions", n)
		}
	}
	job.Cursors = slices.Clone(job.Cursors)
	return place(job, start, topic)
}

func place(job *meta.RoutineLoad, start *routine.Start, topic *bepb.KafkaTopic) error {
	if topic.Problem != "" {
		return doriserr.New(doriserr.SourceUnavailable, "%s", topic.Problem)
	}
	times := start.Times()
	for i, n := range start.Partitions {
		if int(n) >= len(topic.Partitions) {
			return doriserr.New(doriserr.Analysis, "topic %s has no partition %d: it has %d, counted from 0", job.Source[routine.Topic], n, len(topic.Partitions))
		}
		p, at := topic.Partitions[n], start.Default
		if start.Places != nil {
			at = start.Places[i]
		}
		switch at.Kind {
		case routine.AtBeginning:
			at.N = p.Start
		case routine.AtEnd:
			at.N = p.End
		case routine.AtTime:
			at.N = p.At[slices.Index(times, at.N)]
		case routine.AtOffset:
			if at.N < p.Start || at.N > p.End {
				return doriserr.New(doriserr.Analysis, "Offset out of range: a job can begin in partition %d at the offsets from %d to %d, and not at %d", n, p.Start, p.End, at.N)
			}
		}
		job.SetCursor(meta.Cursor{Partition: n, Next: at.N, LeaderEpoch: meta.NoLeaderEpoch})
	}
	return nil
}

// check asks one backend after another until one has a verdict.
func (js *Jobs) check(ctx context.Context, job *meta.RoutineLoad, r *bepb.CheckJobRequest) (topic *bepb.KafkaTopic, err error) {
	live := meta.Read(js.Node, liveBackends)
	err = doriserr.New(doriserr.NoBackend, "no backend is alive to check the job")
	for _, be := range js.Router.Health().Workers(live) {
		topic, err = js.ask(ctx, be, job, r)
		if kind := doriserr.KindOf(err); err == nil || kind == doriserr.SourceUnavailable || slices.Contains(needsUser, kind) {
			return topic, err
		}
		// The statement has changed nothing, whatever became of the call.
		err = doriserr.New(doriserr.NoBackend, "backend %d cannot check the job: %s", be.ID, err)
	}
	return nil, err
}

func (js *Jobs) ask(ctx context.Context, be *meta.Backend, job *meta.RoutineLoad, r *bepb.CheckJobRequest) (*bepb.KafkaTopic, error) {
	ctx, cancel := context.WithTimeout(ctx, checkWait)
	defer cancel()
	order, err := js.order(job)
	if err != nil {
		return nil, err
	}
	r.Job = order
	return js.Dial(be).CheckJob(ctx, r)
}

func (js *Jobs) order(job *meta.RoutineLoad) (*bepb.RoutineJob, error) {
	encoded, err := meta.EncodeRoutineLoad(job)
	return &bepb.RoutineJob{Job: encoded, WhiteList: js.WhiteList}, err
}
