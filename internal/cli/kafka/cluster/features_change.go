package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// The upgrade types of an UpdateFeatures request (KIP-584).
const (
	upgradeFeature         int8 = 1
	downgradeFeature       int8 = 2
	downgradeFeatureUnsafe int8 = 3
)

func (t *featureTool) downgradeType() int8 {
	if len(t.given.Given(t.args.unsafe)) > 0 {
		return downgradeFeatureUnsafe
	}
	return downgradeFeature
}

// change implements the upgrade and downgrade subcommands.
func (t *featureTool) change(verb string, upgradeType int8) error {
	metadataVersion := lastValue(t.given.Given(t.args.metadata))
	release := lastValue(t.given.Given(t.args.release))
	wanted := t.given.Given(t.args.feature)
	levels := map[string]int16{}

	if release != "" {
		if metadataVersion != "" || len(wanted) > 0 {
			return process.Terse("Can not specify `release-version` with other feature flags.")
		}
		level, err := parseRelease(release, true)
		if err != nil {
			return err
		}
		levels["metadata.version"] = level
		for _, f := range features() {
			// A feature that is disabled in this release is left out of an upgrade, as in Kafka's tool.
			if featureDefault := f.DefaultLevel(level); upgradeType != upgradeFeature || featureDefault > 0 {
				levels[f.Name] = featureDefault
			}
		}
	}

	if metadataVersion != "" {
		t.env.Outln(" `metadata` flag is deprecated and may be removed in a future release.")
		level, err := parseRelease(metadataVersion, true)
		if err != nil {
			return err
		}
		levels["metadata.version"] = level
	}

	for _, text := range wanted {
		name, level, err := featureLevel(text)
		if err != nil {
			return err
		}
		if _, duplicate := levels[name]; duplicate {
			return fmt.Errorf("Feature %s was specified more than once.", name)
		}
		levels[name] = level
	}

	return t.update(verb, upgradeType, levels)
}

func (t *featureTool) disable() error {
	levels := map[string]int16{}
	for _, name := range t.given.Given(t.args.feature) {
		if _, duplicate := levels[name]; duplicate {
			return fmt.Errorf("Feature %s was specified more than once.", name)
		}
		levels[name] = 0
	}
	return t.update("disable", t.downgradeType(), levels)
}

// featureLevel parses "name=level".
func featureLevel(text string) (string, int16, error) {
	name, number, ok := strings.Cut(text, "=")
	if !ok {
		return "", 0, fmt.Errorf("Can't parse feature=level string %s: equals sign not found.", text)
	}

	name, number = strings.TrimSpace(name), strings.TrimSpace(number)
	level, err := strconv.ParseInt(number, 10, 16)
	if err != nil {
		return "", 0, fmt.Errorf("Can't parse feature=level string %s: unable to parse %s as a short.", text, number)
	}
	return name, int16(level), nil
}

// update sets the levels of features and prints the result for each. verb is "upgrade", "downgrade" or "disable".
func (t *featureTool) update(verb string, upgradeType int8, levels map[string]int16) error {
	if len(levels) == 0 {
		return process.Terse("You must specify at least one feature to " + verb)
	}

	dryRun := len(t.given.Given(t.args.dryRun)) > 0
	errs, err := updateFeatures(t.admin, upgradeType, levels, dryRun)
	if err != nil {
		return java.ExecutionFailed(err)
	}

	failed := 0
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		could, done := "Could not ", " was "
		if dryRun {
			could, done = "Can not ", " can be "
		}
		what := fmt.Sprintf("%s %s to %d", verb, name, levels[name])
		past := fmt.Sprintf("%sd to %d.", verb, levels[name])
		if verb == "disable" {
			what, past = "disable "+name, "disabled."
		}

		if err := errs[name]; err != nil {
			t.env.Outln(could + what + ". " + err.Error())
			failed++
		} else {
			t.env.Outln(name + done + past)
		}
	}

	if failed > 0 {
		return process.Terse(fmt.Sprintf("%d out of %d operation(s) failed.", failed, len(levels)))
	}
	return nil
}

// updateFeatures returns the errors by feature. Since KIP-1022 a broker updates all features or none, and returns a single error for
// all of them.
func updateFeatures(admin *adminclient.Client, upgradeType int8, levels map[string]int16, dryRun bool) (map[string]error, error) {
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.TimeoutMillis, req.ValidateOnly = int32(admin.Timeout.Milliseconds()), dryRun
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		update := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
		update.Feature, update.MaxVersionLevel, update.UpgradeType = name, levels[name], upgradeType
		update.AllowDowngrade = upgradeType != upgradeFeature
		req.FeatureUpdates = append(req.FeatureUpdates, update)
	}

	resp, err := adminclient.Call[*kmsg.UpdateFeaturesResponse](admin, "updateFeatures", req)
	if err != nil {
		return nil, err
	}

	errs := map[string]error{}
	if err := java.BrokerError(resp.ErrorCode, resp.ErrorMessage); err != nil {
		for name := range levels {
			errs[name] = err
		}
	}
	for _, r := range resp.Results {
		errs[r.Feature] = java.BrokerError(r.ErrorCode, r.ErrorMessage)
	}
	return errs, nil
}

// dependencies implements the feature-dependencies subcommand.
func (t *featureTool) dependencies() error {
	for _, text := range t.given.Given(t.args.required) {
		name, level, err := featureLevel(text)
		if err != nil {
			return err
		}
		// printDependencies checks the range too, but with the message of kafka-storage.
		if f, known := findFeature(name); known && (level < 0 || level > f.Max) {
			return errors.New("No feature:" + name + " with feature level " + strconv.Itoa(int(level)))
		}
		if err := printDependencies(t.env, []string{name + "=" + strconv.Itoa(int(level))}); err != nil {
			return err
		}
	}
	return nil
}
