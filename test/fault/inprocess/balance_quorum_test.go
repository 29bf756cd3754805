package inprocess

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
)

func TestMaintenanceKeepsAMajorityOfVoters(t *testing.T) {
	runBalancing(t, &Cluster{}, 4, 0, func(b balancing) {
		b.Members[2].Stop()
		time.Sleep(10 * time.Second)
		b.mustReject("only 1 of 3 controllers", adminapi.Maintenance, 2)
		b.plan(adminapi.Maintenance, 0, 3) // already down
		b.plan(adminapi.Maintenance, 0, 4) // not a voter
		plan, err := b.client.Plan(context.Background(), adminapi.PlanOptions{Kind: adminapi.Maintenance, Targets: []int32{2}, Force: true})
		if b.must(err); !strings.Contains(fmt.Sprint(plan.Warnings), "loses its majority") {
			t.Errorf("warnings %q", plan.Warnings)
		}

		b.Members[2].Start()
		b.AwaitBrokers(4)
		b.start(adminapi.Maintenance, 0, 1)
		b.mustReject("only 1 of 3 controllers", adminapi.Maintenance, 2)
	})
}

// The operator runs the upgrade command that the rejection names, and leaves controller.quorum.voters as it is.
func TestDecommissionedVoterOfAnUpgradedQuorumKeepsRunning(t *testing.T) {
	runBalancing(t, &Cluster{}, 4, 0, func(b balancing) {
		b.CreateTopic("t", 4)
		b.upgradeToDynamic()
		leaving := b.activeController()
		if plan := b.start(adminapi.Decommission, 0, leaving.ID); !strings.Contains(fmt.Sprint(plan.Warnings), "bootstrap.servers") {
			t.Errorf("warnings %q", plan.Warnings)
		}
		b.awaitCompleted(adminapi.Decommission)
		time.Sleep(15 * time.Second)
		b.must(leaving.exited())
		b.AwaitBrokers(4)
		b.awaitVoters(slices.Delete(slices.Clone(b.Members[:3]), int(leaving.ID)-1, int(leaving.ID))...)
	})
}
