package console

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// TestReadOnlyClusterSurvivesFailedPermissionCheck verifies that a read-only cluster is not changed if the check for whether the
// caller may use it fails once and would then succeed.
func TestReadOnlyClusterSurvivesFailedPermissionCheck(t *testing.T) {
	home, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.EnableSASL(), kfake.EnableACLs(), kfake.Superuser("SCRAM-SHA-256", "root", "pw"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(home.Close)
	w := newSecured(t, func(o *Options) { o.Clusters[0].Bootstrap = home.ListenAddrs() })
	w.login("root", "pw")
	get[jsontype.Done](w, "POST", "/api/v1/clusters", view.NewCluster{Name: "mine", BootstrapServers: w.fake.ListenAddrs(), ReadOnly: true})

	const path = "/api/v1/clusters/mine/topics"
	topic := resources.NewTopic{Name: "x", Partitions: 1, ReplicationFactor: 1}
	w.rejected("POST", path, topic, 403, "READ_ONLY")

	home.ControlKey(int16(kmsg.DescribeCluster), func(req kmsg.Request) (kmsg.Response, error, bool) {
		resp := req.ResponseKind().(*kmsg.DescribeClusterResponse)
		resp.ErrorCode = kerr.UnknownServerError.Code
		return resp, nil, true
	})
	if status, text := w.send("POST", path, topic); status != 403 {
		t.Errorf("creating a topic in a read-only cluster: %d %s", status, text)
	}
}
