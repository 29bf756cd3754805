package console

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// Limits for shared searches, which every node keeps in memory and in its metadata log.
const (
	maxSharedSearches        = 1000
	maxSharedSearchBytes     = 1 << 20  // of all values
	maxTopicSearchBytes      = 64 << 10 // of the values of one topic
	maxSearchValueBytes      = 16 << 10
	userSearchChangesPerHour = 120 // per node; also the burst size
	searchChangesPerSecond   = 2   // of all users, on average over searchChangeWindow, per node
	searchChangeWindow       = 2 * time.Minute
	searchWriteTimeout       = 30 * time.Second
	// searchVisibleTimeout is how long a change waits for this node's metadata to contain it.
	searchVisibleTimeout = 3 * time.Second
)

// errSearchNotVisible means that a change is committed, but this node's metadata does not show it.
var errSearchNotVisible error = &failure.Error{Status: http.StatusGatewayTimeout, Code: failure.CodeTimedOut,
	Message: "The controller accepted the change, but it has not taken effect on this node. Reload the list, and check the controllers."}

// sharedSearches serializes and throttles this node's changes.
type sharedSearches struct {
	mu      sync.Mutex
	changes *ratelimit.Limiter

	usersMu sync.Mutex
	users   map[string]*ratelimit.Limiter // by user name or, without logins, by address
}

// allow charges one change to a user and to the node. A user who is over the limit does not use up the node's allowance.
func (s *sharedSearches) allow(now func() time.Time, user string) bool {
	s.usersMu.Lock()
	defer s.usersMu.Unlock()

	limiter := s.users[user]
	if (limiter != nil && limiter.Available() == 0) || !s.changes.Allow() {
		return false
	}

	if limiter == nil {
		// A limiter that has refilled is the same as a new one, so it can be forgotten.
		maps.DeleteFunc(s.users, func(_ string, l *ratelimit.Limiter) bool { return l.Available() >= userSearchChangesPerHour })
		limiter = ratelimit.New(now, userSearchChangesPerHour/time.Hour.Seconds(), time.Hour)
		s.users[user] = limiter
	}
	return limiter.Allow()
}

// searchConfigKey returns the key of a search. It is a digest, because users who cannot describe the topic may see it.
func searchConfigKey(topic, name string) string {
	digest := sha256.Sum256([]byte(topic + "/" + name))
	return fmt.Sprintf("%s%x", manage.SearchConfigPrefix, digest[:16])
}

// decodeSearches returns the searches among dynamic configs by key, ignoring invalid entries.
func decodeSearches(configs map[string]string) map[string]storedSearch {
	all := map[string]storedSearch{}
	for key, value := range configs {
		var s storedSearch
		if strings.HasPrefix(key, manage.SearchConfigPrefix) && json.Unmarshal([]byte(value), &s) == nil &&
			key == searchConfigKey(s.Topic, s.Name) {
			all[key] = s
		}
	}
	return all
}

// changeSharedSearch stores a search, or deletes it if search is nil. The caller has authorized the user. Like the history,
// the searches are the node's own data, which it writes under its own identity.
func (c *call) changeSharedSearch(cluster *cluster, topic searchTopic, name string, search *view.SavedSearch) error {
	shared := &c.server.sharedSearches
	if !shared.allow(c.server.now, cmp.Or(c.identity.name, c.identity.address)) {
		return failure.TooMany("Saved searches were changed too often. Try again in a minute.")
	}

	shared.mu.Lock()
	defer shared.mu.Unlock()
	if err := c.Err(); err != nil { // the client may have left while the request waited for the lock
		return err
	}

	key, value := searchConfigKey(topic.Topic, name), ""
	change := manage.ConfigChange{Unset: []string{key}}
	if search != nil {
		var encoded strings.Builder
		encoder := json.NewEncoder(&encoded)
		encoder.SetEscapeHTML(false)
		err := encoder.Encode(storedSearch{searchTopic: topic, SavedSearch: *search})
		if err != nil {
			return err
		}
		if value = strings.TrimSpace(encoded.String()); len(value) > maxSearchValueBytes {
			return errSearchTooLong()
		}
		change.Set = map[string]string{key: value}
		if change.Unset, err = cluster.reserveSearch(c, topic, key, len(value)); err != nil {
			return err
		}
	}

	writer := manage.NewManager(cluster.Collecting(), nil)
	// A client that disconnects must not interrupt the write, or a committed change would not be logged.
	writeCtx, cancelWrite := context.WithTimeout(context.WithoutCancel(c), searchWriteTimeout)
	defer cancelWrite()
	if _, err := writer.AlterConfigs(writeCtx, kmsg.ConfigResourceTypeBroker, "", change, false); err != nil {
		return err
	}

	// The next list is read from this node's metadata, so the response waits until that has the change.
	ctx, cancel := context.WithTimeout(c, searchVisibleTimeout)
	defer cancel()
	for cluster.SavedSearches()[key] != value {
		const step = 10 * time.Millisecond
		if sched.Sleep(ctx, step) != nil {
			return errSearchNotVisible
		}
	}
	return nil
}

// reserveSearch checks the limits for a new value of a key. If they are reached, it returns the keys of the searches of
// deleted and recreated topics, which must be removed to free space.
func (k *cluster) reserveSearch(ctx context.Context, topic searchTopic, key string, size int) (obsolete []string, err error) {
	configs := k.SavedSearches()
	others := decodeSearches(configs)
	delete(others, key)

	fits := func() bool {
		ofTopic, topicBytes, bytes := 0, size, size
		for key, s := range others {
			bytes += len(configs[key])
			if s.Topic == topic.Topic {
				ofTopic++
				topicBytes += len(configs[key])
			}
		}
		return len(others) < maxSharedSearches && bytes <= maxSharedSearchBytes &&
			ofTopic < maxTopicSearches && topicBytes <= maxTopicSearchBytes
	}
	if fits() {
		return nil, nil
	}

	// Only current metadata of a principal that sees all topics shows that another topic was deleted.
	collector := k.Collecting()
	collector.AwaitRefresh(ctx, collector.Meta)
	meta := collector.Meta.Newest.Load()
	complete := meta != nil && collector.Meta.Problem() == nil && (k.Unrestricted || k.Collector != nil)
	isObsolete := func(s storedSearch) bool {
		if s.Topic == topic.Topic {
			return !s.matches(topic)
		}
		return complete && (meta.Topics[s.Topic] == nil || !s.matches(newSearchTopic(s.Topic, meta.Topics[s.Topic].ID)))
	}

	for _, key := range slices.Sorted(maps.Keys(others)) {
		if isObsolete(others[key]) {
			obsolete = append(obsolete, key)
			delete(others, key)
		}
	}
	if !fits() {
		return nil, errTooManySearches()
	}
	return obsolete, nil
}
