package nodeinfo

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// OwnFormatsDisabled reports whether a broker's cluster has brolga.version 0. It is false for Apache Kafka.
func OwnFormatsDisabled(ctx context.Context, broker kmsg.Requestor) (bool, error) {
	req := kmsg.ApiVersionsRequest{ClientSoftwareName: wire.AdminSoftwareName, ClientSoftwareVersion: "1"}
	resp, err := req.RequestWith(ctx, broker)
	if err != nil {
		return false, err
	}

	listed := slices.ContainsFunc(resp.SupportedFeatures, func(f kmsg.ApiVersionsResponseSupportedFeature) bool {
		return f.Name == metadata.BrolgaVersion
	})
	// A feature at level 0 is not listed as finalized.
	finalized := slices.ContainsFunc(resp.FinalizedFeatures, func(f kmsg.ApiVersionsResponseFinalizedFeature) bool {
		return f.Name == metadata.BrolgaVersion
	})
	return listed && !finalized, nil
}
