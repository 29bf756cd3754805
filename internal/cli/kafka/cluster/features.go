package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// RunFeatures runs kafka-features.
func RunFeatures(env *process.Env, args []string) int {
	parser := newFeatureArgs()
	given, err := parser.Parse(args)
	var help *argparse.HelpRequested
	var usageErr *argparse.Error
	switch {
	case errors.As(err, &help):
		help.Parser.PrintHelp(env.Stdout)
		return 0
	case errors.As(err, &usageErr):
		env.Errf("Command line error: %s. Type --help for help.", usageErr.Text)
		return 1
	}

	if err := (&featureTool{env: env, args: parser, given: given}).run(); err != nil {
		if errors.As(err, &usageErr) {
			env.Errf("Command line error: %s. Type --help for help.", usageErr.Text)
			return 1
		}
		env.Errln(err.Error())
		return 1
	}
	return 0
}

// featureTool holds the state of one invocation of kafka-features.
type featureTool struct {
	env    *process.Env
	args   *featureArgs
	given  *argparse.Result
	admin  *adminclient.Client // sends the requests
	quorum *adminclient.Controllers
}

func (t *featureTool) run() error {
	if err := t.open(); err != nil {
		return err
	}
	defer t.Close()

	switch t.given.Parser {
	case t.args.describe:
		return t.describe()
	case t.args.upgrade:
		return t.change("upgrade", upgradeFeature)
	case t.args.downgrade:
		return t.change("downgrade", t.downgradeType())
	case t.args.disable:
		return t.disable()
	case t.args.mapping:
		return printVersionMapping(t.env, lastValue(t.given.Given(t.args.release)))
	}
	return t.dependencies()
}

// lastValue returns the final value of a repeated option, or "" if there is none.
func lastValue(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return values[len(values)-1]
}

// open creates the client, unless the subcommand needs no cluster. A broker client connects on first use; a controller client
// connects immediately.
func (t *featureTool) open() error {
	props := connection.Props{}
	if t.given.Has(t.args.config) {
		var err error
		if props, err = connection.LoadProps(t.given.Value(t.args.config)); err != nil {
			return err
		}
	}

	needsCluster := t.given.Parser != t.args.mapping && t.given.Parser != t.args.dependencies
	switch {
	case !t.given.Has(t.args.server) && !t.given.Has(t.args.controller):
		return t.args.UsageError("You must specify either --bootstrap-controller or --bootstrap-server.")
	case t.given.Has(t.args.server) && t.given.Has(t.args.controller):
		return t.args.UsageError("You cannot specify both --bootstrap-controller and --bootstrap-server.")
	case !needsCluster:
		return nil
	case t.given.Has(t.args.server):
		var err error
		t.admin, err = adminclient.New(t.env, props, t.given.Value(t.args.server))
		return err
	}

	var err error
	if t.quorum, err = adminclient.OpenControllers(t.env, props, t.given.Value(t.args.controller)); err != nil {
		return err
	}
	t.admin, err = t.quorum.Active()
	return err
}

func (t *featureTool) Close() {
	if t.quorum != nil {
		t.quorum.Close()
	} else if t.admin != nil {
		t.admin.Close()
	}
}

// describe prints the features of the node given with --node-id, or of an arbitrary node.
func (t *featureTool) describe() error {
	a := t.admin
	if t.given.Has(t.args.nodeID) {
		id := t.given.Number(t.args.nodeID)
		if id < 0 {
			return process.Terse(fmt.Sprintf("Invalid node id %d: must be non-negative.", id))
		}
		var err error
		if a, err = t.node(int32(id)); err != nil {
			return err
		}
	}

	resp, err := apiVersions(a)
	if err != nil {
		return java.ExecutionFailed(err)
	}

	finalized := map[string]int16{}
	for _, f := range resp.FinalizedFeatures {
		finalized[f.Name] = f.MaxVersionLevel
	}
	epoch := "-"
	if resp.FinalizedFeaturesEpoch >= 0 {
		epoch = fmt.Sprint(resp.FinalizedFeaturesEpoch)
	}

	slices.SortFunc(resp.SupportedFeatures, func(a, b kmsg.ApiVersionsResponseSupportedFeature) int { return cmp.Compare(a.Name, b.Name) })
	for _, f := range resp.SupportedFeatures {
		t.env.Outf("Feature: %-40s  SupportedMinVersion: %-15s  SupportedMaxVersion: %-15s  FinalizedVersionLevel: %-15s  Epoch: %s\n",
			f.Name, levelText(f.Name, f.MinVersion), levelText(f.Name, f.MaxVersion), levelText(f.Name, finalized[f.Name]), epoch)
	}
	return nil
}

// node returns a client for the broker or, with --bootstrap-controller, the controller with the given ID.
func (t *featureTool) node(id int32) (*adminclient.Client, error) {
	if t.quorum != nil {
		return t.quorum.Node(id)
	}
	// The client library learns the node's address from the metadata.
	if _, err := t.admin.Metadata("describeFeatures", []string{}); err != nil {
		return nil, java.ExecutionFailed(err)
	}
	return t.admin.ForNode(t.admin.Broker(int(id))), nil
}

// apiVersions sends an ApiVersions request to the node, bypassing the library's cached response.
func apiVersions(admin *adminclient.Client) (*kmsg.ApiVersionsResponse, error) {
	req := kmsg.NewPtrApiVersionsRequest()
	req.ClientSoftwareName, req.ClientSoftwareVersion = "brolga", process.Version
	var resp *kmsg.ApiVersionsResponse
	err := admin.Retry("describeFeatures", func(ctx context.Context) error {
		r, err := admin.Send(ctx, req)
		if err == nil {
			resp = r.(*kmsg.ApiVersionsResponse)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return resp, java.BrokerError(resp.ErrorCode, nil)
}

// levelText formats the level of a feature. That of metadata.version is shown as a release, such as 4.0-IV3.
func levelText(name string, level int16) string {
	if name != "metadata.version" {
		return fmt.Sprint(level)
	}
	if release := releaseOf(level); release != "" {
		return release
	}
	return fmt.Sprintf("UNKNOWN %d", level)
}
