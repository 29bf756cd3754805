package adminclient

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/java"
)

// ListedGroup is a group in the result of ListGroups. Type is a result of GroupTypeName, and Protocol
// is the protocol type, such as "consumer".
type ListedGroup struct{ ID, Type, Protocol string }

// ListGroups returns the groups of all brokers, sorted by ID. If a broker responds with an error code, it returns that error together
// with the groups of the others.
func (a *Client) ListGroups() ([]ListedGroup, error) {
	var groups []ListedGroup
	var failed error
	err := CallEach(a, "listGroups", kmsg.NewPtrListGroupsRequest(), func(_ kgo.BrokerMetadata, resp *kmsg.ListGroupsResponse) {
		failed = cmp.Or(failed, java.BrokerError(resp.ErrorCode, nil))
		for _, g := range resp.Groups {
			groups = append(groups, ListedGroup{ID: g.Group, Type: GroupTypeName(g.GroupType), Protocol: g.ProtocolType})
		}
	})

	slices.SortFunc(groups, func(a, b ListedGroup) int { return strings.Compare(a.ID, b.ID) })
	return groups, cmp.Or(err, failed)
}

// GroupTypeName returns "Classic", "Consumer", "Share" or "Streams" for a group type in any letter
// case, and "" for an unknown type.
func GroupTypeName(text string) string {
	for _, name := range []string{"Classic", "Consumer", "Share", "Streams"} {
		if strings.EqualFold(text, name) {
			return name
		}
	}
	return ""
}
