package mirror

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

const (
	maxSourceBrokers = 4096
	// parallelCalls limits the concurrent requests of one step, and namesPerRequest the topics or groups in each.
	parallelCalls   = 16
	namesPerRequest = 200
)

// client reads everything but records from a source. One goroutine uses it at a time.
type client struct {
	m *Manager
	identity
	// file is the connection file as of the last load, and topics and groups are what it permits.
	file           *Source
	topics, groups filter
	advertised     []string    // the brokers' addresses in the last metadata
	next           int         // selects the address that is tried first
	abandoned      func() bool // see link
	// hidesConfigured is set once the source has refused to list the groups that have configs. It logs every such request.
	hidesConfigured bool

	mu    sync.Mutex
	links map[string]*link // the idle ones, by address
}

func (m *Manager) newClient(id identity) *client {
	return &client{m: m, identity: id, links: map[string]*link{}}
}

func (c *client) close() {
	for _, address := range sortedKeys(c.links) {
		c.links[address].close()
	}
	clear(c.links)
}

// load reads the connection file. If that fails, nothing is permitted.
func (c *client) load() error {
	c.topics, c.groups = nil, nil
	file, err := c.m.o.Source(c.name)
	if err != nil {
		return err
	}

	topics, topicsErr := newFilter(file.Topics)
	groups, groupsErr := newFilter(file.Groups)
	if err := cmp.Or(topicsErr, groupsErr); err != nil {
		return fmt.Errorf("invalid %s.properties: %w", c.name, err)
	}

	if c.file != nil && !slices.Equal(c.file.Addresses, file.Addresses) {
		// The idle links and the advertised addresses came from the old bootstrap servers.
		c.close()
		c.advertised = nil
	}
	c.file, c.topics, c.groups = file, topics, groups
	return nil
}

// withLink calls f with a link to the address. If an idle link fails other than by a timeout, it calls f again with a new one, because
// the source may have closed the old one in the meantime. Calls may be concurrent.
func (c *client) withLink(address string, f func(*link) error) (err error) {
	// The link leaves the map while it is in use, so that a concurrent call opens its own.
	c.mu.Lock()
	conn := c.links[address]
	delete(c.links, address)
	c.mu.Unlock()

	if conn.usable() {
		err = f(conn)
	}
	if !conn.usable() && !errors.Is(err, os.ErrDeadlineExceeded) {
		if conn, err = c.m.connect(c.identity, address, false); err != nil {
			return err
		}
		conn.abandoned = c.abandoned
		err = f(conn)
	}

	c.mu.Lock()
	other := c.links[address]
	c.links[address] = conn
	c.mu.Unlock()
	other.close() // a concurrent call may have left one
	return err
}

// withAny tries the source's brokers until f succeeds for one, with which the next call then starts.
func (c *client) withAny(f func(*link) error) (failure error) {
	addresses := slices.Clone(c.file.Addresses)
	for _, address := range c.advertised {
		if !slices.Contains(addresses, address) {
			addresses = append(addresses, address)
		}
	}

	for range addresses {
		err := c.withLink(addresses[c.next%len(addresses)], f)
		if err == nil {
			return nil
		}
		if failure == nil || peer.Refused(failure) { // a broker that is down explains the least
			failure = err
		}
		c.next++
	}
	return failure
}

// withEach calls f concurrently for the addresses, and returns the error of each. The links share an allowance.
func (c *client) withEach(addresses []string, f func(i int, l *link) error) []error {
	shared := c.m.newAllowance()
	return c.m.parallel(len(addresses), func(i int) error {
		return c.withLink(addresses[i], func(l *link) error {
			defer l.useAllowance(l.allowance) // the argument is evaluated now, so this restores the link's own
			l.useAllowance(shared)
			return f(i, l)
		})
	})
}

// parallel calls f(0) to f(n-1) concurrently, and returns the error of each.
func (m *Manager) parallel(n int, f func(i int) error) []error {
	errs := make([]error, n)
	_ = m.o.Sched.Parallel(n, parallelCalls, func(i int) error { // no call fails, so that all are made
		errs[i] = f(i)
		return nil
	})
	return errs
}

// sourceMetadata is one source broker's metadata, which may be stale.
type sourceMetadata struct {
	clusterID string
	addresses []string
	topics    map[string]*sourceTopic
	bytes     int // what the response took from its allowance
}

type sourceTopic struct {
	id         wire.UUID
	err        error
	internal   bool
	replicas   int // the lowest number of replicas of any partition
	partitions []sourceLeader
}

// sourceLeader is the leader of a source partition. Its address is empty if there is none.
type sourceLeader struct {
	address string
	epoch   int32
}

var (
	errNotListed = errors.New("the source does not list the topic: it has been deleted, or the mirror's principal may not describe it")
	errNoLeader  = errors.New("the partition has no leader in the source")
	errForbidden = errors.New("the connection file does not permit the topic: add it to " + adminapi.MirrorTopicsKey)
	errRecreated = errors.New("the source topic has been deleted and re-created")
)

// topic returns a topic, whose err is set if it is missing.
func (s *sourceMetadata) topic(name string) *sourceTopic {
	if t := s.topics[name]; t != nil {
		return t
	}
	return &sourceTopic{err: errNotListed}
}

// offline reports whether a partition has no leader.
func (s *sourceTopic) offline() bool {
	return slices.ContainsFunc(s.partitions, func(l sourceLeader) bool { return l.address == "" })
}

// checkContinues returns an error unless the metadata allows s to be the source of a copy.
func (s *sourceTopic) checkContinues(local *metadata.Topic, mirrored metadata.MirrorTopic) error {
	switch {
	case s.err != nil:
		return s.err
	case !mirrored.SourceID.IsZero() && s.id.IsZero():
		return errors.New("the source no longer reports the topic's ID")
	case s.replaces(&mirrored):
		return fmt.Errorf("%w: its ID is %v instead of %v", errRecreated, s.id, mirrored.SourceID)
	case len(s.partitions) < local.PartitionCount():
		return fmt.Errorf("%w: it has %d partitions instead of %d", errRecreated, len(s.partitions), local.PartitionCount())
	}
	return nil
}

// metadata reloads the connection file and describes the named topics, or all if names is nil.
func (c *client) metadata(names []string) (meta *sourceMetadata, _ error) {
	if err := c.load(); err != nil {
		return nil, err
	}
	err := c.withAny(func(l *link) (err error) {
		meta, err = l.metadata(names)
		return err
	})
	if err != nil {
		return nil, err
	}

	c.advertised = meta.addresses
	for _, address := range sortedKeys(c.links) {
		if !slices.Contains(meta.addresses, address) && !slices.Contains(c.file.Addresses, address) {
			c.links[address].close()
			delete(c.links, address)
		}
	}
	return meta, nil
}

func addressOf(host string, port int32) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}

// metadata describes the named topics, or all if names is nil.
func (l *link) metadata(names []string) (*sourceMetadata, error) {
	req := &wire.MetadataRequest{AllowAutoTopicCreation: false}
	// A null list requests all topics, and an empty one none.
	if names != nil {
		req.Topics = make([]wire.MetadataRequestTopic, len(names))
	}
	for i := range names {
		req.Topics[i].Name = &names[i]
	}

	var resp wire.MetadataResponse
	if err := l.call(req, metadataVersion, &resp); err != nil {
		return nil, err
	}
	if len(resp.Brokers) == 0 || len(resp.Brokers) > maxSourceBrokers { // a broker that is starting knows no topics either
		return nil, fmt.Errorf("the source's metadata lists %d brokers", len(resp.Brokers))
	}

	brokers := map[int32]string{}
	for _, b := range resp.Brokers {
		brokers[b.NodeId] = addressOf(b.Host, b.Port)
	}
	addresses := slices.Compact(slices.Sorted(maps.Values(brokers)))

	meta := &sourceMetadata{clusterID: l.clusterID, addresses: addresses, topics: map[string]*sourceTopic{}, bytes: l.held}
	for i := range resp.Topics {
		topic := &resp.Topics[i]
		if topic.Name == nil || metadata.InvalidTopicNameReason(*topic.Name) != "" {
			return nil, fmt.Errorf("%w: invalid topic name", errMalformed)
		}
		meta.topics[*topic.Name] = topicOf(topic, brokers)
	}

	l.waitForQuota(resp.ThrottleTimeMs)
	return meta, nil
}

// topicOf converts a topic of a Metadata response. brokers maps node IDs to addresses.
func topicOf(described *wire.MetadataResponseTopic, brokers map[int32]string) *sourceTopic {
	topic := &sourceTopic{
		id: described.TopicId, internal: described.IsInternal, err: sourceError(described.ErrorCode), replicas: math.MaxInt16,
	}
	slices.SortFunc(described.Partitions, func(a, b wire.MetadataResponsePartition) int {
		return cmp.Compare(a.PartitionIndex, b.PartitionIndex)
	})
	for i, p := range described.Partitions {
		if int(p.PartitionIndex) != i {
			topic.err = fmt.Errorf("%w: partition %d is missing", errMalformed, i)
		}
		leader := sourceLeader{epoch: p.LeaderEpoch}
		if p.LeaderEpoch >= 0 { // without an epoch, fetches would not notice an election
			leader.address = brokers[p.LeaderId]
		}
		topic.partitions = append(topic.partitions, leader)
		topic.replicas = min(topic.replicas, len(p.ReplicaNodes)) // a reassignment adds replicas
	}

	if topic.err == nil && len(topic.partitions) == 0 {
		topic.err = errNoLeader
	}
	return topic
}

// unanimous reports whether every source broker responds, and describes a topic in a way that satisfies agrees. A permanent failure
// needs this, because a single broker may have stale metadata.
func (c *client) unanimous(topic string, agrees func(*sourceTopic) bool) bool {
	first, err := c.metadata([]string{topic})
	if err != nil {
		return false
	}

	agreed := make([]bool, len(first.addresses))
	c.withEach(first.addresses, func(i int, l *link) error {
		meta, err := l.metadata([]string{topic})
		agreed[i] = err == nil && slices.Equal(meta.addresses, first.addresses) && agrees(meta.topic(topic))
		return err
	})
	return !slices.Contains(agreed, false)
}

// offsets lists an offset for each partition of the named topics, in the order of the partitions. Each query has its own error.
func (c *client) offsets(meta *sourceMetadata, names []string, kind offsetKind) map[string][]*offsetQuery {
	byTopic, byLeader := map[string][]*offsetQuery{}, map[string][]*offsetQuery{}
	for _, name := range names {
		for number, leader := range meta.topic(name).partitions {
			tp := commitlog.TopicPartition{Topic: name, Partition: int32(number)}
			query := &offsetQuery{TopicPartition: tp, epoch: leader.epoch, err: errNoLeader}
			byTopic[name] = append(byTopic[name], query)
			if leader.address != "" {
				byLeader[leader.address] = append(byLeader[leader.address], query)
			}
		}
	}

	addresses := sortedKeys(byLeader)
	errs := c.withEach(addresses, func(i int, l *link) error { return l.listOffsets(kind, byLeader[addresses[i]]) })
	for i, err := range errs {
		for _, query := range byLeader[addresses[i]] {
			query.err = cmp.Or(err, query.err)
		}
	}
	return byTopic
}

// topicConfigs are the effective values of a source topic's mirrored configs.
type topicConfigs struct {
	values map[string]string
	// overrides is the value for metadata.MirrorTopic.Overrides.
	overrides string
	table     bool // table.enable is set in the source
	protected bool // deletion.protection.enable is set in the source
	err       error
}

func compacted(configs map[string]string) bool {
	return strings.Contains(configs["cleanup.policy"], "compact")
}

// configs returns an entry for each of the named topics. After a request has failed or the results have exceeded their allowance,
// the topics of that request and all later ones get the error.
func (c *client) configs(names []string) map[string]topicConfigs {
	result := map[string]topicConfigs{}
	kept := c.m.newAllowance()
	var err error
	for chunk := range slices.Chunk(names, namesPerRequest) {
		var req wire.DescribeConfigsRequest
		var resp wire.DescribeConfigsResponse
		for _, name := range chunk {
			req.Resources = append(req.Resources,
				wire.DescribeConfigsRequestDescribeConfigsResource{ResourceType: metadata.TopicResource, ResourceName: name})
		}

		if err == nil {
			err = c.withAny(func(l *link) error { return l.call(&req, describeConfigsVersion, &resp) })
		}

		for i := 0; err == nil && i < len(resp.Results); i++ {
			name, configs := resp.Results[i].ResourceName, configsOf(&resp.Results[i])
			size := elementBytes + len(name)
			for _, value := range configs.values {
				size += len(value)
			}
			err = kept.take(size)
			result[name] = configs
		}

		for _, name := range chunk {
			if _, found := result[name]; !found || err != nil {
				result[name] = topicConfigs{err: cmp.Or(err, errOmitted)}
			}
		}
	}
	return result
}

func configsOf(described *wire.DescribeConfigsResponseDescribeConfigsResult) topicConfigs {
	values, explicit := map[string]string{}, map[string]string{}
	for _, entry := range described.Configs {
		if entry.Value == nil {
			continue
		}
		values[entry.Name] = *entry.Value
		if config.Source(entry.ConfigSource) == config.SourceTopic {
			explicit[entry.Name] = *entry.Value
		}
	}

	values = config.MirroredValues(values)
	err := sourceError(described.ErrorCode)
	for _, key := range []string{"cleanup.policy", "retention.ms", "retention.bytes", "delete.retention.ms"} {
		if _, ok := values[key]; !ok && err == nil { // the local default could delete records
			err = fmt.Errorf("%w: the topic has no %s", errMalformed, key)
		}
	}

	overrides, protected := sortedKeys(config.MirroredValues(explicit)), config.IsDeletionProtected(explicit)
	if protected { // the copy gets it only at the handover, so that it can be deleted and copied again until then
		overrides = append(overrides, config.DeletionProtectionKey)
	}
	return topicConfigs{
		values: values, overrides: cmp.Or(strings.Join(overrides, ","), "none"), err: err,
		table: config.IsTrue(explicit["table.enable"]), protected: protected,
	}
}
