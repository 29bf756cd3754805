package api

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestCertificatesRequireDescribeConfigs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const cluster = 4
		b := newDataBroker(t)
		b.api.Authorizer = &auth.Authorizer{}
		b.api.ReplicaStatus = func() adminapi.ReplicaStatus {
			return adminapi.ReplicaStatus{Certificates: []health.Certificate{{Listener: "INTERNAL"}}}
		}
		for _, want := range []bool{false, true} {
			if want {
				b.apply(allow(2, cluster, auth.ClusterName, auth.DescribeConfigs))
			} else {
				b.apply(allow(1, cluster, auth.ClusterName, auth.Describe))
			}
			var resp wire.DocumentResponse
			b.client().roundTrip(&wire.AdminRequest{Operation: adminapi.ReplicaStatusOperation, Arguments: []byte("{}")}, 0, &resp)
			if resp.ErrorCode != wire.None || strings.Contains(string(resp.Body), "INTERNAL") != want {
				t.Errorf("with DESCRIBE_CONFIGS=%v: got %v %s", want, resp.ErrorCode, resp.Body)
			}
		}
	})
}
