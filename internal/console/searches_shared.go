package console

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/console/failure"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/ratelimit"
)

// The consoles of a cluster's nodes share saved searches as cluster-wide dynamic broker configs, one for each search
// (see docs/decisions). DescribeConfigs hides the values of unknown keys, so each node reads them from its own copy of
// the metadata.
const searchConfigPrefix = "console.saved.search."

// Limits for shared searches, which every node keeps in memory and in its metadata log.
const (
	maxSharedSearches      = 1000
	maxSharedSearchBytes   = 1 << 20 // of all values
	maxSearchValueBytes    = 16 << 10
	searchChangesPerSecond = 2 // on average over searchChangeWindow, per node
	searchChangeWindow     = 2 * time.Minute
	// searchVisibleTimeout is how long a change waits for this node's metadata to contain it.
	searchVisibleTimeout = 3 * time.Second
)

// sharedSearches serializes and throttles this node's changes.
type sharedSearches struct {
	mu      sync.Mutex
	changes *ratelimit.Limiter
}

// searchConfigKey returns the key of a search. It is a digest, because users who cannot describe the topic may see it.
func searchConfigKey(topic, name string) string {
	digest := sha256.Sum256([]byte(topic + "/" + name))
	return fmt.Sprintf("%s%x", searchConfigPrefix, digest[:16])
}

// decodeSearches returns the searches among dynamic configs by key, ignoring invalid entries.
func decodeSearches(configs map[string]string) map[string]storedSearch {
	all := map[string]storedSearch{}
	for key, value := range configs {
		var s storedSearch
		if strings.HasPrefix(key, searchConfigPrefix) && json.Unmarshal([]byte(value), &s) == nil && key == searchConfigKey(s.Topic, s.Name) {
			all[key] = s
		}
	}
	return all
}

// changeSharedSearch stores a search, or deletes it if search is nil. The caller has authorized the user. Like the history,
// the searches are the node's own data, which it writes under its own identity.
func (c *call) changeSharedSearch(k *cluster, topic, name string, search *view.SavedSearch) error {
	shared := &c.s.sharedSearches
	if !shared.changes.Allow() {
		return failure.TooMany("Saved searches were changed too often. Try again in a minute.")
	}
	shared.mu.Lock()
	defer shared.mu.Unlock()
	if err := c.Err(); err != nil {
		return err
	}
	key, value := searchConfigKey(topic, name), ""
	change := view.ConfigChange{Unset: []string{key}}
	if search != nil {
		encoded, err := json.Marshal(storedSearch{Topic: topic, SavedSearch: *search})
		if err != nil {
			return err
		}
		if value = string(encoded); len(value) > maxSearchValueBytes {
			return errSearchTooLong()
		}
		change.Set = map[string]string{key: value}
		if change.Unset, err = k.reserveSearch(topic, key, len(value)); err != nil {
			return err
		}
	}
	writer := &cluster{Cluster: k.Collecting()}
	if err := writer.alterConfigs(c, kmsg.ConfigResourceTypeBroker, "", change, false); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c, searchVisibleTimeout)
	defer cancel()
	for k.ClusterConfigs()[key] != value && ctx.Err() == nil {
		const step = 10 * time.Millisecond
		select {
		case <-ctx.Done(): // the change is committed and will appear later
		case <-time.After(step):
		}
	}
	return nil
}

// reserveSearch checks the limits for a new value of a key. If they are reached, it returns the keys of the searches of
// deleted topics, which must be removed to make room.
func (k *cluster) reserveSearch(topic, key string, size int) (obsolete []string, err error) {
	configs := k.ClusterConfigs()
	others := decodeSearches(configs)
	delete(others, key)
	fits := func() bool {
		ofTopic, bytes := 0, size
		for key, s := range others {
			if bytes += len(configs[key]); s.Topic == topic {
				ofTopic++
			}
		}
		return len(others) < maxSharedSearches && ofTopic < maxTopicSearches && bytes <= maxSharedSearchBytes
	}
	if fits() {
		return nil, nil
	}
	// Only a principal that sees all topics can tell that one was deleted.
	if m := k.Collecting().Meta.Newest.Load(); m != nil && (k.Unrestricted || k.Collector != nil) {
		for _, key := range slices.Sorted(maps.Keys(others)) {
			if other := others[key].Topic; m.Topics[other] == nil && other != topic {
				obsolete = append(obsolete, key)
				delete(others, key)
			}
		}
	}
	if !fits() {
		return nil, errTooManySearches()
	}
	return obsolete, nil
}
