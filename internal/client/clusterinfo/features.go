package clusterinfo

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Features says which of brolga's additions to Apache Kafka a cluster has. The zero value describes Kafka.
type Features struct {
	AdminAPI bool
	// OwnFormatsDisabled is set if brolga.version is 0, so that the data stays readable by Apache Kafka.
	OwnFormatsDisabled bool
}

// ReadFeatures asks a broker for the features of its cluster.
func ReadFeatures(ctx context.Context, broker kmsg.Requestor) (Features, error) {
	req := kmsg.ApiVersionsRequest{ClientSoftwareName: wire.AdminSoftwareName, ClientSoftwareVersion: "1"}
	resp, err := req.RequestWith(ctx, broker)
	if err != nil {
		return Features{}, err
	}

	hasAdminAPI := slices.ContainsFunc(resp.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool { return k.ApiKey == wire.APIKeyAdmin })
	listed := slices.ContainsFunc(resp.SupportedFeatures, func(f kmsg.ApiVersionsResponseSupportedFeature) bool {
		return f.Name == metadata.BrolgaVersion
	})
	// A feature at level 0 is not listed as finalized.
	finalized := slices.ContainsFunc(resp.FinalizedFeatures, func(f kmsg.ApiVersionsResponseFinalizedFeature) bool {
		return f.Name == metadata.BrolgaVersion
	})
	return Features{AdminAPI: hasAdminAPI, OwnFormatsDisabled: listed && !finalized}, nil
}
