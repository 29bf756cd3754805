package sampler

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// VersionGuess returns the configured version or else the Kafka release that matches the brokers' API versions. It
// returns "" until that is known.
func (s *Sampler) VersionGuess() string {
	if s.Version != "" {
		return s.Version
	}
	if v := s.version.Load(); v != nil {
		return *v
	}
	return ""
}

// IsBrolga reports whether the brokers are known to be brolga's.
func (s *Sampler) IsBrolga() bool { return s.isBrolga.Load() }

// awaitVersion retries version detection until it succeeds or ctx is canceled.
func (s *Sampler) awaitVersion(ctx context.Context) {
	const pause = 2 * time.Second
	for s.version.Load() == nil {
		if s.Meta.Newest.Load() != nil {
			s.detectVersion(ctx)
		}
		if sched.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// readBrokerConfigs reads delete.topic.enable and transaction.max.timeout.ms from a broker.
func (s *Sampler) readBrokerConfigs(ctx context.Context, broker int32) {
	const deletion, maxTimeout = "delete.topic.enable", "transaction.max.timeout.ms"
	id := strconv.Itoa(int(broker))
	all, err := s.DescribeConfigs(ctx, kmsg.ConfigResourceTypeBroker, []string{id}, []string{deletion, maxTimeout})
	if err != nil {
		return // keep the defaults, for example without DESCRIBE_CONFIGS
	}

	for _, c := range all[id] {
		if c.Value == nil {
			continue
		}
		switch c.Name {
		case deletion:
			s.NoDeletion.Store(*c.Value == "false")
		case maxTimeout:
			if ms, err := strconv.ParseInt(*c.Value, 10, 64); err == nil && ms > 0 {
				s.MaxTransactionMs.Store(ms)
			}
		}
	}
}

// supports reports whether a broker supports an API.
func supports(apis *kmsg.ApiVersionsResponse, key kmsg.Key) bool {
	return slices.ContainsFunc(apis.ApiKeys, func(a kmsg.ApiVersionsResponseApiKey) bool { return a.ApiKey == key.Int16() })
}

// detectVersion infers the Kafka release from the supported API versions.
func (s *Sampler) detectVersion(ctx context.Context) {
	const timeout = 3 * time.Second
	requestCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	brokers, err := s.Admin.ApiVersions(requestCtx)
	if err != nil {
		s.Log.Debug("Failed to detect the cluster's version", "err", err)
		return
	}

	// The first broker that responds stands for the cluster.
	for _, broker := range brokers {
		if broker.Err != nil {
			continue
		}

		s.readBrokerConfigs(requestCtx, broker.NodeID)
		s.ListsTransactions.Store(supports(broker.Raw(), kmsg.ListTransactions))
		// Only a client with this name is told about the Admin API.
		req := &kmsg.ApiVersionsRequest{ClientSoftwareName: wire.AdminSoftwareName, ClientSoftwareVersion: "1"}
		apis, err := req.RequestWith(requestCtx, s.Client.Broker(int(broker.NodeID)))
		if err != nil {
			continue
		}

		s.isBrolga.Store(supports(apis, kmsg.Key(wire.APIKeyAdmin)))
		guess := guessRelease(broker.Raw())
		if s.isBrolga.Load() {
			guess = "brolga, compatible with Kafka " + strings.TrimPrefix(guess, "v")
		}
		s.version.Store(&guess)
		return
	}
}

// guessRelease returns the release that matches a broker's APIs: "v4.4", "at least v4.4" for a newer one, or "" if none
// matches. If the broker omits some APIs, it is the newest release that introduced an API version which the broker supports.
func guessRelease(apis *kmsg.ApiVersionsResponse) string {
	broker := kversion.FromApiVersionsResponse(apis)
	guess := broker.VersionGuess()
	if strings.HasPrefix(guess, "v") {
		return guess
	}

	releases := kversion.VersionStrings() // newest first
	if newer := "at least " + releases[0]; strings.HasSuffix(guess, newer) {
		return newer
	}

	for i, name := range releases[:len(releases)-1] {
		previous, found := kversion.FromString(releases[i+1]), false
		kversion.FromString(name).EachMaxKeyVersion(func(key, version int16) {
			before, existed := previous.LookupMaxKeyVersion(key)
			supported, ok := broker.LookupMaxKeyVersion(key)
			found = found || (existed && ok && before < version && version <= supported)
		})
		if found {
			return name
		}
	}
	return ""
}

// defaultMaxTxnMs is Kafka's default for transaction.max.timeout.ms.
const defaultMaxTxnMs = 15 * 60 * 1000
