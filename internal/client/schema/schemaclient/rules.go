package schemaclient

import (
	"encoding/json"
	"fmt"
	"slices"
)

// CheckRules returns an error if d has an enabled rule that transforms records when they are written. Serializing without it could store
// in clear text what the rule encrypts. The registry has already merged its default and override rules into d.
func (d Definition) CheckRules() error {
	var set struct {
		EnableAt                   string
		DomainRules, EncodingRules []struct {
			Name, Kind, Mode, Type string
			Disabled               bool
		}
	}
	_ = json.Unmarshal(d.RuleSet, &set) // most schemas have none

	for _, rule := range slices.Concat(set.DomainRules, set.EncodingRules) {
		enabled := !rule.Disabled && set.EnableAt != "NONE"
		// The defaults are TRANSFORM and WRITEREAD.
		if enabled && rule.Kind != "CONDITION" && rule.Mode != "READ" {
			return fmt.Errorf("the schema has the rule %.100q of type %.100s, which brolga cannot run; "+
				"write the record with a client that runs the rule", rule.Name, rule.Type)
		}
	}
	return nil
}
