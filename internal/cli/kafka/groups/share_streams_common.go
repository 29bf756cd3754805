package groups

// This file has the code that kafka-share-groups and kafka-streams-groups share.

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// openAdmin creates a client from the given options. The caller must close it.
func openAdmin(
	env *process.Env, set *joptsimple.OptionSet, bootstrap, commandConfig, timeoutMs *joptsimple.Option,
) (*adminclient.Client, error) {
	props, err := connection.LoadPropsOption(set, commandConfig)
	if err != nil {
		return nil, &java.Exception{Class: "java.lang.RuntimeException", Text: java.ExceptionLine(err), Cause: err}
	}
	servers, err := set.Value(bootstrap)
	if err != nil {
		return nil, err
	}
	admin, err := adminclient.New(env, props, servers)
	if err != nil {
		return nil, err
	}
	ms, err := set.Number(timeoutMs)
	if err != nil {
		admin.Close()
		return nil, err
	}
	admin.Timeout = time.Duration(ms) * time.Millisecond
	return admin, nil
}

// groupsOfType lists the groups of one type that are in one of the given states, sorted by ID. No states means all.
func groupsOfType(admin *adminclient.Client, kind string, states []string) ([]groupListing, error) {
	req := kmsg.NewPtrListGroupsRequest()
	req.StatesFilter, req.TypesFilter = states, []string{kind}
	var listings []groupListing
	var failed error
	err := adminclient.CallEach(admin, "listGroups", req, func(_ kgo.BrokerMetadata, resp *kmsg.ListGroupsResponse) {
		failed = cmp.Or(failed, java.BrokerError(resp.ErrorCode, nil))
		for _, g := range resp.Groups {
			listings = append(listings, groupListing{id: g.Group, state: g.GroupState, kind: g.GroupType})
		}
	})
	if err := cmp.Or(err, failed); err != nil {
		return nil, err
	}
	slices.SortFunc(listings, func(x, y groupListing) int { return strings.Compare(x.id, y.id) })
	return listings, nil
}

func groupIDsOfType(a *adminclient.Client, kind string) ([]string, error) {
	listings, err := groupsOfType(a, kind, nil)
	if err != nil {
		return nil, runtimeFailed(err)
	}
	ids := make([]string, len(listings))
	for i, l := range listings {
		ids[i] = l.id
	}
	return ids, nil
}

// printGroupsOfType implements --list. valid are the states that the option state accepts.
func printGroupsOfType(admin *adminclient.Client, kind string, valid []string, set *joptsimple.OptionSet, state *joptsimple.Option) error {
	if !set.Has(state) {
		ids, err := groupIDsOfType(admin, kind)
		for _, id := range ids {
			admin.Env.Outln(admin.Env.Cell(id))
		}
		return err
	}
	text, err := set.Value(state)
	if err != nil {
		return err
	}
	states, ok := matchNames(text, valid)
	if !ok && text != "" {
		return java.IllegalArgument("Invalid state list '" + text + "'. Valid states are: " + strings.Join(valid, ", "))
	}
	listings, err := groupsOfType(admin, kind, states)
	if err != nil {
		return java.ExecutionFailed(err)
	}
	tab := &table{columns: []tableColumn{{"GROUP", 15}, {"STATE", 0}}}
	for _, l := range listings {
		tab.add(l.id, orUnknown(l.state))
	}
	tab.fit(0)
	tab.print(admin.Env)
	return nil
}

// checkEmpty returns the error that prevents the deletion of a group, if any. kind is "Share" or "Streams".
func checkEmpty(kind string, g groupListing) error {
	switch g.state {
	case "Empty":
		return nil
	case "Dead":
		return illegalState(kind + " group '" + g.id + "' group state is DEAD.")
	}
	return &java.Exception{Class: java.ErrorsPackage + "GroupNotEmptyException", Text: kind + " group '" + g.id + "' is not EMPTY."}
}
