package sampler

import (
	"context"
	"maps"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/config"
)

// TopicConfigs caches the topic configs that the topic list needs. A background goroutine requests missing entries, so
// that a page waits only briefly.
type TopicConfigs struct {
	requests chan []string

	mu      sync.Mutex
	known   map[string]TopicConfig
	updated chan struct{} // closed after an update
}

// TopicConfig holds the cached configs of one topic.
type TopicConfig struct {
	Cleanup     string // cleanup.policy
	MinISR      int    // min.insync.replicas, or 0 if unknown
	Tiered      bool   // remote.storage.enable
	Protected   bool   // deletion.protection.enable
	RetentionMs string // retention.ms
	until       time.Time
}

const (
	topicConfigAge     = 30 * time.Second
	maxTopicConfigs    = 20_000
	topicConfigWait    = 80 * time.Millisecond // how long Get waits
	topicConfigTimeout = 5 * time.Second       // request timeout
	cleanupPolicyKey   = "cleanup.policy"
	tieredKey          = "remote.storage.enable"
	retentionKey       = "retention.ms"
	minISRKey          = "min.insync.replicas"
)

func newTopicConfigs() *TopicConfigs {
	return &TopicConfigs{requests: make(chan []string, 4), known: map[string]TopicConfig{}, updated: make(chan struct{})}
}

// Get returns the cached configs of the given topics, waiting up to topicConfigWait for missing ones.
func (c *TopicConfigs) Get(ctx context.Context, now time.Time, topics []string) map[string]TopicConfig {
	found, missing, updated := c.cached(now, topics)
	if len(missing) == 0 {
		return found
	}

	select {
	case c.requests <- missing:
	default: // the queue is full
	}

	wait := time.NewTimer(topicConfigWait)
	defer wait.Stop()
	select {
	case <-updated:
		found, _, _ = c.cached(now, topics)
	case <-wait.C:
	case <-ctx.Done():
	}
	return found
}

// cached returns the cached configs, the topics to request, and a channel that the next update closes. An expired entry is both
// returned and listed as missing.
func (c *TopicConfigs) cached(now time.Time, topics []string) (found map[string]TopicConfig, missing []string, updated chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	found = map[string]TopicConfig{}
	for _, topic := range topics {
		if known, ok := c.known[topic]; ok {
			found[topic] = known
			if now.Before(known.until) {
				continue
			}
		}
		missing = append(missing, topic)
	}
	return found, missing, c.updated
}

// Invalidate removes a topic from the cache. Call it after changing the topic's configs.
func (c *TopicConfigs) Invalidate(topic string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.known, topic)
}

// store adds configs to the cache, and wakes the callers of Get that are waiting.
func (c *TopicConfigs) store(all map[string]TopicConfig) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if len(c.known) > maxTopicConfigs {
		clear(c.known)
	}
	maps.Copy(c.known, all)
	close(c.updated)
	c.updated = make(chan struct{})
}

// runTopicConfigs serves the requests that Get queues, until ctx is canceled.
func (s *Sampler) runTopicConfigs(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case topics := <-s.TopicConfigs.requests:
			s.fetchTopicConfigs(ctx, topics)
		}
	}
}

// fetchTopicConfigs requests the configs of topics, and caches those that it receives, even after an error.
func (s *Sampler) fetchTopicConfigs(ctx context.Context, topics []string) {
	requestCtx, cancel := context.WithTimeout(ctx, topicConfigTimeout)
	defer cancel()
	keys := []string{cleanupPolicyKey, minISRKey, tieredKey, retentionKey, config.DeletionProtectionKey}
	all, err := s.DescribeConfigs(requestCtx, kmsg.ConfigResourceTypeTopic, topics, keys)
	if err != nil {
		s.Log.Debug("Failed to describe topic configs", "err", err)
	}

	fetched := map[string]TopicConfig{}
	for topic, configs := range all {
		cached := TopicConfig{until: s.Now().Add(topicConfigAge)}
		for _, entry := range configs {
			switch {
			case entry.Value == nil:
			case entry.Name == tieredKey:
				cached.Tiered = *entry.Value == "true"
			case entry.Name == config.DeletionProtectionKey:
				cached.Protected = config.IsTrue(*entry.Value)
			case entry.Name == retentionKey:
				cached.RetentionMs = *entry.Value
			case entry.Name == minISRKey:
				cached.MinISR, _ = strconv.Atoi(*entry.Value) // 0 if invalid
			default: // cleanupPolicyKey
				cached.Cleanup = *entry.Value
			}
		}
		fetched[topic] = cached
	}

	s.TopicConfigs.store(fetched)
	s.Changes.Add(1)
}
