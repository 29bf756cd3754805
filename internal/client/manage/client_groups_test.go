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
	if err != nil || g.Lag != 10 || len(g.MemberList) != 1 {
		t.Fatalf("group %+v, %v", g, err)
	}
	m := g.MemberList[0]
	if g.State != "Stable" || m.ClientID != "reader" || m.Partitions != 2 || m.Lag != 10 || len(g.Offsets) != 2 ||
		g.Offsets[0].Member != m.ID {
		t.Errorf("group %+v", g)
	}
	f.rejected(errorOf(f.operation().ResetGroup("Pizza", manage.Reset{To: manage.ResetEarliest})), 409, "NON_EMPTY_GROUP")
	if r, err := f.DeleteGroups([]string{"Pizza"}, false); err != nil || r.Results[0].OK {
		t.Errorf("deleting a group with a member: %+v, %v", r, err)
	}
	if r, err := f.dryRun().ResetGroup("Pizza", manage.Reset{To: manage.ResetEarliest}); err != nil || r.Blocked == "" || r.Reread != 30 {
		t.Errorf("the preview is %+v, %v", r, err)
	}
	c.CloseAllowingRebalance()
	waittest.Until(t, "the group is empty", func() bool {
		all, _, err := f.Groups()
		return err == nil && len(all) == 1 && all[0].State == "Empty"
	})
	deleted, err := f.DeleteGroupOffsets("Pizza", manage.DeleteOffsets{Topic: "t", Partitions: []int32{1}})
	if err != nil || len(deleted.Partitions) != 1 || !deleted.Partitions[0].OK {
		t.Errorf("deleted %+v, %v", deleted, err)
	}
	if g, err := f.Group("Pizza"); err != nil || len(g.Offsets) != 1 {
		t.Errorf("after it %+v, %v", g.Offsets, err)
	}
	f.check(errorOf(f.DeleteGroups([]string{"Pizza"}, false)))
	f.failsWith(errorOf(f.Group("Pizza")), "GROUP_ID_NOT_FOUND")
}
