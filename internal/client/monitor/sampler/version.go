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
func (k *Sampler) VersionGuess() string {
	if k.Version != "" {
		return k.Version
	}
	if v := k.version.Load(); v != nil {
		return *v
	}
	return ""
}

// awaitVersion retries version detection until it succeeds or ctx is canceled.
func (k *Sampler) awaitVersion(ctx context.Context) {
	const pause = 2 * time.Second
	for k.version.Load() == nil {
		if k.Meta.Newest.Load() != nil {
			k.detectVersion(ctx)
		}
		if sched.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// readBrokerConfigs reads delete.topic.enable and transaction.max.timeout.ms from a broker.
func (k *Sampler) readBrokerConfigs(ctx context.Context, broker int32) {
	const deletion, maxTimeout = "delete.topic.enable", "transaction.max.timeout.ms"
	id := strconv.Itoa(int(broker))
	all, err := k.DescribeConfigs(ctx, kmsg.ConfigResourceTypeBroker, []string{id}, []string{deletion, maxTimeout})
	if err != nil {
		return // keep the defaults, for example without DESCRIBE_CONFIGS
	}

	for _, c := range all[id] {
		if c.Value == nil {
			continue
		}
		switch c.Name {
		case deletion:
			k.NoDeletion.Store(*c.Value == "false")
		case maxTimeout:
			if ms, err := strconv.ParseInt(*c.Value, 10, 64); err == nil && ms > 0 {
				k.MaxTransactionMs.Store(ms)
			}
		}
	}
}

// supports reports whether a broker supports an API.
func supports(apis *kmsg.ApiVersionsResponse, key kmsg.Key) bool {
	return slices.ContainsFunc(apis.ApiKeys, func(a kmsg.ApiVersionsResponseApiKey) bool { return a.ApiKey == key.Int16() })
}

// detectVersion infers the Kafka release from the supported API versions.
func (k *Sampler) detectVersion(ctx context.Context) {
	const timeout = 3 * time.Second
	requestCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	brokers, err := k.Admin.ApiVersions(requestCtx)
	if err != nil {
		k.Log.Debug("Failed to detect the cluster's version", "err", err)
		return
	}

	// The first broker that responds stands for the cluster.
	for _, b := range brokers {
		if b.Err != nil {
			continue
		}

		k.readBrokerConfigs(requestCtx, b.NodeID)
		k.ListsTransactions.Store(supports(b.Raw(), kmsg.ListTransactions))
		// Only a client with this name is told about the Admin API.
		req := &kmsg.ApiVersionsRequest{ClientSoftwareName: wire.AdminSoftwareName, ClientSoftwareVersion: "1"}
		apis, err := req.RequestWith(requestCtx, k.Client.Broker(int(b.NodeID)))
		if err != nil {
			continue
		}

		k.isBrolga.Store(supports(apis, kmsg.Key(wire.APIKeyAdmin)))
		guess := guessRelease(b.Raw())
		if k.isBrolga.Load() {
			guess = "brolga, compatible with Kafka " + strings.TrimPrefix(guess, "v")
		}
		k.version.Store(&guess)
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
