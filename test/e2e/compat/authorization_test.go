//go:build integration

package compat

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// authzOutcomes extracts the authorization-related parts of a response: authorization error codes, authorized-operations
// bits and array lengths. Any other error implies that the request was authorized.
func authzOutcomes(v reflect.Value) []string {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			return authzOutcomes(v.Elem())
		}
	case reflect.Slice:
		var all []string
		for i := range v.Len() {
			all = append(all, authzOutcomes(v.Index(i))...)
		}
		return all
	case reflect.Struct:
		var all []string
		for i := range v.NumField() {
			switch f, name := v.Field(i), v.Type().Field(i).Name; {
			case name == "ErrorCode" || name == "ConfigErrorCode":
				code := "in"
				if slices.Contains([]int64{29, 30, 31, 53, 65}, f.Int()) {
					code = fmt.Sprint(f.Int())
				}
				all = append(all, code)
			case strings.HasSuffix(name, "AuthorizedOperations"):
				all = append(all, fmt.Sprintf("%s %x", name, uint32(f.Int())))
			case v.Type().Field(i).IsExported():
				all = append(all, authzOutcomes(f)...)
			}
		}
		return all
	}
	return nil
}

// listed counts the resources that a response lists without the request having named them.
func listed(resp kmsg.Response) string {
	switch r := resp.(type) {
	case *kmsg.MetadataResponse:
		return fmt.Sprint(len(r.Topics), " topics")
	case *kmsg.ListGroupsResponse:
		return fmt.Sprint(len(r.Groups), " groups")
	case *kmsg.ListTransactionsResponse:
		return fmt.Sprint(len(r.TransactionStates), " transactions")
	}
	return ""
}

// rule is an ACL for alice.
type rule struct {
	kind       kmsg.ACLResourceType
	name       string
	op         kmsg.ACLOperation
	permission kmsg.ACLPermissionType
}

// authzBroker is a broker with an authorizer, an admin client, and two clients for alice that use the newest and the
// oldest API versions.
type authzBroker struct {
	name           string
	admin          *kgo.Client
	newest, oldest *kgo.Client
	names          names
}

const authzUsers = `org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" ` +
	`password="a" user_admin="a" user_alice="p";`

func startAuthz(t *testing.T, name string, run func(testing.TB, ...string) *harness.Broker, oldest *kversion.Versions) *authzBroker {
	login := fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
	b := run(t, fmt.Sprintf("listeners=PLAINTEXT://127.0.0.1:%d,SASL_PLAINTEXT://%s", harness.FreePort(t), login),
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+authzUsers,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:admin;User:ANONYMOUS")
	harness.CreateTopic(t, b.Address, "t", 1)
	alice := kgo.SASL(plain.Auth{User: "alice", Pass: "p"}.AsMechanism())
	u := &authzBroker{
		name: name, admin: harness.NewFranz(t, b.Address), newest: harness.NewFranz(t, login, alice, kgo.ClientID("newest")),
		oldest: harness.NewFranz(t, login, alice, kgo.ClientID("oldest"), kgo.MaxVersions(oldest)),
	}
	known, err := harness.Admin(t, b.Address).ListTopics(t.Context(), "t")
	if err != nil {
		t.Fatal(err)
	}
	u.names = names{"t", "g", "x", known["t"].ID}
	// Create the internal topics, the transaction and the share group first, so that later listings are stable.
	for _, a := range authzRequests(10, u.names) {
		waittest.Eventually(t, func() error {
			resp, err := u.admin.SeedBrokers()[0].Request(t.Context(), a.Request)
			if err != nil {
				return err
			}
			return kerr.ErrorForCode(resp.(*kmsg.FindCoordinatorResponse).Coordinators[0].ErrorCode)
		})
	}
	waittest.Eventually(t, func() error {
		resp, err := u.admin.SeedBrokers()[0].Request(t.Context(), authzRequests(22, u.names)[0].Request)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.(*kmsg.InitProducerIDResponse).ErrorCode)
	})
	waittest.Eventually(t, func() error {
		resp, err := u.admin.SeedBrokers()[0].Request(t.Context(), authzRequests(91, u.names)[0].Request)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.(*kmsg.AlterShareGroupOffsetsResponse).ErrorCode)
	})
	return u
}

// setACLs replaces the broker's ACLs with rules and waits until they take effect.
func (u *authzBroker) setACLs(t *testing.T, rules []rule) {
	clear := kmsg.NewPtrDeleteACLsRequest()
	every := kmsg.NewDeleteACLsRequestFilter()
	every.ResourceType, every.ResourcePatternType, every.Operation, every.PermissionType = 1, 1, 1, 1
	clear.Filters = append(clear.Filters, every)
	set := kmsg.NewPtrCreateACLsRequest()
	for _, a := range rules {
		c := kmsg.NewCreateACLsRequestCreation()
		c.ResourceType, c.ResourceName, c.ResourcePatternType, c.Principal, c.Host, c.Operation, c.PermissionType = a.kind,
			a.name, 4, "User:alice", "*", a.op, a.permission
		if a.kind == kmsg.ACLResourceTypeCluster {
			c.ResourcePatternType = 3
		}
		set.Creations = append(set.Creations, c)
	}
	for _, req := range []kmsg.Request{clear, set} {
		if _, err := u.admin.Request(t.Context(), req); err != nil {
			t.Fatal(u.name, err)
		}
	}
	waittest.Eventually(t, func() error {
		all := kmsg.NewPtrDescribeACLsRequest()
		all.ResourceType, all.ResourcePatternType, all.Operation, all.PermissionType = 1, 1, 1, 1
		resp, err := all.RequestWith(t.Context(), u.admin)
		if err != nil {
			return err
		}
		n := 0
		for _, r := range resp.Resources {
			n += len(r.ACLs)
		}
		if n != len(rules) {
			return fmt.Errorf("%s has %d ACLs in effect, want %d", u.name, n, len(rules))
		}
		return nil
	})
}

// outcomes sends all requests as alice and returns the outcomes.
func (u *authzBroker) outcomes(t *testing.T, keys []int16, n names) map[string]string {
	got := map[string]string{}
	for age, client := range map[string]*kgo.Client{"newest": u.newest, "oldest": u.oldest} {
		seed := client.SeedBrokers()[0]
		for _, key := range keys {
			for _, a := range authzRequests(key, n) {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				resp, err := seed.Request(ctx, a.Request)
				cancel()
				what := fmt.Sprintf("%s %s (%s)", kmsg.NameForKey(key), a.what, age)
				if err != nil {
					got[what] = err.Error()
					continue
				}
				all := authzOutcomes(reflect.ValueOf(resp))
				slices.Sort(all)
				got[what] = strings.Join(slices.Compact(all), ", ") + " " + listed(resp)
			}
		}
	}
	return got
}

// TestAuthorizationMatchesKafka compares the authorization of every supported API between brolga and Apache Kafka under the
// same ACLs: no ACLs, each ACL alone, and each ACL denied to a principal that is allowed everything else.
func TestAuthorizationMatchesKafka(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	keys, oldest := servedToClients(t)
	sides := []*authzBroker{startAuthz(t, "brolga", harness.Start, oldest), startAuthz(t, "kafka", harness.StartKafka, oldest)}
	everything := []rule{
		{kmsg.ACLResourceTypeTopic, "t", 2, 3}, {kmsg.ACLResourceTypeGroup, "g", 2, 3},
		{kmsg.ACLResourceTypeTransactionalId, "x", 2, 3}, {kmsg.ACLResourceTypeCluster, "kafka-cluster", 2, 3},
	}
	cases := [][]rule{nil, everything}
	for _, all := range everything {
		for _, op := range map[kmsg.ACLResourceType][]kmsg.ACLOperation{
			kmsg.ACLResourceTypeTopic: {3, 4, 5, 6, 7, 8, 10, 11}, kmsg.ACLResourceTypeGroup: {3, 6, 8, 10, 11},
			kmsg.ACLResourceTypeTransactionalId: {4, 8}, kmsg.ACLResourceTypeCluster: {5, 7, 8, 9, 10, 11, 12},
		}[all.kind] {
			cases = append(cases, []rule{{all.kind, all.name, op, 3}}, append(slices.Clone(everything), rule{all.kind, all.name, op, 2}))
		}
	}
	// The intended difference cluster-delete: in Kafka, ALL on the cluster overrides a topic's ACL that denies DESCRIBE.
	hiddenTopic := append(slices.Clone(everything), rule{kmsg.ACLResourceTypeTopic, "t", kmsg.ACLOperationDescribe, 2})
	compare := func(what string, change func(names) names) {
		ours, theirs := sides[0].outcomes(t, keys, change(sides[0].names)), sides[1].outcomes(t, keys, change(sides[1].names))
		if what == fmt.Sprint(hiddenTopic) {
			for _, question := range []string{"DeleteTopics  (newest)", "DeleteTopics  (oldest)"} {
				theirs[question] = fmt.Sprint(kerr.TopicAuthorizationFailed.Code, " ")
			}
		}
		for _, question := range slices.Sorted(maps.Keys(theirs)) {
			if ours[question] != theirs[question] {
				t.Errorf("%s: %s: brolga %q, Kafka %q", what, question, ours[question], theirs[question])
			}
		}
	}
	for _, rules := range cases {
		for _, u := range sides {
			u.setACLs(t, rules)
		}
		compare(fmt.Sprint(rules), func(n names) names { return n })
		if rules == nil {
			// A missing resource must yield the same response as a forbidden one.
			compare("missing", func(names) names { return names{"missing", "missing", "missing", [16]byte{1}} })
		}
	}
}

// servedToClients returns a broker's APIs, except those that precede authorization, and their oldest versions.
func servedToClients(t *testing.T) ([]int16, *kversion.Versions) {
	resp, err := kmsg.NewPtrApiVersionsRequest().RequestWith(t.Context(), harness.NewFranz(t, harness.Start(t).Address))
	if err != nil {
		t.Fatal(err)
	}
	var keys []int16
	oldest := kversion.Stable()
	for _, k := range resp.ApiKeys {
		if k.ApiKey == 17 || k.ApiKey == 18 || k.ApiKey == 36 {
			continue
		}
		keys = append(keys, k.ApiKey)
		oldest.SetMaxKeyVersion(k.ApiKey, k.MinVersion)
		if k.ApiKey == 0 {
			oldest.SetMaxKeyVersion(0, 3) // earlier versions are advertised for old clients, but rejected
		}
	}
	return keys, oldest
}
