package httpproxy

import (
	"context"
	"net/http"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
)

const (
	// maxBodyBytes limits a produce request, or one record of a produce stream. maxControlBytes limits other bodies.
	maxBodyBytes    = 8 << 20
	maxControlBytes = 512 << 10
	// maxRecords limits the records of a produce request, and maxHeaders the headers of a record.
	maxRecords = 10_000
	maxHeaders = 1000
	// recordBytes is the memory that is reserved for a record to produce, in addition to its text.
	recordBytes = 1 << 10
	// freeBytes is the size of the bodies and responses that are bounded only by the number of connections.
	freeBytes = 16 << 10
	// mediumBytes is the size of the bodies that are limited by their number.
	mediumBytes = 256 << 10
	// maxPollBytes limits the response of a consumer instance, unless one record is larger.
	maxPollBytes = 4 << 20
	// envelopeBytes is enough for the topic, the numbers and the punctuation of a record in a response.
	envelopeBytes = 400
	// maxGroupBytes limits what other members of a group control: a subscription, an assignment, or the metadata of offsets.
	maxGroupBytes = 1 << 20
	// producersPerTopic keeps an unavailable topic from occupying all of a user's producers.
	producersPerTopic = 64
	maxProducers      = 256
	// defaultConns is the number of connections from which the limits have their full size.
	defaultConns = 4096
	unlimited    = 1 << 30
	// queueTimeout is how long a request waits for its share of a limit.
	queueTimeout = 10 * time.Second
)

// limit is a resource that is divided among users.
type limit struct {
	*fair.Semaphore[string]
	total, share int64
	what         string // completes the sentence "The proxy has too many"
}

// limits bound the memory and the connections of a proxy. A request that waits for several does so in the order of the fields.
type limits struct {
	sessionSlots, streamSlots, instanceSlots limit
	mediumBodies, bodyBytes                  limit // as received; decoding makes two more copies
	recordSlots                              limit // decoded records that wait for their acknowledgment
	topicProducers                           limit // by user and topic
	producers, fetches, filters              limit
	responseBytes                            limit // its total also limits one record; encoding makes three more copies
}

// newLimits gives a user a quarter of each limit. Without logins there is only one user, who can have all of it.
func newLimits(maxConns int, logins bool) limits {
	// A limit from divide has a total that the users share. One from each only limits every user separately.
	divide := func(total int64, what string) limit {
		share := total
		if logins {
			share = max(total/4, 1)
		}
		return limit{fair.NewSemaphore[string](total, share), total, share, what}
	}
	each := func(share int64, what string) limit {
		return limit{fair.NewSemaphore[string](unlimited, share), unlimited, share, what}
	}

	fetches := divide(16, "fetches in progress")
	filters := each(unlimited, "filters in progress") // otherwise, one slow filter would hold up all others
	if logins {
		// Users who exceed a quota keep their shares while the brokers delay them.
		fetches.Semaphore = fair.NewSemaphore[string](16*fetches.share, fetches.share)
		filters = each(int64(max(runtime.GOMAXPROCS(0)/2, 1)), filters.what)
	}

	// Sessions, instances and producers have connections to the brokers, which must not crowd out a host's other clients.
	scaled := func(most int64) int64 { return max(most*int64(min(maxConns, defaultConns))/defaultConns, 4) }
	producers := divide(scaled(maxProducers), "produce requests in progress")
	return limits{
		sessionSlots:   divide(scaled(1024), "different credentials or client addresses"),
		streamSlots:    divide(int64(maxConns/2), "open streams"),
		instanceSlots:  divide(scaled(512), "consumer instances"),
		mediumBodies:   divide(128, "requests in progress"),
		bodyBytes:      divide(6*maxBodyBytes, "large requests in progress"),
		recordSlots:    divide(6*maxRecords, "records in progress"),
		topicProducers: each(min(max(producers.share/2, 1), producersPerTopic), "requests in progress for this topic"),
		producers:      producers,
		fetches:        fetches,
		filters:        filters,
		// A negative argument reads the memory limit without changing it.
		responseBytes: divide(min(64<<20, debug.SetMemoryLimit(-1)/10), "large responses in progress"),
	}
}

func (l limit) exceeded() error {
	return fail(http.StatusTooManyRequests, "The proxy has too many %s. Try again later.", l.what)
}

// try takes n units if they are available now. A request for more than a user's share takes all of that.
func (l limit) try(user string, n int64) (release func(), _ error) {
	n = min(n, l.share)
	if !l.TryAcquire(user, n) {
		return nil, l.exceeded()
	}
	return func() { l.Release(user, n) }, nil
}

// take is like try, but waits for up to queueTimeout.
func (l limit) take(ctx context.Context, user string, n int64) (release func(), _ error) {
	n = min(n, l.share)
	if !l.TryAcquire(user, n) {
		ctx, cancel := context.WithTimeout(ctx, queueTimeout)
		defer cancel()
		if l.Acquire(ctx, user, n) != nil {
			return nil, l.exceeded()
		}
	}
	return func() { l.Release(user, n) }, nil
}
