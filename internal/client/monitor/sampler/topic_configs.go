package sampler

import (
	"context"
	"maps"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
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
func (p *TopicConfigs) Get(ctx context.Context, now time.Time, topics []string) map[string]TopicConfig {
	found, missing, updated := p.cached(now, topics)
	if len(missing) == 0 {
		return found
	}

	select {
	case p.requests <- missing:
	default: // the queue is full
	}

	wait := time.NewTimer(topicConfigWait)
	defer wait.Stop()
	select {
	case <-updated:
		found, _, _ = p.cached(now, topics)
	case <-wait.C:
	case <-ctx.Done():
	}
	return found
}

// cached returns the cached configs, the topics to request, and a channel that the next update closes. An expired entry is both
// returned and listed as missing.
func (p *TopicConfigs) cached(now time.Time, topics []string) (found map[string]TopicConfig, missing []string, updated chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	found = map[string]TopicConfig{}
	for _, topic := range topics {
		if known, ok := p.known[topic]; ok {
			found[topic] = known
			if now.Before(known.until) {
				continue
			}
		}
		missing = append(missing, topic)
	}
	return found, missing, p.updated
}

// Invalidate removes a topic from the cache. Call it after changing the topic's configs.
func (p *TopicConfigs) Invalidate(topic string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.known, topic)
}

// store adds configs to the cache, and wakes the callers of Get that are waiting.
func (p *TopicConfigs) store(all map[string]TopicConfig) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if len(p.known) > maxTopicConfigs {
		clear(p.known)
	}
	maps.Copy(p.known, all)
	close(p.updated)
	p.updated = make(chan struct{})
}

// runTopicConfigs serves the requests that Get queues, until ctx is canceled.
func (k *Sampler) runTopicConfigs(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case topics := <-k.TopicConfigs.requests:
			k.fetchTopicConfigs(ctx, topics)
		}
	}
}

// fetchTopicConfigs requests the configs of topics, and caches those that it receives, even after an error.
func (k *Sampler) fetchTopicConfigs(ctx context.Context, topics []string) {
	requestCtx, cancel := context.WithTimeout(ctx, topicConfigTimeout)
	defer cancel()
	keys := []string{cleanupPolicyKey, minISRKey, tieredKey, retentionKey}
	all, err := k.DescribeConfigs(requestCtx, kmsg.ConfigResourceTypeTopic, topics, keys)
	if err != nil {
		k.Log.Debug("Failed to describe topic configs", "err", err)
	}

	fetched := map[string]TopicConfig{}
	for topic, configs := range all {
		p := TopicConfig{until: k.Now().Add(topicConfigAge)}
		for _, c := range configs {
			switch {
			case c.Value == nil:
			case c.Name == tieredKey:
				p.Tiered = *c.Value == "true"
			case c.Name == retentionKey:
				p.RetentionMs = *c.Value
			case c.Name == minISRKey:
				p.MinISR, _ = strconv.Atoi(*c.Value) // 0 if invalid
			default: // cleanupPolicyKey
				p.Cleanup = *c.Value
			}
		}
		fetched[topic] = p
	}

	k.TopicConfigs.store(fetched)
	k.Changes.Add(1)
}
