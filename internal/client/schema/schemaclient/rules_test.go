package schemaclient

import "testing"

func TestOnlyEnabledTransformsOfWritesPreventWriting(t *testing.T) {
	t.Parallel()
	for ruleSet, refused := range map[string]bool{
		``:     false,
		`null`: false,
		`{"domainRules":[{"kind":"TRANSFORM","mode":"WRITEREAD"}]}`:                   true,
		`{"encodingRules":[{"kind":"TRANSFORM","mode":"WRITE"}]}`:                     true,
		`{"domainRules":[{"name":"defaults"}]}`:                                       true,
		`{"domainRules":[{"kind":"CONDITION"},{"kind":"TRANSFORM"}]}`:                 true,
		`{"domainRules":[{"kind":"TRANSFORM"}],"enableAt":"GATEWAY"}`:                 true,
		`{"domainRules":[{"kind":"TRANSFORM"}],"enableAt":"NONE"}`:                    false,
		`{"domainRules":[{"kind":"TRANSFORM","mode":"WRITEREAD","disabled":true}]}`:   false,
		`{"domainRules":[{"kind":"TRANSFORM","mode":"READ"}]}`:                        false,
		`{"domainRules":[{"kind":"CONDITION","mode":"WRITE"}]}`:                       false,
		`{"migrationRules":[{"kind":"TRANSFORM","mode":"UPGRADE","type":"JSONATA"}]}`: false,
	} {
		if err := (Definition{RuleSet: []byte(ruleSet)}).CheckRules(); (err != nil) != refused {
			t.Errorf("%s: got %v, want refused = %t", ruleSet, err, refused)
		}
	}
}
