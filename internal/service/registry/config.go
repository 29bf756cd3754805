package registry

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// The routes under /config. A scope is a subject or a context; the empty scope is the default context.

// scope returns the scope in the path, if the user may perform op on it. Every user may read the settings of a context.
func (c *call) scope(op auth.Operation) (string, error) {
	scope := store.Join(c.context, "")
	if len(c.params) > 0 {
		scope = store.Qualify(c.context, c.params[0])
	}

	if op == auth.Describe && isContext(scope) {
		return scope, nil
	}
	return scope, c.require(op, scope)
}

func isContext(scope string) bool {
	_, name := store.Split(scope)
	return name == ""
}

// lineage returns the scopes from which a scope takes its settings, starting with itself.
func lineage(scope string) []string {
	return slices.Compact([]string{scope, store.Join(store.ContextOf(scope), ""), store.Join(store.GlobalContext, "")})
}

// effectiveConfig returns the configuration that applies to a scope. Its level is always set.
func (s *Server) effectiveConfig(scope string) store.Config {
	config, _ := s.store.Config(scope)
	for _, parent := range lineage(scope)[1:] {
		inherited, _ := s.store.Config(parent)
		config.Level = cmp.Or(config.Level, inherited.Level)
		config.Policy = cmp.Or(config.Policy, inherited.Policy)
		config.Normalize = cmp.Or(config.Normalize, inherited.Normalize)
		config.CompatibilityGroup = cmp.Or(config.CompatibilityGroup, inherited.CompatibilityGroup)
		config.ValidateFields = cmp.Or(config.ValidateFields, inherited.ValidateFields)
		config.ValidateRules = cmp.Or(config.ValidateRules, inherited.ValidateRules)
		config.ValidateNewSchemas = cmp.Or(config.ValidateNewSchemas, inherited.ValidateNewSchemas)
		config.DefaultMetadata = cmp.Or(config.DefaultMetadata, inherited.DefaultMetadata)
		config.OverrideMetadata = cmp.Or(config.OverrideMetadata, inherited.OverrideMetadata)
		config.DefaultRuleSet = cmp.Or(config.DefaultRuleSet, inherited.DefaultRuleSet)
		config.OverrideRuleSet = cmp.Or(config.OverrideRuleSet, inherited.OverrideRuleSet)
	}

	config.Level = cmp.Or(config.Level, s.o.Compatibility)
	config.ValidateFields = cmp.Or(config.ValidateFields, s.o.ValidateFields)
	config.ValidateNewSchemas = cmp.Or(config.ValidateNewSchemas, s.o.ValidateNewSchemas)
	return config
}

// ownConfig returns what is set for a scope, with the level that applies. The default and global contexts always have one.
func (c *call) ownConfig(scope string) (store.Config, bool) {
	config, ok := c.store.Config(scope)
	config.Level = c.effectiveConfig(scope).Level
	return c.withoutHiddenAlias(scope, config), ok || isTopLevel(scope)
}

func isTopLevel(scope string) bool {
	return scope == "" || scope == store.Join(store.GlobalContext, "")
}

func (c *call) getConfig() (any, error) {
	scope, err := c.scope(auth.Describe)
	if err != nil {
		return nil, err
	}
	if c.flag("defaultToGlobal") {
		return c.withoutHiddenAlias(scope, c.effectiveConfig(scope)), nil
	}
	if config, ok := c.ownConfig(scope); ok {
		return config, nil
	}
	return nil, fail(codeConfigNotFound, "Subject '%s' does not have subject-level compatibility configured", scope)
}

// configUpdate is the body of a request to change a configuration, and of its response. Only the level has another name
// than in a stored configuration.
type configUpdate struct {
	store.Config
	Compatibility string `json:"compatibility,omitempty"`
}

// configChanges validates the request body and returns the fields to store. A null field is to be removed.
func (c *call) configChanges(scope string) (store.Fields, error) {
	var req configUpdate
	var given store.Fields
	if err := cmp.Or(c.decode(&req), c.decode(&given)); err != nil {
		return nil, err
	}

	// Requests call the level compatibility, but its stored name is accepted too.
	if _, ok := given["compatibility"]; ok && (req.Compatibility != "" || req.Level == "") {
		req.Level, given["compatibilityLevel"] = req.Compatibility, given["compatibility"]
	}
	req.Level, req.Policy = strings.ToUpper(req.Level), strings.ToUpper(req.Policy)

	setsLevel := req.Level != "" || string(given["compatibilityLevel"]) == `""` // unlike null, "" is an invalid level
	switch {
	case setsLevel && !isLevel(req.Level):
		return nil, fail(codeInvalidLevel, "Invalid compatibility level. Valid values are none, backward, forward, full, "+
			"backward_transitive, forward_transitive, and full_transitive")
	case !isPolicy(req.Policy):
		return nil, fail(codeInvalidLevel, "Only the compatibility policies STRICT and LENIENT are supported.")
	case req.AliasForDeks != "":
		return nil, fail(http.StatusUnprocessableEntity, "aliasForDeks is not supported, because there is no DEK registry.")
	case req.Alias != "" && isContext(scope):
		return nil, fail(http.StatusUnprocessableEntity, "Only a subject can have an alias.")
	}

	validate := !isOff(cmp.Or(req.ValidateRules, c.effectiveConfig(scope).ValidateRules))
	err := cmp.Or(completeRuleSet(req.DefaultRuleSet, validate), completeRuleSet(req.OverrideRuleSet, validate), checkName(req.Alias))
	if err != nil {
		return nil, err
	}

	// Each setting in the request starts as null, which removes it. Those with a value are then overwritten, because Config omits
	// only its empty fields.
	changes := store.Fields{}
	for _, name := range []string{
		"alias", "aliasForDeks", "normalize", "validateFields", "validateRules", "compatibilityLevel", "compatibilityPolicy",
		"compatibilityGroup", "defaultMetadata", "overrideMetadata", "defaultRuleSet", "overrideRuleSet", "validateNewSchemas",
	} {
		if _, ok := given[name]; ok {
			changes[name] = json.RawMessage("null")
		}
	}
	if err := json.Unmarshal(store.Marshal(req.Config), &changes); err != nil {
		return nil, err
	}

	if len(changes) == 0 {
		return nil, fail(codeInvalidLevel, `The request contains no known setting. Send, for example, {"compatibility": "FULL"}.`)
	}

	for _, name := range slices.Sorted(maps.Keys(given)) {
		if changes[name] == nil && name != "compatibility" && string(given[name]) != "null" {
			return nil, fail(http.StatusUnprocessableEntity, "The setting %s is not supported.", limit.Abbreviate(name))
		}
	}
	return changes, nil
}

func (c *call) setConfig() (any, error) {
	scope, err := c.scope(auth.AlterConfigs)
	if err = cmp.Or(err, checkName(scope)); err != nil {
		return nil, err
	}

	changes, err := c.configChanges(scope)
	if err != nil {
		return nil, err
	}
	if err := c.checkAlias(scope, changes); err != nil {
		return nil, err
	}

	var result store.Config
	err = c.update(func() (records store.Records, err error) {
		records, result = c.store.UpdateConfig(scope, changes)
		records = store.OwnedBy(c.owner(), records)
		return records, cmp.Or(c.checkWritable(scope), c.checkSize(scope, records))
	})

	response := configUpdate{Config: result, Compatibility: result.Level}
	response.Level = "" // the response has it as Compatibility
	return response, err
}

// checkAlias returns an error if changes set an alias for a subject that the user may not configure. An alias redirects
// the requests of other users, including an administrator's deletions.
func (c *call) checkAlias(scope string, changes store.Fields) error {
	var alias string
	if json.Unmarshal(changes["alias"], &alias) != nil || alias == "" {
		return nil
	}

	// The audit log must name the scope that is changed, not the alias's target.
	audited := c.allowed
	defer func() { c.allowed = audited }()
	return c.require(auth.AlterConfigs, store.Qualify(store.ContextOf(scope), alias))
}

func (c *call) deleteConfig() (any, error) {
	scope, err := c.scope(auth.AlterConfigs)
	if err != nil {
		return nil, err
	}

	var deleted store.Config
	err = c.update(func() (store.Records, error) {
		var ok bool
		if deleted, ok = c.ownConfig(scope); !ok {
			return nil, subjectNotFound(scope)
		}
		return c.store.DeleteConfig(scope), c.checkWritable(scope)
	})
	return deleted, err
}

// completeRuleSet fills in the defaults of rules, and optionally validates them. rules may be nil.
func completeRuleSet(rules *store.RuleSet, validate bool) error {
	if rules == nil {
		return nil
	}
	if !slices.Contains([]string{"", "ALL", "CLIENT", "GATEWAY", "SERVER", "NONE"}, rules.EnableAt) {
		return fail(codeInvalidRuleSet, "Invalid rule set: enableAt must be ALL, CLIENT, GATEWAY, SERVER or NONE.")
	}

	for phase, list := range [][]store.Rule{rules.MigrationRules, rules.DomainRules, rules.EncodingRules} {
		// The last mode of each phase is the one that covers both directions.
		modes := []string{"WRITE", "READ", "WRITEREAD"}
		if phase == 0 { // MigrationRules
			modes = []string{"UPGRADE", "DOWNGRADE", "UPDOWN"}
		}

		names := map[string]bool{}
		for i := range list {
			rule := &list[i]
			rule.Kind, rule.Mode = cmp.Or(rule.Kind, "TRANSFORM"), cmp.Or(rule.Mode, "WRITEREAD")
			rule.Tags = slices.Compact(slices.Sorted(slices.Values(rule.Tags)))

			problem := ""
			switch {
			case !isRuleName(rule.Name):
				problem = "its name must start with a letter or _, and have at most 256 letters, digits, _ or -"
			case names[rule.Name]:
				problem = "its name is used twice"
			case rule.Type == "":
				problem = "it has no type"
			case rule.Kind != "TRANSFORM" && rule.Kind != "CONDITION":
				problem = "its kind must be TRANSFORM or CONDITION"
			case !slices.Contains(modes, rule.Mode):
				problem = "its mode must be one of " + strings.Join(modes, ", ")
			case rule.Mode != modes[2] && strings.Contains(rule.OnSuccess+rule.OnFailure, ","):
				problem = "two actions require the mode " + modes[2]
			}

			names[rule.Name] = true
			if problem != "" && validate {
				return fail(codeInvalidRuleSet, "Invalid rule '%s': %s.", limit.Truncate(rule.Name, 256), problem)
			}
		}
	}
	return nil
}

func isRuleName(name string) bool {
	for i, r := range name {
		validAnywhere := unicode.IsLetter(r) || r == '_'
		validAfterFirst := i > 0 && (unicode.IsDigit(r) || r == '-')
		if !validAnywhere && !validAfterFirst {
			return false
		}
	}
	return name != "" && len(name) <= 256
}
