package api

import (
	"hash/maphash"
	"reflect"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/pattern"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// An array element of a few bytes is decoded into a struct and gets its own row in the response, so a request can
// expand greatly. The number of elements in a request is therefore limited, and large requests reserve memory in their
// user's account before they are decoded. A small request with few elements waits only if it needs a regular expression or
// has a large response.
const (
	// maxElements limits the total number of array elements in a client's request. Inter-node requests and Metadata use
	// Kafka's limit for a single array instead.
	maxElements = 250_000
	// maxDescribedConfigs is the limit for DescribeConfigs, in which each element expands to all keys of its resource.
	maxDescribedConfigs = 20_000
	// maxDecodedBytes limits a request that is decoded into structs, which copies its strings. Produce is not decoded.
	maxDecodedBytes = 32 << 20

	// elementCost and byteCost estimate the memory of a request, its handler and its response.
	elementCost = 512
	byteCost    = 4
	// fetchElementCost is higher, because a fetch keeps the state of each partition until its response has been sent.
	fetchElementCost = 1024
	// smallRequestBytes is the size up to which a request is decoded before it has a reservation. It needs none at all if its elements
	// cost at most freeRequestBytes.
	smallRequestBytes = 4 << 10
	freeRequestBytes  = 16 << 10
	// largeReservation is the reservation above which the state of a fetch is not reused.
	largeReservation = 16 << 20
	// DefaultMaxReservation is the default of Options.MaxReservation, and the least with which all the limits above apply in full.
	DefaultMaxReservation = 128 << 20

	// bytesPerElement is the first guess at the encoded size of an element. Most are larger.
	bytesPerElement = 16
	// shortPollMs is how long a fetch with a reservation waits for records while its user's memory is scarce.
	shortPollMs = 500
)

// elementLimit returns the number of array elements that a request may have, unless it is a small one; see smallRequestBytes.
func (a *API) elementLimit(c *Call) int {
	switch key := c.Header.APIKey; {
	case key == wire.APIKeyDescribeConfigs:
		return a.scaled(maxDescribedConfigs)
	case c.memory == nil: // a request of another node
		return wire.MaxArrayLength
	case key == wire.APIKeyMetadata:
		return a.scaled(wire.MaxArrayLength)
	}
	return a.scaled(maxElements)
}

// scaled lowers a limit on a node with little memory.
func (a *API) scaled(limit int) int {
	return int(int64(limit) * a.MaxReservation / DefaultMaxReservation)
}

// fromNode reports whether a request is an inter-node request: the client claims to be a node or uses a controller listener, and has
// CLUSTER_ACTION. A forwarded request is not one.
func (a *API) fromNode(c *Call) bool {
	node := stateOf(c.Conn).softwareName == wire.NodeSoftwareName || a.listenerKind(c.Conn.Listener()) == wire.ControllerListener
	return node && c.forwarded == nil && a.isAllowed(c, auth.ClusterAction, auth.Cluster, auth.ClusterName)
}

// MayBeNode implements server.Handler.
func (a *API) MayBeNode(conn *server.Conn) bool {
	c := &Call{Conn: conn, Image: a.Image()}
	return a.isNodeListener(conn.Listener()) && a.isAllowed(c, auth.ClusterAction, auth.Cluster, auth.ClusterName)
}

// isNodeListener reports whether other nodes connect to a listener.
func (a *API) isNodeListener(name string) bool {
	return a.listenerKind(name) == wire.ControllerListener || name == a.Config().Static.InterBrokerListener()
}

// decode reserves the memory of a request and decodes it. The reservation lasts until the response has been built.
func (a *API) decode(c *Call, reader *wire.Reader, req wire.Request) error {
	size := reader.Remaining()
	perElement := int64(elementCost)
	if c.Header.APIKey == wire.APIKeyFetch {
		perElement = fetchElementCost
	}
	// A fetch keeps its reservation while it waits for records, so it must leave more memory for its user's other requests.
	c.memory.SetPolling(c.Header.APIKey == wire.APIKeyFetch || c.Header.APIKey == wire.APIKeyShareFetch)
	defer c.memory.SetPolling(false)

	start := *reader // a copy, from which decoding can start over
	if size <= smallRequestBytes {
		req.Decode(reader, c.Version)
		bytes := int64(reader.Elements()) * perElement
		if bytes <= freeRequestBytes || reader.Err() != nil || c.memory.TryReserve(bytes) {
			return reader.Err()
		}
		return c.decodeWhenReserved(bytes, reader, start, req)
	}

	limit := a.elementLimit(c)
	if c.memory == nil { // a request of another node
		reader.LimitElements(limit)
		req.Decode(reader, c.Version)
		return reader.Err()
	}

	// Group members wait for each other, so they must not hold a reservation. Their metadata is not copied, and the
	// coordinator rejects it if it is too large.
	fromMember := c.Header.APIKey == wire.APIKeyJoinGroup || c.Header.APIKey == wire.APIKeySyncGroup
	if maxBytes := a.scaled(maxDecodedBytes); size > maxBytes && !fromMember {
		return server.LimitError{Limit: "bytes in a request other than Produce", Max: maxBytes}
	}

	cost := func(elements int) int64 { return int64(elements)*perElement + int64(size)*byteCost }
	// Reserving the worst case of one element per byte would make ordinary requests wait, so decoding starts with a guess.
	before := c.memory.Reserved()
	for guess := min(size/bytesPerElement, limit); ; guess = min(4*guess, limit) {
		start.LimitElements(guess)
		err := c.decodeWhenReserved(cost(guess), reader, start, req)
		if err == nil {
			break
		}
		if reader.Elements() <= guess { // the guess was not the problem
			return err
		}
		if guess == limit {
			return tooManyElements(limit)
		}
		c.memory.Shrink(before)
	}

	// The reservation was made for the guess, which may be too high.
	if fromMember {
		c.memory.Shrink(before)
	} else {
		c.memory.Shrink(before + cost(reader.Elements()))
	}
	return nil
}

func tooManyElements(limit int) error {
	return server.LimitError{Limit: "array elements in a request", Max: limit}
}

// decodeWhenReserved reserves bytes, and then decodes with reader from start. While it waits, req holds nothing from an earlier attempt.
func (c *Call) decodeWhenReserved(bytes int64, reader *wire.Reader, start wire.Reader, req wire.Request) error {
	*reader = start
	if !c.memory.TryReserve(bytes) {
		reflect.ValueOf(req).Elem().SetZero()
		if err := c.reserve(bytes); err != nil {
			return err
		}
	}
	req.Decode(reader, c.Version)
	return reader.Err()
}

// reserve waits until the user's account has bytes more for the request.
func (c *Call) reserve(bytes int64) error {
	if c.memory.TryReserve(bytes) {
		return nil
	}
	defer c.addRemoteTime(time.Now())
	return c.memory.Reserve(bytes)
}

// reserveForPattern reserves the memory of a regular expression until release is called.
func (c *Call) reserveForPattern() (release func(), err error) {
	before := c.memory.Reserved()
	return func() { c.memory.Shrink(before) }, c.reserve(pattern.MaxBytes)
}

// setClientID remembers the client ID of a connection. A long one is charged twice, because the data flow may keep an earlier one. It
// fails if the user's account has no room for it.
func setClientID(conn *server.Conn, id *string) error {
	const freeBytes = 512
	state := stateOf(conn)

	if id != nil && len(*id) > max(freeBytes, state.longestClientID) {
		if !conn.HasValidSession() {
			return nil // it is kept only to save allocations
		}
		if !conn.Memory().Admit(2 * int64(len(*id)-state.longestClientID)) {
			conn.Memory().Account().CountRejection()
			return memory.ErrExhausted
		}
		state.longestClientID = len(*id)
	}
	state.clientID = id
	return nil
}

// limitWait returns how long a fetch may wait for records. Waiting fetches must not block their user's other requests for long.
func (c *Call) limitWait(waitMs int32) int32 {
	if c.memory.Reserved() > 0 && c.memory.Scarce() {
		return min(waitMs, shortPollMs)
	}
	return waitMs
}

// memoryOwner returns the user whom a request is charged to.
func (c *Call) memoryOwner() memory.Owner {
	if c.forwarded == nil {
		return server.OwnerOf(c.principal(), c.Conn.RemoteAddr().Addr().Unmap())
	}
	owner := server.OwnerOf(c.principal(), c.forwarded.host)
	owner.Forwarded = true
	return owner
}

// stateOwner returns who a coordinator charges for what the request stores.
func (c *Call) stateOwner() fair.StateOwner {
	if p := c.principal(); !p.Is(auth.Anonymous) {
		return fair.ByUser(p.Name)
	}
	return fair.ByHost(c.Conn.RemoteAddr().Addr().Unmap())
}

// namedPartitions is the set of partitions seen so far in a request.
type namedPartitions map[namedPartition]bool

type namedPartition struct {
	group, topic string
	topicID      wire.UUID
	number       int32
}

// dropSeen removes the partitions of a topic that were already seen from numbers, in place, and marks the rest as seen.
func (seen namedPartitions) dropSeen(topic namedPartition, numbers []int32) []int32 {
	return slices.DeleteFunc(numbers, func(number int32) bool {
		topic.number = number
		repeated := seen[topic]
		seen[topic] = true
		return repeated
	})
}

// dropRepeatedPartitions is like dropRepeats, for requests in which each partition, or each group without a topic list,
// gets a description of unbounded size.
func dropRepeatedPartitions(req wire.Request) {
	seen := namedPartitions{}
	switch req := req.(type) {
	case *wire.DescribeProducersRequest:
		for i := range req.Topics {
			t := &req.Topics[i]
			t.PartitionIndexes = seen.dropSeen(namedPartition{topic: t.Name}, t.PartitionIndexes)
		}
	case *wire.OffsetFetchRequest:
		for i := range req.Topics {
			t := &req.Topics[i]
			t.PartitionIndexes = seen.dropSeen(namedPartition{topic: t.Name}, t.PartitionIndexes)
		}
		req.Groups = slices.DeleteFunc(req.Groups, func(g wire.OffsetFetchRequestGroup) bool {
			for i := range g.Topics {
				t := &g.Topics[i]
				t.PartitionIndexes = seen.dropSeen(namedPartition{group: g.GroupId, topic: t.Name, topicID: t.TopicId}, t.PartitionIndexes)
			}
			// A group without a topic list wants all of its offsets. The partition -1 stands for them.
			return g.Topics == nil && len(seen.dropSeen(namedPartition{group: g.GroupId}, []int32{-1})) == 0
		})
	}
}

// maxRepeats is the array length up to which duplicates are not removed.
const maxRepeats = 8

// dropRepeats removes duplicate elements from the long arrays of a read-only request. Otherwise a request could name a
// large group or topic many times and get a description for each.
func dropRepeats(req reflect.Value) {
	for i := range req.NumField() {
		list := req.Field(i)
		if list.Kind() != reflect.Slice || list.Len() <= maxRepeats {
			continue
		}

		var hash maphash.Hash
		seen, kept := make(map[uint64]struct{}, list.Len()), 0
		for j := range list.Len() {
			hash.Reset()
			hashValue(&hash, list.Index(j))
			if _, ok := seen[hash.Sum64()]; !ok { // the seed is random, so a client cannot force a collision
				seen[hash.Sum64()] = struct{}{}
				list.Index(kept).Set(list.Index(j))
				kept++
			}
		}
		list.SetLen(kept)
	}
}

// hashValue adds a field of a request to h, including everything that it points to.
func hashValue(h *maphash.Hash, v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		maphash.WriteComparable(h, v.IsNil())
		if !v.IsNil() {
			hashValue(h, v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			hashValue(h, v.Field(i))
		}
	case reflect.Slice, reflect.Array:
		maphash.WriteComparable(h, v.Len())
		for i := range v.Len() {
			hashValue(h, v.Index(i))
		}
	case reflect.String:
		maphash.WriteComparable(h, v.String())
	case reflect.Bool:
		maphash.WriteComparable(h, v.Bool())
	case reflect.Uint8, reflect.Uint16, reflect.Uint32:
		maphash.WriteComparable(h, v.Uint())
	default:
		maphash.WriteComparable(h, v.Int())
	}
}

// isDescribeAPI reports whether an API returns a description of unbounded size for each element of its request.
func isDescribeAPI(apiKey int16) bool {
	switch apiKey {
	case wire.APIKeyMetadata, wire.APIKeyOffsetFetch, wire.APIKeyDescribeGroups, wire.APIKeyDescribeConfigs, wire.APIKeyDescribeLogDirs,
		wire.APIKeyDescribeProducers, wire.APIKeyDescribeTransactions, wire.APIKeyConsumerGroupDescribe, wire.APIKeyShareGroupDescribe,
		wire.APIKeyDescribeTopicPartitions, wire.APIKeyDescribeShareGroupOffsets, wire.APIKeyStreamsGroupDescribe:
		return true
	}
	return false
}
