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

	"github.com/twmb/franz-go/pkg/kadm"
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
	manager  *Manager
	timeout  time.Duration
	registry func() (*codec.Registry, error)
}

// NewClient returns a client without sending a request. Its operations end when ctx is canceled.
func NewClient(ctx context.Context, opts ClientOptions) (*Client, error) {
	// The console gives up quickly, because it polls again. A command has only one attempt.
	patient := []kgo.Opt{
		kgo.DialTimeout(10 * time.Second), kgo.RequestTimeoutOverhead(10 * time.Second),
		kgo.RequestRetries(math.MaxInt32),
		kgo.RetryTimeoutFn(func(key int16) time.Duration {
			if key == kmsg.DescribeLogDirs.Int16() {
				return time.Second / 2 // a hosted cluster may close the connection every time
			}
			return opts.Timeout / 4
		}),
	}

	snapshots, err := sampler.OpenManual(sampler.Options{Security: slices.Concat(opts.Kafka, patient)}, opts.Now)
	if err != nil {
		return nil, err
	}

	c := &Client{ctx: ctx, manager: NewManager(snapshots, nil), timeout: opts.Timeout}
	c.registry = sync.OnceValues(func() (*codec.Registry, error) {
		client, err := opts.Registry()
		if err != nil {
			return nil, err
		}
		return codec.FromClient(ctx, client, opts.Now), nil
	})
	return c, nil
}

// Kafka returns the connection, for requests that are not operations.
func (c *Client) Kafka() *kgo.Client { return c.manager.Client }

// Close closes the connections.
func (c *Client) Close() { c.manager.Close() }

// operation returns an operation without a timeout.
func (c *Client) operation(target Target) *Operation {
	return &Operation{Context: c.ctx, Manager: c.manager, DryRun: c.DryRun, Target: target, Log: c.manager.Log}
}

// invoke loads the group of the target or, if it has none, its topic, and calls run within the timeout.
func invoke[R any](c *Client, target Target, run func(*Operation) (R, error)) (result R, err error) {
	ctx, cancel := context.WithTimeout(c.ctx, c.timeout)
	defer cancel()
	op := c.operation(target)
	op.Context = ctx

	switch {
	case target.group != "":
		_, err = c.loadGroups(op, target.group)
	case target.topic != "":
		_, err = c.manager.LoadTopics(op, target.topic)
	}
	if err == nil {
		result, err = run(op)
	}
	return result, op.commandError(err)
}

// CommandError is an error of a Client that package failure has an explanation for.
type CommandError struct {
	// Code is the name of a Kafka error, or a code of package failure.
	Code    string
	Message string
}

func (e *CommandError) Error() string { return e.Message }

// commandError words an error for a terminal. An unexpected error is returned as it is, whereas the console would hide it.
func (op *Operation) commandError(err error) error {
	if err == nil || errors.Is(err, context.Canceled) || errors.As(err, new(*CommandError)) {
		return err
	}

	explained, _ := failure.Explain(err)
	if explained.Cause != nil {
		return explained.Cause
	}

	explained = op.Target.nameMissingACL(explained)
	hint := cmp.Or(explained.CommandHint, explained.Hint)
	return &CommandError{Code: explained.Code, Message: strings.TrimSpace(explained.Message + " " + hint)}
}

// Topics returns the topics that the user may describe, sorted by name.
func (c *Client) Topics() ([]*clusterinfo.Topic, error) {
	return invoke(c, Target{Name: "listTopics"}, func(op *Operation) (all []*clusterinfo.Topic, _ error) {
		meta, err := c.manager.LoadTopics(op)
		if err != nil {
			return nil, err
		}
		for _, name := range meta.Names {
			all = append(all, meta.Topics[name])
		}
		return all, nil
	})
}

// Topic returns a topic with the replicas and offsets of its partitions. Rates, sizes and groups are not set.
func (c *Client) Topic(name string) (Topic, error) {
	return invoke(c, Target{Name: "getTopic"}, func(op *Operation) (Topic, error) {
		ends, err := c.manager.LoadEnds(op, name)
		if err != nil {
			return Topic{}, err
		}
		topic, err := c.manager.Meta.Newest.Load().Topic(name)
		if err != nil {
			return Topic{}, err
		}

		view := Topic{TopicRow: NewTopicRow(topic, ends, nil, nil), ID: TopicID(topic.ID)}
		for p := range topic.Partitions {
			view.PartitionList = append(view.PartitionList, NewPartition(topic, int32(p), ends, nil))
		}
		return view, nil
	})
}

// TopicConfigs returns the effective configs of a topic.
func (c *Client) TopicConfigs(topic string) (ConfigList, error) {
	return invoke(c, Target{Name: "getTopicConfigs", topic: topic}, func(op *Operation) (ConfigList, error) {
		return op.TopicConfigs(topic)
	})
}

// CreateTopic creates a topic, and waits briefly for its leaders.
func (c *Client) CreateTopic(in resources.NewTopic) (jsontype.Done, error) {
	return invoke(c, Target{Name: "createTopic", topic: in.Name}, func(op *Operation) (jsontype.Done, error) { return op.CreateTopic(in) })
}

// ChangeTopicConfigs sets and removes configs of a topic atomically.
func (c *Client) ChangeTopicConfigs(topic string, in ConfigChange) (jsontype.Done, error) {
	return invoke(c, Target{Name: "changeTopicConfigs", topic: topic}, func(op *Operation) (jsontype.Done, error) {
		return op.ChangeTopicConfigs(topic, in)
	})
}

// AddPartitions increases the partition count of a topic to total.
func (c *Client) AddPartitions(topic string, total int) (jsontype.Done, error) {
	return invoke(c, Target{Name: "addPartitions", topic: topic}, func(op *Operation) (jsontype.Done, error) {
		return op.AddPartitions(topic, AddPartitions{Total: total})
	})
}

// DeleteRecords advances the log start offsets of a topic. Partitions can fail individually.
func (c *Client) DeleteRecords(topic string, in DeleteRecords) (DeletedRecords, error) {
	return invoke(c, Target{Name: "deleteRecords", topic: topic}, func(op *Operation) (DeletedRecords, error) {
		return op.DeleteRecords(topic, in)
	})
}

// DeleteTopics deletes topics, which can fail individually. If ifExists is set, missing ones are left out.
func (c *Client) DeleteTopics(names []string, ifExists bool) (BulkResult, error) {
	return invoke(c, Target{Name: "bulkTopics"}, func(op *Operation) (BulkResult, error) {
		meta, err := c.manager.LoadTopics(op, names...)
		if err != nil {
			return BulkResult{}, err
		}
		selected := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return ifExists && meta.Topics[name] == nil })
		return op.DeleteTopics(selected)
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
func (c *Client) TopicUsage(names ...string) (_ map[string]TopicUsage, usageErr error) {
	ctx, cancel := context.WithTimeout(c.ctx, min(c.timeout, 3*time.Second))
	defer cancel()

	incomplete := errors.New("some record counts or sizes are missing, because a broker did not respond; run brolga doctor to find out why")
	meta, err := c.manager.LoadTopics(ctx, names...)
	if err != nil {
		return nil, incomplete
	}

	ends, dirs, noResponse := c.manager.LoadUsage(ctx)
	if noResponse {
		usageErr = incomplete
	}

	all := map[string]TopicUsage{}
	for _, t := range meta.Topics {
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
	return all, usageErr
}

// ACLs returns all ACLs, sorted by resource.
func (c *Client) ACLs() ([]ACL, error) {
	return invoke(c, Target{Name: "listAcls"}, func(op *Operation) ([]ACL, error) {
		acls, err := c.manager.DescribeACLs(op)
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
func (c *Client) PresetACLs(in ACLPreset) ([]ACL, error) {
	return invoke(c, Target{Name: "addAclPreset"}, func(*Operation) ([]ACL, error) {
		acls, _, err := PresetACLs(in)
		return aclViews(acls), err
	})
}

// CreateACLs creates those of a principal's ACLs that do not exist.
func (c *Client) CreateACLs(in []ACL) (ACLPresetResult, error) {
	return invoke(c, Target{Name: "addAcl"}, func(op *Operation) (ACLPresetResult, error) {
		var acls []auth.ACL
		for _, view := range in {
			acl, err := ParseACL(view)
			if err != nil {
				return ACLPresetResult{}, err
			}
			if !slices.Contains(acls, acl) {
				acls = append(acls, acl)
			}
		}
		return op.AddMissingACLs(acls)
	})
}

// DeleteACLs deletes ACLs that ACLs has returned, and returns how many it has deleted, even after an error.
func (c *Client) DeleteACLs(in []ACL) (int, error) {
	return invoke(c, Target{Name: "removeAcl"}, func(op *Operation) (int, error) {
		if op.DryRun {
			return len(in), nil
		}
		return op.DeleteACLs(aclsOf(in)...)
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
func (c *Client) Users() (UserList, error) {
	return invoke(c, Target{Name: "listUsers"}, func(op *Operation) (UserList, error) {
		if _, err := c.manager.LoadTopics(op); err != nil { // for the brokers, whose configs have the mechanisms
			return UserList{}, err
		}
		return op.ListUsers()
	})
}

// AdviseOnUser returns an error that ends with usual, or with other advice if the configuration defines the user.
func (c *Client) AdviseOnUser(user, usual string) error {
	configured, err := invoke(c, Target{Name: "listUsers"}, func(op *Operation) (adminapi.ConfiguredUsers, error) {
		return c.manager.Resources().ConfiguredUsers(op)
	})
	advice, _ := configured.Advice(user)
	return cmp.Or(err, errors.New(cmp.Or(advice, "user "+user+" "+usual)))
}

// CreateUser creates a user. It fails if the user has a SCRAM credential.
func (c *Client) CreateUser(in NewPassword) (jsontype.Done, error) {
	return invoke(c, Target{Name: "createUser"}, func(op *Operation) (jsontype.Done, error) { return op.CreateUser(in) })
}

// SetPassword replaces the password of a user for all of its mechanisms.
func (c *Client) SetPassword(in NewPassword) (jsontype.Done, error) {
	return invoke(c, Target{Name: "setPassword"}, func(op *Operation) (jsontype.Done, error) { return op.SetPassword(in) })
}

// DeleteUser is [Operation.DeleteUser].
func (c *Client) DeleteUser(user string, removeRoles bool) (DeletedUser, error) {
	return invoke(c, Target{Name: "deleteUser"}, func(op *Operation) (DeletedUser, error) { return op.DeleteUser(user, removeRoles) })
}

// Registry returns the schema registry, or the error of ClientOptions.Registry.
func (c *Client) Registry() (*codec.Registry, error) { return c.registry() }

// Producer checks that the topic exists and may be written to. It sets the Timeout, DryRun and Explain of opts.
func (c *Client) Producer(topic string, opts records.StreamOptions) (*records.Producer, error) {
	return invoke(c, Target{Name: "produceMessages", topic: topic}, func(op *Operation) (*records.Producer, error) {
		opts.Timeout, opts.DryRun, opts.Explain = c.timeout, op.DryRun, op.commandError
		return c.manager.Records.NewProducer(op, topic, opts)
	})
}

// Reader validates a selection. It fails if a selected partition is unavailable.
func (c *Client) Reader(selection records.Selection) (*records.Reader, error) {
	return invoke(c, Target{topic: selection.Topic}, func(op *Operation) (*records.Reader, error) {
		opts := records.ReaderOptions{Patience: c.timeout, Registry: c.registry, Explain: op.commandError}
		return c.manager.Records.NewReader(op, selection, opts)
	})
}

// Read passes on the records of the readers, as records.ReadWriter.Read does.
func (c *Client) Read(readers []*records.Reader, follow bool, each records.RecordFunc) error {
	var topics []string
	for _, r := range readers {
		topics = append(topics, r.Topic())
	}

	// Each reader has loaded only its own topic, and the others would appear to have been deleted.
	if _, err := c.manager.LoadTopics(c.ctx, topics...); err != nil {
		return c.operation(Target{topic: topics[0]}).commandError(err)
	}
	return c.manager.Records.Read(c.ctx, readers, follow, each)
}

// Resume makes readers start at the committed offsets of a consumer group, which must have no members.
func (c *Client) Resume(readers []*records.Reader, group string) error {
	state, err := invoke(c, Target{group: group}, func(*Operation) (*sampler.Group, error) {
		state := cmp.Or(c.manager.Groups.Newest.Load().Get(group), &sampler.Group{})
		switch {
		case state.Kind == sampler.KindShare:
			return nil, failure.Invalid("group", "Group "+group+" is a share group. Use kafka-console-share-consumer.")
		case state.MemberCount() != 0:
			return nil, NonEmptyGroup(state)
		}
		return state, nil
	})
	if err != nil {
		return err
	}

	committed := map[clusterinfo.TopicPartition]int64{}
	for p, commit := range state.Commits {
		committed[p] = commit.Offset
	}
	for _, r := range readers {
		r.Resume(committed)
	}
	return nil
}

// Commit stores how far Read has got with readers as the offsets of a group without members.
func (c *Client) Commit(ctx context.Context, readers []*records.Reader, group string) (firstErr error) {
	var offsets kadm.OffsetsList
	for _, r := range readers {
		offsets = append(offsets, r.Offsets().Sorted()...)
	}

	// The coordinator writes the offsets of a request as one batch, whose size is limited.
	const maxPartitions = 1000
	for chunk := range slices.Chunk(offsets, maxPartitions) {
		target := Target{Name: "resetGroup", group: group}
		failed, err := c.manager.setOffsets(ctx, &sampler.Group{Name: group}, chunk.Offsets())
		for p, problem := range failed {
			target.topic, err = p.Topic, problem
		}
		firstErr = cmp.Or(firstErr, c.operation(target).commandError(err))
	}
	return firstErr
}

// Redrive sends the dead letters that a reader selects. It can be called again after a dry run, and then covers the same offsets.
// The counts are valid even after an error.
func (c *Client) Redrive(reader *records.Reader, opts records.RedriveOptions) (records.RedriveEnd, error) {
	opts.DryRun = c.DryRun
	job := reader.NewRedrive(c.ctx, opts)
	_, err := c.Topics() // a dead letter can come from any topic
	if err == nil {
		err = job.Run()
	}

	op := c.operation(Target{Name: "redrive", topic: reader.Topic()})
	return job.Result(), op.commandError(cmp.Or(err, job.Incomplete()))
}
