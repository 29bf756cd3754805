package manage_test

import (
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/manage"
)

func TestGroups(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 2)
	f.fill("t", 2, 40)
	c := f.consume("Pizza", "t", 30)
	g, err := f.Group("Pizza")
	f.check(err)
	if g.Lag != 10 {
		t.Fatalf("the group's lag is %d, want 10", g.Lag)
	}
	if len(g.MemberList) != 1 {
		t.Fatalf("got the members %+v, want one", g.MemberList)
	}
	switch m := g.MemberList[0]; {
	case g.State != "Stable":
		t.Errorf("the state is %s, want Stable", g.State)
	case m.ClientID != "reader":
		t.Errorf("the member's client ID is %q, want reader", m.ClientID)
	case m.Partitions != 2:
		t.Errorf("the member has %d partitions, want 2", m.Partitions)
	case m.Lag != 10:
		t.Errorf("the member's lag is %d, want 10", m.Lag)
	case len(g.Offsets) != 2:
		t.Errorf("got the offsets %+v, want 2", g.Offsets)
	case g.Offsets[0].Member != m.ID:
		t.Errorf("the first offset belongs to the member %q, want %q", g.Offsets[0].Member, m.ID)
	}
	f.rejected(errorOf(f.operation().ResetGroup("Pizza", manage.Reset{To: manage.ResetEarliest})), 409, "NON_EMPTY_GROUP")
	if r, err := f.DeleteGroups([]string{"Pizza"}, false); err != nil || r.Results[0].OK {
		t.Errorf("deleting a group with a member: %+v, %v", r, err)
	}
	switch r, err := f.dryRun().ResetGroup("Pizza", manage.Reset{To: manage.ResetEarliest}); {
	case err != nil:
		t.Errorf("the preview failed: %v", err)
	case r.Blocked == "":
		t.Error("the preview does not show that the reset is blocked")
	case r.Reread != 30:
		t.Errorf("the preview rereads %d records, want 30", r.Reread)
	}
	c.CloseAllowingRebalance()
	waittest.Until(t, "the group is empty", func() bool {
		all, _, err := f.Groups()
		return err == nil && len(all) == 1 && all[0].State == "Empty"
	})
	deleted, err := f.DeleteGroupOffsets("Pizza", manage.DeleteOffsets{Topic: "t", Partitions: []int32{1}})
	f.check(err)
	if len(deleted.Partitions) != 1 || !deleted.Partitions[0].OK {
		t.Errorf("deleting the offset returned %+v, want one partition that is OK", deleted.Partitions)
	}
	if g, err := f.Group("Pizza"); err != nil || len(g.Offsets) != 1 {
		t.Errorf("after it %+v, %v", g.Offsets, err)
	}
	f.check(errorOf(f.DeleteGroups([]string{"Pizza"}, false)))
	f.failsWith(errorOf(f.Group("Pizza")), "GROUP_ID_NOT_FOUND")
}
