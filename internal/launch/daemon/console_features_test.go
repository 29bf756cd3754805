package daemon

import (
	"net/http"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestListingTheFeaturesCausesNoDenials(t *testing.T) {
	t.Parallel()
	n, admin := startWithLogins(t)
	b := newBrowser(t, n, "127.0.0.1").login("alice")
	mustContain(t, b.expect(http.StatusOK, "GET", ownCluster+"/features", ""), `{"inUse":[]}`)

	setACL(t, admin, "alice", "*", kmsg.ACLOperationAlter, allow) // implies DESCRIBE, but not DESCRIBE_CONFIGS
	mustContain(t, b.expect(http.StatusOK, "GET", ownCluster+"/features", ""), `{"inUse":["access"]}`)

	// The sampler's own requests are denied too, until it has learned the user's permissions.
	checks := []string{"DescribeAcls", "DescribeClientQuotas", "ListConfigResources"}
	for _, denial := range decodeJSON[view.DenialList](t, b.expect(http.StatusOK, "GET", ownCluster+"/denials", "")).Denials {
		if slices.Contains(checks, denial.Request) {
			t.Errorf("%s was denied", denial.Request)
		}
	}
}
