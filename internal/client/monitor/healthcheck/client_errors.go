package healthcheck

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/health"
)

// ClientErrors summarizes the clients that have failed repeatedly within the last minute.
type ClientErrors struct {
	// At is zero if no broker reports client errors to this user.
	At time.Time
	// Failing is the number of clients. It is nil instead of 0 unless all nodes have reported.
	Failing    *int
	Rejections []health.Rejection
}

// fetchClientErrors collects the recent client errors of the responding nodes. It returns the zero value if that fails.
func (prober *Prober) fetchClientErrors(ctx context.Context, probe *Probe) ClientErrors {
	brokers := map[int32]kmsg.Requestor{}
	for _, b := range probe.brokers(prober.Metadata()) {
		brokers[b.ID] = nil
		if e := probe.endpoints[b.Address()]; e != nil && e.responds() && !e.describeDenied {
			brokers[b.ID] = e.broker
		}
	}

	controller := probe.Quorum().Value.Leader
	query := adminapi.ClientErrorsQuery{AllErrors: true, OnlyRecent: true, Controller: controller >= 0 && brokers[controller] == nil}
	collector := adminapi.ClientErrorCollector{Query: query, Timeout: Timeout}
	all, err := collector.Collect(ctx, brokers)
	if err != nil {
		return ClientErrors{}
	}

	summary := ClientErrors{At: probe.At}
	for _, entry := range all {
		if entry.Failing() {
			summary.Rejections = append(summary.Rejections, health.Rejection{
				Principal: entry.Principal, ClientID: entry.ClientID, Host: entry.Host, Error: entry.Error, Advice: entry.Advice,
				Resource: entry.ResourceName, Write: entry.Request == "Produce" && entry.ResourceType == int8(auth.Topic),
			})
		}
	}

	if len(summary.Rejections) > 0 || len(collector.Missing) == 0 {
		summary.Failing = new(health.CountClients(summary.Rejections))
	}
	return summary
}
