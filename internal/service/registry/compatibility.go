package registry

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

const levelNames = "NONE, BACKWARD, BACKWARD_TRANSITIVE, FORWARD, FORWARD_TRANSITIVE, FULL, FULL_TRANSITIVE"

// maxMessageBytes limits a schema or a parser's error inside a message.
const maxMessageBytes = 10 << 10

func isLevel(level string) bool { return slices.Contains(strings.Split(levelNames, ", "), level) }

// incompatibilities returns the reasons why a candidate violates its compatibility level, given the earlier versions in
// ascending order. It stops at the highest version that conflicts.
func (c *call) incompatibilities(cand *candidate, earlier []*store.Version) ([]string, error) {
	if !isPolicy(cand.config.Policy) { // another registry has stored it
		return nil, fail(codeInvalidLevel, "The compatibilityPolicy of subject %s is not supported. Set it to STRICT or LENIENT.", cand.subject)
	}

	settings := fmt.Sprintf("{validateFields: '%t', compatibility: '%s'}", isOn(cand.config.ValidateFields), cand.config.Level)
	if reasons, err := cand.validateFields(earlier); err != nil {
		return nil, err
	} else if len(reasons) > 0 {
		return append(reasons, settings), nil
	}

	direction, transitive := strings.CutSuffix(cand.config.Level, "_TRANSITIVE")
	if direction == "NONE" {
		return nil, nil
	}

	group := cand.config.CompatibilityGroup
	for _, version := range slices.Backward(earlier) {
		if group != "" && version.Metadata().Property(group) != cand.content.Metadata.Property(group) {
			continue
		}

		reasons, err := c.compareOnce(cand, version, direction)
		if err != nil {
			return nil, err
		}

		if len(reasons) > 0 {
			if c.checkReferencesVisible(version) != nil {
				reasons = []string{"The details are omitted because the old schema references a subject that you may not describe"}
			}
			return append(reasons, fmt.Sprintf("{oldSchemaVersion: %d}", version.Number),
				fmt.Sprintf("{oldSchema: '%s'}", limit.Truncate(version.Text(), maxMessageBytes)), settings), nil
		}

		if !transitive {
			break
		}
	}
	return nil, nil
}

// comparison holds the inputs of compare.
type comparison struct {
	candidate         store.Digests
	version           *store.Version
	direction, policy string
}

// compareOnce is compare, but reuses the request's earlier result.
func (c *call) compareOnce(cand *candidate, version *store.Version, direction string) ([]string, error) {
	key := comparison{*cand.digests, version, direction, cand.config.Policy}
	if reasons, ok := c.compared[key]; ok {
		return reasons, nil
	}

	reasons, err := c.compare(cand, version, direction)
	if err == nil && c.compared != nil {
		c.compared[key] = reasons
	}
	return reasons, err
}

// compare checks a candidate against one version. direction is BACKWARD, FORWARD or FULL.
func (c *call) compare(cand *candidate, version *store.Version, direction string) (reasons []string, err error) {
	if version.Type != cand.content.Type {
		return []string{"Incompatible because of different schema type"}, nil
	}

	if cand.parsed == nil {
		// Without a parsed form, the candidate is compatible only with the same schema.
		if d, err := c.digests(c.ctx, version); err != nil || cand.matches(d) {
			return nil, err
		}
		return []string{"The new schema cannot be parsed"}, nil
	}

	old, err := c.parseVersion(c.ctx, version)
	if hasCode(err, codeInvalidSchema) {
		return []string{"The old schema cannot be parsed: " + err.Error()}, nil
	} else if err != nil {
		return nil, err
	}

	explain := schema.Explain
	if cand.config.Policy == policyLenient {
		explain = schema.ExplainLeniently
	}

	// Forward compatibility means that the old schema reads the new one's data, and backward compatibility the reverse.
	if direction != "BACKWARD" {
		reasons = explain(old, cand.parsed, "old", "new")
	}
	if direction != "FORWARD" {
		reasons = append(reasons, explain(cand.parsed, old, "new", "old")...)
	}
	return reasons, c.ctx.Err()
}

// checkCompatible returns an error if the candidate cannot be registered after the earlier versions. The parameter force
// skips the check, for users who could also change the level.
func (c *call) checkCompatible(cand *candidate, earlier []*store.Version) error {
	if c.flag("force") {
		return c.require(auth.AlterConfigs, cand.subject)
	}
	reasons, err := c.incompatibilities(cand, earlier)
	if len(reasons) > 0 {
		return fail(codeIncompatible, "Schema being registered is incompatible with an earlier schema for subject %q, details: [%s]",
			cand.subject, strings.Join(reasons, ", "))
	}
	return err
}

// testCompatibility tests a schema against one version or, without one in the path, as a registration would.
// An outdated verdict would be wrong, so it fails if the cluster is unavailable.
func (c *call) testCompatibility() (result any, err error) {
	if err := c.log.CatchUp(c.ctx); err != nil {
		return nil, err
	}

	err = c.compute(func() (err error) {
		result, err = c.compatibilityResult()
		return err
	})
	return result, err
}

// compatibilityResult returns the response to a compatibility test. It is not an error to ask for the latest version of a
// subject that has none.
func (c *call) compatibilityResult() (any, error) {
	subject, err := c.subject(auth.Describe)
	if err != nil {
		return nil, err
	}

	earlier := filterDeleted(c.store.Versions(subject), false)
	if len(c.params) > 1 {
		number, err := c.versionNumber()
		if err != nil {
			return nil, err
		}
		if v := c.find(subject, number, false); v != nil {
			earlier = []*store.Version{v}
		} else if number != latest {
			return nil, versionNotFound(number)
		}
	}

	req, err := c.schemaRequest()
	if err != nil {
		return nil, err
	}

	var reasons []string
	cand, err := c.prepare(req, subject, true)
	if err == nil {
		err = cand.dangling
	}
	if err == nil {
		reasons, err = c.incompatibilities(cand, earlier)
	}
	if hasCode(err, codeInvalidSchema) && c.flag("verbose") {
		reasons, err = []string{err.Error()}, nil
	}

	result := map[string]any{"is_compatible": len(reasons) == 0}
	if c.flag("verbose") {
		result["messages"] = append([]string{}, reasons...)
	}
	return result, err
}
