package apply

import (
	"cmp"
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

// defaultTimeout exceeds the time for which a broker waits for a controller by default.
const defaultTimeout = 40 * time.Second

// Target holds the clients of the cluster that is compared with a file, changed or exported.
type Target struct {
	// Kafka needs adminapi.ClientOptions to manage roles.
	Kafka *kgo.Client
	// Registry may be nil unless schemas are applied or exported.
	Registry *schemaclient.Client
	// Timeout limits each Kafka request. The default is 40 seconds.
	Timeout time.Duration
}

func (t Target) admin() resources.Admin {
	return resources.Admin{Kafka: t.Kafka, Timeout: cmp.Or(t.Timeout, defaultTimeout), MaxThrottle: 5 * time.Minute}
}

// checkAlter verifies the permission for the requests that have no validate-only mode: those for ACLs, roles and users.
func (t Target) checkAlter(ctx context.Context) error {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeClusterAuthorizedOperations = true
	resp, err := req.RequestWith(ctx, t.admin())
	known := err == nil && resp.ErrorCode == 0 && resp.ClusterAuthorizedOperations >= 0 // Kafka before 2.8 cannot tell
	if known && resp.ClusterAuthorizedOperations&(1<<kmsg.ACLOperationAlter) == 0 {
		return failure.Rejection{Code: kerr.ClusterAuthorizationFailed, Message: "changing ACLs, roles and users requires Alter on the cluster"}
	}
	return nil
}
