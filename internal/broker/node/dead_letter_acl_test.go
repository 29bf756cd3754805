package node

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestDeadLetterTopicRequiresWrite(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), standardAuthorizer, "allow.everyone.if.no.acl.found=true")
	defer n.stop()
	denied := wire.CreateAclsRequestAclCreation{
		ResourceType: 2, ResourceName: "dlq.other", ResourcePatternType: 3, Principal: "User:ANONYMOUS", Host: "*",
		Operation: 4, PermissionType: 2,
	}
	allowed := denied
	allowed.Operation, allowed.PermissionType = 2, 3 // allow ALL, so that only WRITE is missing
	roundTrip(n, &wire.CreateAclsRequest{Creations: []wire.CreateAclsRequestAclCreation{denied, allowed}}, 3, &wire.CreateAclsResponse{})
	const key, group = "errors.deadletterqueue.topic.name", 32
	for topic, want := range map[string]wire.ErrorCode{
		"dlq.own": wire.None, "dlq.other": wire.TopicAuthorizationFailed, " dlq.other ": wire.TopicAuthorizationFailed,
	} {
		incremental := &wire.IncrementalAlterConfigsRequest{Resources: []wire.IncrementalAlterConfigsRequestAlterConfigsResource{{
			ResourceType: group, ResourceName: "g", Configs: []wire.IncrementalAlterConfigsRequestAlterableConfig{{Name: key, Value: &topic}},
		}}}
		mustEqual(t, roundTrip(n, incremental, 1, &wire.IncrementalAlterConfigsResponse{}).Responses[0].ErrorCode, want)
		legacy := &wire.AlterConfigsRequest{Resources: []wire.AlterConfigsRequestAlterConfigsResource{{
			ResourceType: group, ResourceName: "g", Configs: []wire.AlterConfigsRequestAlterableConfig{{Name: key, Value: &topic}},
		}}}
		got := roundTrip(n, legacy, 2, &wire.AlterConfigsResponse{}).Responses[0].ErrorCode
		mustEqual(t, got == wire.TopicAuthorizationFailed, want != wire.None)
	}
}

func TestAllowEveryoneIsDescribedOnlyByName(t *testing.T) {
	t.Parallel()
	const key = "allow.everyone.if.no.acl.found"
	n := start(t, t.TempDir(), standardAuthorizer, key+"=true")
	defer n.stop()
	for _, keys := range [][]string{nil, {key}} {
		req := &wire.DescribeConfigsRequest{Resources: []wire.DescribeConfigsRequestDescribeConfigsResource{{
			ResourceType: 4, ResourceName: "1", ConfigurationKeys: keys,
		}}}
		shown := false
		for _, row := range roundTrip(n, req, 4, &wire.DescribeConfigsResponse{}).Results[0].Configs {
			shown = shown || (row.Name == key && row.Value != nil && *row.Value == "true")
		}
		mustEqual(t, shown, keys != nil)
	}
}
