package groups

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
)

var groupTypes = []string{"Consumer", "Classic"}

// groupStates are the states of consumer groups, in the order in which the error message lists
// them.
var groupStates = []string{"CompletingRebalance", "PreparingRebalance", "Dead", "Empty", "Reconciling", "Assigning", "Stable"}

// groupListing is a group in the cluster's list of groups.
type groupListing struct{ id, state, kind string }

// listGroups implements --list.
func (t *groupsTool) listGroups() error {
	if !t.set.Has(t.state) && !t.set.Has(t.typeOpt) {
		ids, err := t.groupIDs()
		for _, id := range ids {
			t.Env.Outln(t.Env.Cell(id))
		}
		return err
	}

	states, err := t.wantedStates()
	if err != nil {
		return err
	}
	kinds, err := t.wantedTypes()
	if err != nil {
		return err
	}

	listings, err := consumerGroups(t.Client, states, kinds)
	if err != nil {
		return java.ExecutionFailed(err)
	}
	t.printListings(listings)
	return nil
}

func (t *groupsTool) groupIDs() ([]string, error) {
	listings, err := consumerGroups(t.Client, nil, nil)
	if err != nil {
		return nil, runtimeFailed(err)
	}
	ids := make([]string, len(listings))
	for i, l := range listings {
		ids[i] = l.id
	}
	return ids, nil
}

// consumerGroups lists the classic and consumer groups of all brokers, sorted by ID. An empty list of states or types
// matches all groups.
func consumerGroups(admin *adminclient.Client, states, kinds []string) ([]groupListing, error) {
	if len(kinds) == 0 {
		kinds = groupTypes
	}

	req := kmsg.NewPtrListGroupsRequest()
	req.StatesFilter = states
	for _, kind := range kinds {
		req.TypesFilter = append(req.TypesFilter, strings.ToLower(kind))
	}

	var listings []groupListing
	var failed error
	err := adminclient.CallEach(admin, "listGroups", req, func(_ kgo.BrokerMetadata, resp *kmsg.ListGroupsResponse) {
		failed = cmp.Or(failed, java.BrokerError(resp.ErrorCode, nil))
		for _, g := range resp.Groups {
			if g.ProtocolType == "" || g.ProtocolType == "consumer" { // other classic groups, such as those of Connect, are not listed
				listings = append(listings, groupListing{id: g.Group, state: g.GroupState, kind: g.GroupType})
			}
		}
	})

	if err != nil && !admin.Connected.Load() {
		err = &java.Exception{Class: "org.apache.kafka.common.KafkaException", Text: "Failed to find brokers to send ListGroups", Cause: err}
	}
	if err := cmp.Or(err, failed); err != nil {
		return nil, err
	}

	slices.SortFunc(listings, func(x, y groupListing) int { return strings.Compare(x.id, y.id) })
	return listings, nil
}

// wantedStates returns the states given with --state, or nil if the option has no value.
func (t *groupsTool) wantedStates() ([]string, error) {
	text, err := t.set.Value(t.state)
	if err != nil || text == "" {
		return nil, err
	}
	names, ok := matchNames(text, groupStates)
	if !ok {
		return nil, java.IllegalArgument("Invalid state list '" + text + "'. Valid states are: " + strings.Join(groupStates, ", "))
	}
	return names, nil
}

// wantedTypes returns the types given with --type, or nil if the option has no value.
func (t *groupsTool) wantedTypes() ([]string, error) {
	text, err := t.set.Value(t.typeOpt)
	if err != nil || text == "" {
		return nil, err
	}
	names, ok := matchNames(text, groupTypes)
	if !ok {
		return nil, java.IllegalArgument("Invalid types list '" + text + "'. Valid types are: Consumer, Classic")
	}
	return names, nil
}

// matchNames parses a comma-separated list of names, ignoring their case, and returns them as they are spelled in known. It
// returns false if one is not known.
func matchNames(text string, known []string) ([]string, bool) {
	var names []string
	for _, word := range strings.Split(text, ",") {
		i := slices.IndexFunc(known, func(k string) bool { return strings.EqualFold(k, strings.TrimSpace(word)) })
		if i < 0 {
			return nil, false
		}
		names = append(names, known[i])
	}
	return names, true
}

func (t *groupsTool) printListings(listings []groupListing) {
	width := 15
	for _, l := range listings {
		width = max(width, len(l.id))
	}

	row := func(id, kind, state string) {
		t.Env.Outf("%-*s", width+10, t.Env.Cell(id))
		if t.set.Has(t.typeOpt) {
			t.Env.Outf(" %-20s", kind)
		}
		if t.set.Has(t.state) {
			t.Env.Outf(" %-20s", state)
		}
		t.Env.Outln("")
	}

	row("GROUP", "TYPE", "STATE")
	for _, l := range listings {
		row(l.id, orUnknown(titleCase(l.kind)), orUnknown(l.state))
	}
}

func titleCase(s string) string {
	if s == "" {
		return ""
	}
	return strings.ToUpper(s[:1]) + s[1:]
}

func orUnknown(s string) string {
	if s == "" {
		return "Unknown"
	}
	return s
}
