package httpproxy

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/singleflight"

	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/registry/subjectcheck"
)

const clientID = "brolga-http-proxy"

// sessionKey is what requests must have in common to share connections and caches.
type sessionKey struct {
	user, credentials string
	from              netip.Addr
}

// session holds the connections and the caches of one caller. Only requests that have just been admitted with the same credentials
// can reach it.
type session struct {
	server *Server
	key    sessionKey
	caller Caller
	// client is for all requests except Produce and those of group members. None of them waits at the broker.
	client   *kgo.Client
	registry *schemaclient.Client // nil if there is none
	decoding *codec.Registry      // the same registry
	cluster  cache[struct{}, clusterInfo]
	topics   cache[string, *topic]
	schemas  cache[schemaRef, registered]
	stored   cache[string, adminapi.TopicSubjects] // by topic
	finder   subjectcheck.Finder
	// committed and uncommitted watch the ends of partitions at each isolation level.
	committed, uncommitted watcher
	releaseSlot            func()

	// Guarded by server.mu:
	refs           int // the calls and the consumer instances that keep the session open
	usedSinceSweep bool
	sweeper        *time.Timer // runs sweep
	producers      []*producer // idle, the most recently used last
}

// newClient returns a client that acts as a caller. It does not connect.
func (s *Server) newClient(caller Caller, more ...kgo.Opt) (*kgo.Client, error) {
	opts := []kgo.Opt{
		kgo.WithContext(s.ctx), kgo.ClientID(clientID), kgo.DisableClientMetrics(), kgo.MetadataMinAge(250 * time.Millisecond),
		kgo.RetryBackoffFn(func(failures int) time.Duration { return time.Duration(min(failures, 10)) * 50 * time.Millisecond }),
	}
	if caller.SASL != nil {
		opts = append(opts, kgo.SASL(caller.SASL))
	}
	return kgo.NewClient(slices.Concat(caller.Client, opts, more)...)
}

// openSession returns the session of a caller, who must release it.
func (s *Server) openSession(id identity) (*session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	ss := s.sessions[id.key]
	if ss == nil {
		release, err := s.sessionSlots.try(id.User, 1)
		if err != nil && s.evictSessionLocked(id.User) {
			release, err = s.sessionSlots.try(id.User, 1)
		}
		if err != nil {
			return nil, err
		}

		ss = &session{server: s, key: id.key, caller: id.Caller, releaseSlot: release}
		if err := ss.connect(); err != nil {
			release()
			return nil, err
		}
		ss.sweeper = time.AfterFunc(s.timing.idleSession, ss.sweep)
		s.sessions[id.key] = ss
	}

	ss.refs++
	return ss, nil
}

// evictSessionLocked closes an idle session to make room for one of a user, so that clients that keep changing their address or token
// are not rejected. It prefers the user's own, and closes that of another user only if all slots are taken. It reports whether it has
// closed one.
func (s *Server) evictSessionLocked(user string) bool {
	var victim *session
	full := s.sessionSlots.Used() >= s.sessionSlots.total
	for key, ss := range s.sessions {
		isOwn := key.user == user
		isFallback := full && victim == nil
		if ss.refs == 0 && (isOwn || isFallback) {
			victim = ss
		}
	}

	if victim != nil {
		victim.closeLocked()
	}
	return victim != nil
}

// connect creates the session's clients, which open their connections on demand.
func (ss *session) connect() (err error) {
	if opts := ss.caller.Registry; len(opts.URLs) > 0 {
		opts.Now = time.Now
		opts.Timeout = requestTimeout
		opts.UserAgent = clientID
		opts.CacheBytes = 4 << 20
		opts.Parsing = &ss.server.parsing
		if ss.registry, err = schemaclient.New(opts); err != nil {
			return err
		}
		ss.decoding = codec.FromClient(ss.server.ctx, ss.registry, time.Now)
	}

	ss.client, err = ss.server.newClient(ss.caller, adminapi.ClientOptions()...)
	return err
}

// release undoes one call of openSession, or ends the use by a consumer instance.
func (ss *session) release() {
	ss.server.mu.Lock()
	defer ss.server.mu.Unlock()
	ss.refs--
	ss.usedSinceSweep = true
}

// sweep closes what has not been used since the last sweep.
func (ss *session) sweep() {
	ss.server.mu.Lock()
	defer ss.server.mu.Unlock()
	if ss.server.sessions[ss.key] != ss {
		return // the session was closed after the timer had fired
	}

	if ss.refs == 0 && !ss.usedSinceSweep {
		ss.closeLocked()
		return
	}

	ss.usedSinceSweep = false
	ss.producers = slices.DeleteFunc(ss.producers, func(p *producer) bool {
		idle := time.Since(p.idleSince) >= ss.server.timing.idleSession
		if idle {
			go p.Close()
		}
		return idle
	})
	ss.sweeper.Reset(ss.server.timing.idleSession)
}

func (ss *session) closeLocked() {
	delete(ss.server.sessions, ss.key)
	ss.sweeper.Stop()
	ss.releaseSlot()
	go ss.client.Close()
	for _, p := range ss.producers {
		go p.Close()
	}
	ss.producers = nil
}

func (s *Server) closeSessions() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, ss := range s.sessions {
		ss.closeLocked()
	}
}

// requestContext returns the context of a request to a broker or the registry. It does not end with the HTTP request, because
// canceling would close a connection that other requests use.
func (s *Server) requestContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(s.ctx, requestTimeout)
}

// cache remembers successful lookups, and combines concurrent ones. The zero value is ready for use.
type cache[K comparable, V any] struct {
	loading singleflight.Group
	mu      sync.Mutex
	entries map[K]cached[V]
}

type cached[V any] struct {
	value V
	at    time.Time
}

const maxCacheEntries = 512

// get returns the value for a key, which it loads unless it has one that is younger than maxAge.
func (c *cache[K, V]) get(key K, maxAge time.Duration, load func() (V, error)) (V, error) {
	c.mu.Lock()
	e, ok := c.entries[key]
	c.mu.Unlock()
	if ok && time.Since(e.at) < maxAge {
		return e.value, nil
	}

	value, err, _ := c.loading.Do(fmt.Sprintf("%#v", key), func() (any, error) {
		value, err := load()
		c.put(key, value, err == nil)
		return value, err
	})
	return value.(V), err
}

// put stores a value if it is valid, and otherwise removes the key.
func (c *cache[K, V]) put(key K, value V, valid bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !valid {
		delete(c.entries, key)
		return
	}

	// A full cache starts over.
	if c.entries == nil || len(c.entries) >= maxCacheEntries {
		c.entries = map[K]cached[V]{}
	}
	c.entries[key] = cached[V]{value, time.Now()}
}
