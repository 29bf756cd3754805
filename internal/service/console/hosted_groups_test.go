package console

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestGroupThatReadsAHiddenTopic(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	w.topic("t", 1)
	respond(w, func(_ kmsg.Request, resp *kmsg.DescribeGroupsResponse) {
		resp.Groups = []kmsg.DescribeGroupsResponseGroup{{Group: "g", ErrorCode: kerr.TopicAuthorizationFailed.Code}}
	})
	respond(w, func(_ kmsg.Request, resp *kmsg.ListGroupsResponse) {
		resp.Groups = []kmsg.ListGroupsResponseGroup{{Group: "g", GroupState: "Stable"}}
	})
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(w.fake.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	for offset := range int64(2) {
		var offsets kadm.Offsets
		offsets.AddOffset("t", 0, offset, -1)
		if err := admin.CommitAllOffsets(t.Context(), "g", offsets); err != nil {
			t.Fatal(err)
		}
		waittest.Eventually(t, func() error {
			_, body := w.send("GET", "groups/g", nil)
			if text := string(body); !strings.Contains(text, `"members":-1`) || !strings.Contains(text, fmt.Sprintf(`"committed":"%d"`, offset)) {
				return fmt.Errorf("got %s, want hidden members and offset %d", text, offset)
			}
			return nil
		})
	}
}

// respond makes the fake cluster fill in every response of type R.
func respond[R kmsg.Response](w *testEnv, fill func(kmsg.Request, R)) {
	var kind R
	w.fake.ControlKey(kind.Key(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		w.fake.KeepControl()
		resp := req.ResponseKind().(R)
		fill(req, resp)
		return resp, nil, true
	})
}

func TestHiddenMembersOfOneGroupDoNotHideThoseOfOthers(t *testing.T) {
	t.Parallel()
	codes := map[string]int16{"hidden": kerr.TopicAuthorizationFailed.Code, "visible": 0}
	for _, kind := range []string{"consumer", "share"} {
		w := newTestEnv(t)
		respond(w, func(req kmsg.Request, resp *kmsg.ConsumerGroupDescribeResponse) {
			for _, name := range req.(*kmsg.ConsumerGroupDescribeRequest).Groups {
				resp.Groups = append(resp.Groups, kmsg.ConsumerGroupDescribeResponseGroup{
					Group: name, ErrorCode: codes[name], Members: make([]kmsg.ConsumerGroupDescribeResponseGroupMember, 2),
				})
			}
		})
		respond(w, func(req kmsg.Request, resp *kmsg.ShareGroupDescribeResponse) {
			for _, name := range req.(*kmsg.ShareGroupDescribeRequest).GroupIDs {
				resp.Groups = append(resp.Groups, kmsg.ShareGroupDescribeResponseGroup{
					GroupID: name, ErrorCode: codes[name], Members: make([]kmsg.ShareGroupDescribeResponseGroupMember, 2),
				})
			}
		})
		respond(w, func(kmsg.Request, *kmsg.OffsetFetchResponse) {})
		respond(w, func(req kmsg.Request, resp *kmsg.DescribeShareGroupOffsetsResponse) {
			for _, g := range req.(*kmsg.DescribeShareGroupOffsetsRequest).Groups {
				resp.Groups = append(resp.Groups, kmsg.DescribeShareGroupOffsetsResponseGroup{GroupID: g.GroupID})
			}
		})
		respond(w, func(_ kmsg.Request, resp *kmsg.ListGroupsResponse) {
			for name := range codes {
				resp.Groups = append(resp.Groups, kmsg.ListGroupsResponseGroup{Group: name, GroupState: "Stable", GroupType: kind})
			}
		})
		var list string
		waittest.Eventually(t, func() error {
			_, body := w.send("GET", "groups", nil)
			if list = string(body); !strings.Contains(list, `"members":-1`) {
				return fmt.Errorf("%s groups: got %s, want hidden members", kind, list)
			}
			return nil
		})
		if !strings.Contains(list, `"members":2`) {
			t.Errorf("%s groups: got %s, want two members in the visible one", kind, list)
		}
	}
}

func TestHiddenTransactionBlocksAGroupWithHiddenMembers(t *testing.T) {
	t.Parallel()
	clock := &fakeClock{}
	w := newTestEnv(t, clock.use)
	respond(w, func(kmsg.Request, *kmsg.ListTransactionsResponse) {})
	respond(w, func(_ kmsg.Request, resp *kmsg.DescribeACLsResponse) {
		resp.ErrorCode = kerr.ClusterAuthorizationFailed.Code
	})
	respond(w, func(_ kmsg.Request, resp *kmsg.DescribeGroupsResponse) {
		resp.Groups = []kmsg.DescribeGroupsResponseGroup{{Group: "g", ErrorCode: kerr.TopicAuthorizationFailed.Code}}
	})
	w.topic("t", 1)
	w.fill("t", 1, 3, func(int) string { return "x" })
	w.consume("g", "t", 3)
	producer := w.client(kgo.TransactionalID("hidden"), kgo.TransactionTimeout(10*time.Minute))
	if err := errors.Join(producer.BeginTransaction(), producer.ProduceSync(t.Context(), &kgo.Record{Topic: "t"}).FirstErr()); err != nil {
		t.Fatal(err)
	}
	var open []view.Transaction
	waittest.Until(t, "the transaction is listed", func() bool {
		open = get[view.TransactionPage](w, "GET", "transactions", nil).Transactions
		clock.forward(200 * time.Millisecond)
		return len(open) == 1
	})
	active := open[0]
	if active.Hanging {
		t.Error("a transaction that may be active is reported as hanging")
	}
	if active.PartitionList[0].Hanging {
		t.Error("the partition of a transaction that may be active is reported as hanging")
	}
	if !active.PartitionList[0].HoldsUp {
		t.Error("the transaction does not hold up its partition")
	}
	if active.State != "Ongoing" {
		t.Errorf("the transaction's state is %q, want Ongoing", active.State)
	}
	waittest.Until(t, "the group is reported as blocked", func() bool {
		clock.forward(200 * time.Millisecond)
		_, body := w.send("GET", "overview", nil)
		return strings.Contains(string(body), "open transaction is blocking group g") && strings.Contains(string(body), "ACLs hide")
	})
}
