package manage

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// ClientOptions configure a Client.
type ClientOptions struct {
	// Kafka has the seed brokers, the client ID and the security settings.
	Kafka []kgo.Opt
	// Registry returns the schema registry. It is called at most once, when a schema is first needed.
	Registry func() (*schemaclient.Client, error)
	// Timeout limits each operation, except for those that stream records, in which it limits the wait for progress.
	Timeout time.Duration
	Now     func() time.Time
}

// Client runs operations for a command. Unlike a page of the console, it requests what an operation needs
// when that is called, has no limit on the size of its result, and does not pass off a partial result as complete. Errors are
// messages for the user. A Client is not safe for concurrent use.
type Client struct {
	// DryRun makes the operations validate and describe their changes without making them.
	DryRun bool

	ctx      context.Context
	k        *Manager
	timeout  time.Duration
	registry func() (*codec.Registry, error)
}

// NewClient returns a client without sending a request. Its operations end when ctx is canceled.
func NewClient(ctx context.Context, o ClientOptions) (*Client, error) {
	// The console gives up quickly, because it polls again. A command has only one attempt.
	patient := []kgo.Opt{
		kgo.DialTimeout(10 * time.Second), kgo.RequestTimeoutOverhead(10 * time.Second),
		kgo.RequestRetries(math.MaxInt32),
		kgo.RetryTimeoutFn(func(key int16) time.Duration {
			if key == kmsg.DescribeLogDirs.Int16() {
				return time.Second / 2 // a hosted cluster may close the connection every time
			}
			return o.Timeout / 4
		}),
	}

	k, err := sampler.OpenManual(sampler.Options{Security: slices.Concat(o.Kafka, patient)}, o.Now)
	if err != nil {
		return nil, err
	}

	cl := &Client{ctx: ctx, k: NewManager(k, nil), timeout: o.Timeout}
	cl.registry = sync.OnceValues(func() (*codec.Registry, error) {
		client, err := o.Registry()
		if err != nil {
			return nil, err
		}
		return codec.FromClient(ctx, client, o.Now), nil
	})
	return cl, nil
}

// Kafka returns the connection, for requests that are not operations.
func (cl *Client) Kafka() *kgo.Client { return cl.k.Client }

// Close closes the connections.
func (cl *Client) Close() { cl.k.Close() }

// operation returns an operation without a timeout.
func (cl *Client) operation(t Target) *Operation {
	return &Operation{Context: cl.ctx, Cluster: cl.k, DryRun: cl.DryRun, Target: t, Log: cl.k.Log}
}

// invoke loads the group of the target or, if it has none, its topic, and calls run within the timeout.
func invoke[R any](cl *Client, t Target, run func(*Operation) (R, error)) (result R, err error) {
	ctx, cancel := context.WithTimeout(cl.ctx, cl.timeout)
	defer cancel()
	c := cl.operation(t)
	c.Context = ctx

	switch {
	case t.group != "":
		_, err = cl.loadGroups(c, t.group)
	case t.topic != "":
		_, err = cl.k.LoadTopics(c, t.topic)
	}
	if err == nil {
		result, err = run(c)
	}
	return result, c.commandError(err)
}

// CommandError is an error of a Client that package failure has an explanation for.
type CommandError struct {
	// Code is the name of a Kafka error, or a code of package failure.
	Code    string
	Message string
}

func (e *CommandError) Error() string { return e.Message }

// commandError words an error for a terminal. An unexpected error is returned as it is, whereas the console would hide it.
func (c *Operation) commandError(err error) error {
	if err == nil || errors.Is(err, context.Canceled) || errors.As(err, new(*CommandError)) {
		return err
	}

	f, _ := failure.Explain(err)
	if f.Cause != nil {
		return f.Cause
	}

	f = c.Target.nameMissingACL(f)
	return &CommandError{Code: f.Code, Message: strings.TrimSpace(f.Message + " " + cmp.Or(f.CommandHint, f.Hint))}
}

// Topics returns the topics that the user may describe, sorted by name.
func (cl *Client) Topics() ([]*clusterinfo.Topic, error) {
	return invoke(cl, Target{Name: "listTopics"}, func(c *Operation) (all []*clusterinfo.Topic, _ error) {
		m, err := cl.k.LoadTopics(c)
		if err != nil {
			return nil, err
		}
		for _, name := range m.Names {
			all = append(all, m.Topics[name])
		}
		return all, nil
	})
}

// Topic returns a topic with the replicas and offsets of its partitions. Rates, sizes and groups are not set.
func (cl *Client) Topic(name string) (Topic, error) {
	return invoke(cl, Target{Name: "getTopic"}, func(c *Operation) (Topic, error) {
		e, err := cl.k.LoadEnds(c, name)
		if err != nil {
			return Topic{}, err
		}
		t, err := cl.k.Meta.Newest.Load().Topic(name)
		if err != nil {
			return Topic{}, err
		}

		v := Topic{TopicRow: NewTopicRow(t, e, nil, nil), ID: TopicID(t.ID)}
		for p := range t.Partitions {
			v.PartitionList = append(v.PartitionList, NewPartition(t, int32(p), e, nil))
		}
		return v, nil
	})
}

// TopicConfigs returns the effective configs of a topic.
func (cl *Client) TopicConfigs(topic string) (ConfigList, error) {
	return invoke(cl, Target{Name: "getTopicConfigs", topic: topic}, func(c *Operation) (ConfigList, error) {
		return c.TopicConfigs(topic)
	})
}

// CreateTopic creates a topic, and waits briefly for its leaders.
func (cl *Client) CreateTopic(in resources.NewTopic) (jsontype.Done, error) {
	return invoke(cl, Target{Name: "createTopic", topic: in.Name}, func(c *Operation) (jsontype.Done, error) { return c.CreateTopic(in) })
}

// ChangeTopicConfigs sets and removes configs of a topic atomically.
func (cl *Client) ChangeTopicConfigs(topic string, in ConfigChange) (jsontype.Done, error) {
	return invoke(cl, Target{Name: "changeTopicConfigs", topic: topic}, func(c *Operation) (jsontype.Done, error) {
		return c.ChangeTopicConfigs(topic, in)
	})
}

// AddPartitions increases the partition count of a topic to total.
func (cl *Client) AddPartitions(topic string, total int) (jsontype.Done, error) {
	return invoke(cl, Target{Name: "addPartitions", topic: topic}, func(c *Operation) (jsontype.Done, error) {
		return c.AddPartitions(topic, AddPartitions{Total: total})
	})
}

// DeleteRecords advances the log start offsets of a topic. Partitions can fail individually.
func (cl *Client) DeleteRecords(topic string, in DeleteRecords) (DeletedRecords, error) {
	return invoke(cl, Target{Name: "deleteRecords", topic: topic}, func(c *Operation) (DeletedRecords, error) {
		return c.DeleteRecords(topic, in)
	})
}

// DeleteTopics deletes topics, which can fail individually. If ifExists is set, missing ones are left out.
func (cl *Client) DeleteTopics(names []string, ifExists bool) (BulkResult, error) {
	return invoke(cl, Target{Name: "bulkTopics"}, func(c *Operation) (BulkResult, error) {
		m, err := cl.k.LoadTopics(c, names...)
		if err != nil {
			return BulkResult{}, err
		}
		return c.DeleteTopics(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return ifExists && m.Topics[name] == nil }))
	})
}

// TopicUsage is the amount of data in a topic. A field is nil if it is unknown.
type TopicUsage struct {
	// Records counts offsets, and so includes transaction markers and the records that compaction has removed.
	Records *int64 `json:"records,omitempty"`
	// Bytes is the size of all replicas on the brokers' disks.
	Bytes *int64 `json:"bytes,omitempty"`
}

// TopicUsage returns the usage of the named topics, or of all if there are no names. Whatever the brokers deny, or do not report within
// three seconds, is unknown, so that a broker that hangs does not hold up the rest of a command's result. In the latter case, the
// usage comes with an error.
func (cl *Client) TopicUsage(names ...string) (_ map[string]TopicUsage, late error) {
	ctx, cancel := context.WithTimeout(cl.ctx, min(cl.timeout, 3*time.Second))
	defer cancel()

	incomplete := errors.New("some record counts or sizes are missing, because a broker did not respond; run brolga doctor to find out why")
	m, err := cl.k.LoadTopics(ctx, names...)
	if err != nil {
		return nil, incomplete
	}

	ends, dirs, unanswered := cl.k.LoadUsage(ctx)
	if unanswered {
		late = incomplete
	}

	all := map[string]TopicUsage{}
	for _, t := range m.Topics {
		var usage TopicUsage
		if records, _, ok := ends.Records(t.Name, len(t.Partitions)); ok && t.Problem == nil {
			usage.Records = &records
		}
		// The sum would lack the replicas of a broker that is down.
		if bytes := dirs.TopicBytes(t.Name, len(t.Partitions)); bytes >= 0 && t.UnderReplicated+t.Offline == 0 {
			usage.Bytes = &bytes
		}
		all[t.Name] = usage
	}
	return all, late
}

// ACLs returns all ACLs, sorted by resource.
func (cl *Client) ACLs() ([]ACL, error) {
	return invoke(cl, Target{Name: "listAcls"}, func(c *Operation) ([]ACL, error) {
		acls, err := cl.k.DescribeACLs(c)
		all := aclViews(acls)
		slices.SortFunc(all, CompareACLs)
		return all, err
	})
}

func aclViews(acls []auth.ACL) []ACL {
	all := make([]ACL, len(acls))
	for i, a := range acls {
		all[i], _ = NewACL(a)
	}
	return all
}

// PresetACLs returns the ACLs that a producer or a consumer needs.
func (cl *Client) PresetACLs(in ACLPreset) ([]ACL, error) {
	return invoke(cl, Target{Name: "addAclPreset"}, func(*Operation) ([]ACL, error) {
		acls, _, err := PresetACLs(in)
		return aclViews(acls), err
	})
}

// CreateACLs creates those of a principal's ACLs that do not exist.
func (cl *Client) CreateACLs(in []ACL) (ACLPresetResult, error) {
	return invoke(cl, Target{Name: "addAcl"}, func(c *Operation) (ACLPresetResult, error) {
		var acls []auth.ACL
		for _, v := range in {
			a, err := ParseACL(v)
			if err != nil {
				return ACLPresetResult{}, err
			}
			if !slices.Contains(acls, a) {
				acls = append(acls, a)
			}
		}
		return c.AddMissingACLs(acls)
	})
}

// DeleteACLs deletes ACLs that ACLs has returned, and returns how many it has deleted, even after an error.
func (cl *Client) DeleteACLs(in []ACL) (int, error) {
	return invoke(cl, Target{Name: "removeAcl"}, func(c *Operation) (int, error) {
		if c.DryRun {
			return len(in), nil
		}
		return c.DeleteACLs(aclsOf(in)...)
	})
}

// ACLDeletionRisks returns the risks of DeleteACLs as sentences.
func ACLDeletionRisks(in []ACL) []string {
	return RiskSentences(resources.ACLDeletionRisks(aclsOf(in)...)...)
}

func aclsOf(in []ACL) (acls []auth.ACL) {
	for _, v := range in {
		acls = append(acls, aclOf(v))
	}
	return acls
}

// Users returns the users that have SCRAM credentials, and the mechanisms that the cluster has enabled.
func (cl *Client) Users() (UserList, error) {
	return invoke(cl, Target{Name: "listUsers"}, func(c *Operation) (UserList, error) {
		if _, err := cl.k.LoadTopics(c); err != nil { // for the brokers, whose configs have the mechanisms
			return UserList{}, err
		}
		return c.ListUsers()
	})
}

// AdviseOnUser returns an error that ends with usual, or with other advice if the configuration defines the user.
func (cl *Client) AdviseOnUser(user, usual string) error {
	configured, err := invoke(cl, Target{Name: "listUsers"}, func(c *Operation) (adminapi.ConfiguredUsers, error) {
		return cl.k.Resources().ConfiguredUsers(c)
	})
	advice, _ := configured.Advice(user)
	return cmp.Or(err, errors.New(cmp.Or(advice, "user "+user+" "+usual)))
}

// SetPassword creates or replaces one credential of a user. An iteration count of 0 selects the default.
func (cl *Client) SetPassword(user, password string, credential ScramCredential) (jsontype.Done, error) {
	return invoke(cl, Target{Name: "setPassword"}, func(c *Operation) (jsontype.Done, error) {
		in := NewPassword{Name: user, Mechanism: credential.Mechanism, Password: password}
		return c.SetCredential(in, credential.Iterations)
	})
}

// DeleteUser deletes all SCRAM credentials of a user.
func (cl *Client) DeleteUser(user string) (jsontype.Done, error) {
	return invoke(cl, Target{Name: "deleteUser"}, func(c *Operation) (jsontype.Done, error) { return c.DeleteCredentials(user) })
}

// Registry returns the schema registry, or the error of ClientOptions.Registry.
func (cl *Client) Registry() (*codec.Registry, error) { return cl.registry() }

// Producer checks that the topic exists and may be written to.
func (cl *Client) Producer(topic string, options records.ProducerOptions) (*records.Producer, error) {
	return invoke(cl, Target{Name: "produceMessages", topic: topic}, func(c *Operation) (*records.Producer, error) {
		o := records.StreamOptions{ProducerOptions: options, Timeout: cl.timeout, DryRun: c.DryRun, Explain: c.commandError}
		return cl.k.Records.NewProducer(c, topic, o)
	})
}

// Reader validates a selection. It fails if a selected partition is unavailable.
func (cl *Client) Reader(in records.Selection) (*records.Reader, error) {
	return invoke(cl, Target{topic: in.Topic}, func(c *Operation) (*records.Reader, error) {
		return cl.k.Records.NewReader(c, in, records.ReaderOptions{Patience: cl.timeout, Registry: cl.registry, Explain: c.commandError})
	})
}

// Read passes on the records of the readers, as records.ReadWriter.Read does.
func (cl *Client) Read(readers []*records.Reader, follow bool, each records.RecordFunc) error {
	var topics []string
	for _, r := range readers {
		topics = append(topics, r.Topic())
	}

	// Each reader has loaded only its own topic, and the others would appear to have been deleted.
	if _, err := cl.k.LoadTopics(cl.ctx, topics...); err != nil {
		return cl.operation(Target{topic: topics[0]}).commandError(err)
	}
	return cl.k.Records.Read(cl.ctx, readers, follow, each)
}

// Resume makes a reader start at the committed offsets of a consumer group, which must have no members.
func (cl *Client) Resume(r *records.Reader, group string) error {
	s, err := invoke(cl, Target{group: group}, func(*Operation) (*sampler.Group, error) {
		s := cmp.Or(cl.k.Groups.Newest.Load().Get(group), &sampler.Group{})
		switch {
		case s.Kind == sampler.KindShare:
			return nil, failure.Invalid("group", "Group "+group+" is a share group. Use kafka-console-share-consumer.")
		case s.MemberCount() != 0:
			return nil, NonEmptyGroup(s)
		}
		return s, nil
	})
	if err != nil {
		return err
	}

	committed := map[int32]int64{}
	for p, commit := range s.Commits {
		if p.Topic == r.Topic() {
			committed[p.Partition] = commit.Offset
		}
	}
	r.Resume(committed)
	return nil
}

// Commit stores how far Read has got with a reader as the offsets of a group without members.
func (cl *Client) Commit(ctx context.Context, r *records.Reader, group string) error {
	offsets := r.Offsets()
	if len(offsets) == 0 {
		return nil
	}

	failed, err := cl.k.setOffsets(ctx, &sampler.Group{Name: group}, offsets)
	for _, problem := range failed {
		err = cmp.Or(err, problem)
	}
	return cl.operation(Target{Name: "resetGroup", group: group, topic: r.Topic()}).commandError(err)
}

// Redrive sends the dead letters that a reader selects. It can be called again after a dry run, and then covers the same offsets.
// The counts are valid even after an error.
func (cl *Client) Redrive(r *records.Reader, o records.RedriveOptions) (records.RedriveEnd, error) {
	o.DryRun = cl.DryRun
	job := r.NewRedrive(cl.ctx, o)
	_, err := cl.Topics() // a dead letter can come from any topic
	if err == nil {
		err = job.Run()
	}
	return job.Result(), cl.operation(Target{Name: "redrive", topic: r.Topic()}).commandError(cmp.Or(err, job.Incomplete()))
}
