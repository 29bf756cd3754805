//go:build integration

package compat

import (
	"errors"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestGroupAdmin verifies the admin API responses for an active group, an empty group and a group that does not exist.
func TestGroupAdmin(t *testing.T) {
	t.Parallel()
	b := harness.Start(t, "group.min.session.timeout.ms=1000")
	admin := harness.Admin(t, b.Address)
	ctx := t.Context()
	harness.CreateTopic(t, b.Address, "read", 2)
	harness.CreateTopic(t, b.Address, "unread", 1)
	harness.Send(t, harness.Franz{}, b.Address, harness.To("read"), spread(2, 5, "x"))
	harness.Franz{}.Consume(t, b.Address, "empty", []string{"read"}, 10)
	member := harness.Join(t, harness.Librdkafka(), b.Address, "live", []string{"read"}, shortTimeouts...)
	awaitShares(t, []*harness.Member{member}, 2)
	waittest.Eventually(t, func() error {
		groups, err := admin.DescribeGroups(ctx, "live")
		if err != nil {
			return err
		}
		if groups["live"].State != "Stable" {
			return errors.New("the group is " + groups["live"].State)
		}
		return nil
	})

	listed, err := admin.ListGroups(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if got := listed.Groups(); !slices.Equal(got, []string{"empty", "live"}) {
		t.Errorf("the groups are %v", got)
	}
	if stable, err := admin.ListGroups(ctx, "Stable"); err != nil || !slices.Equal(stable.Groups(), []string{"live"}) {
		t.Errorf("the stable groups are %v, %v", stable.Groups(), err)
	}

	described, err := admin.DescribeGroups(ctx, "live", "empty", "never")
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		t.Fatal(err)
	}
	for group, want := range map[string]struct {
		state, protocol string
		members         int
	}{"live": {"Stable", "range", 1}, "empty": {"Empty", "", 0}, "never": {"Dead", "", 0}} {
		g := described[group]
		if g.State != want.state {
			t.Errorf("%s: the state is %s, want %s", group, g.State, want.state)
		}
		if g.Protocol != want.protocol {
			t.Errorf("%s: the protocol is %q, want %q", group, g.Protocol, want.protocol)
		}
		if len(g.Members) != want.members {
			t.Errorf("%s: got %d members, want %d", group, len(g.Members), want.members)
		}
	}

	t.Run("offsets", func(t *testing.T) { groupOffsets(t, admin) })
	t.Run("delete", func(t *testing.T) { groupDelete(t, admin, member) })
}

func groupOffsets(t *testing.T, admin *kadm.Client) {
	ctx := t.Context()
	never, err := admin.FetchOffsetsForTopics(ctx, "never", "read")
	if err != nil {
		t.Fatal(err)
	}
	switch o, _ := never.Lookup("read", 0); {
	case o.Err != nil:
		t.Errorf("the offset of a nonexistent group has the error %v", o.Err)
	case o.At != -1:
		t.Errorf("a nonexistent group has the offset %d, want -1", o.At)
	case o.LeaderEpoch != -1:
		t.Errorf("a nonexistent group has the leader epoch %d, want -1", o.LeaderEpoch)
	case o.Metadata != "":
		t.Errorf("a nonexistent group has the metadata %q, want none", o.Metadata)
	}
	var commit kadm.Offsets
	commit.Add(kadm.Offset{Topic: "read", Partition: 0, At: 3, LeaderEpoch: 0, Metadata: "by hand"})
	if err := admin.CommitAllOffsets(ctx, "empty", commit); err != nil {
		t.Errorf("commit for an empty group: %v", err)
	}
	after, err := admin.FetchOffsets(ctx, "empty")
	if err != nil {
		t.Fatal(err)
	}
	switch o, _ := after.Lookup("read", 0); {
	case o.At != 3:
		t.Errorf("fetched back the offset %d, want 3", o.At)
	case o.Metadata != "by hand":
		t.Errorf(`fetched back the metadata %q, want "by hand"`, o.Metadata)
	case o.LeaderEpoch != 0:
		t.Errorf("fetched back the leader epoch %d, want 0", o.LeaderEpoch)
	}
	var reset kadm.Offsets // kafkajs commits -2 after an offset was out of range
	reset.Add(kadm.Offset{Topic: "read", Partition: 1, At: -2, LeaderEpoch: -1})
	if err := admin.CommitAllOffsets(ctx, "empty", reset); err != nil {
		t.Errorf("commit of a negative offset: %v", err)
	}
	if after, err = admin.FetchOffsets(ctx, "empty"); err != nil {
		t.Fatal(err)
	}
	if o, _ := after.Lookup("read", 1); o.At != -2 {
		t.Errorf("fetched back %+v", o)
	}
	if err := admin.CommitAllOffsets(ctx, "live", commit); !errors.Is(err, kerr.UnknownMemberID) {
		t.Errorf("commit from outside a group with a live member: %v", err)
	}
	var gone kadm.TopicsSet
	gone.Add("read", 0)
	if r, err := admin.DeleteOffsets(ctx, "live", gone); err != nil || !errors.Is(r["read"][0], kerr.GroupSubscribedToTopic) {
		t.Errorf("delete offsets of a subscribed topic: %v %v", r, err)
	}
	if r, err := admin.DeleteOffsets(ctx, "empty", gone); err != nil || r["read"][0] != nil {
		t.Errorf("delete offsets: %v %v", r, err)
	}
	if after, err = admin.FetchOffsets(ctx, "empty"); err != nil {
		t.Fatal(err)
	}
	if o, ok := after.Lookup("read", 0); ok && o.At != -1 {
		t.Errorf("a deleted offset is still %+v", o)
	}
}

func groupDelete(t *testing.T, admin *kadm.Client, member *harness.Member) {
	ctx := t.Context()
	deleted, err := admin.DeleteGroups(ctx, "live", "never", "empty")
	if err != nil && deleted == nil {
		t.Fatal(err)
	}
	for group, want := range map[string]error{"live": kerr.NonEmptyGroup, "never": kerr.GroupIDNotFound, "empty": nil} {
		if got := deleted[group].Err; !errors.Is(got, want) {
			t.Errorf("delete %s: %v, want %v", group, got, want)
		}
	}
	member.Leave(t)
	if deleted, err = admin.DeleteGroups(ctx, "live"); err != nil || deleted["live"].Err != nil {
		t.Errorf("delete after the member left: %v %v", err, deleted["live"].Err)
	}
	if listed, err := admin.ListGroups(ctx); err != nil || len(listed) != 0 {
		t.Errorf("groups are left: %v %v", listed.Groups(), err)
	}
}
