package apply

import (
	"errors"
	"slices"
	"strconv"
	"strings"
)

// names spells the values of an enumeration. For those of the Kafka protocol, the index is the protocol's number.
type names []string

var (
	resourceNames   = names{2: "topic", "group", "cluster", "transactionalId", "delegationToken", "user"}
	patternNames    = names{3: "literal", "prefixed"}
	permissionNames = names{2: "deny", "allow"}
	operationNames  = names{2: "All", "Read", "Write", "Create", "Delete", "Alter", "Describe", "ClusterAction", "DescribeConfigs",
		"AlterConfigs", "IdempotentWrite", "CreateTokens", "DescribeTokens", "TwoPhaseCommit"}
	mechanismNames  = names{1: "SCRAM-SHA-256", "SCRAM-SHA-512"}
	schemaTypeNames = names{"avro", "protobuf", "json"}
	levelNames      = names{"BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE", "NONE"}
)

// match returns the name that equals text, ignoring case, hyphens and underscores.
func (n names) match(text string) (string, error) {
	plain := func(s string) string { return strings.ReplaceAll(strings.ReplaceAll(s, "-", ""), "_", "") }
	valid := slices.DeleteFunc(slices.Clone(n), func(name string) bool { return name == "" })
	for _, name := range valid {
		if strings.EqualFold(plain(name), plain(text)) {
			return name, nil
		}
	}
	return "", errors.New("expected one of " + strings.Join(valid, ", "))
}

// number returns the index of a name, or -1 if it is unknown.
func (n names) number(name string) int8 { return int8(slices.Index(n, name)) }

// name returns an unknown value as its number, which Load rejects.
func (n names) name(number int8) string {
	if number < 0 || int(number) >= len(n) || n[number] == "" {
		return strconv.Itoa(int(number))
	}
	return n[number]
}
