package acls

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
)

// aclPattern is a resource pattern, which selects the resources that ACLs apply to.
type aclPattern struct {
	resourceType kmsg.ACLResourceType
	name         string
	patternType  kmsg.ACLResourcePatternType
}

var clusterPattern = aclPattern{kmsg.ACLResourceTypeCluster, "kafka-cluster", kmsg.ACLResourcePatternTypeLiteral}

// String formats the pattern like Java's ResourcePattern.toString.
func (p aclPattern) String() string {
	return fmt.Sprintf("ResourcePattern(resourceType=%s, name=%s, patternType=%s)", p.resourceType, p.name, p.patternType)
}

// aclEntry allows or denies an operation for a principal and host.
type aclEntry struct {
	principal, host string
	operation       aclOperation
	permission      kmsg.ACLPermissionType
}

// String formats the entry like Java's AccessControlEntry.toString.
func (e aclEntry) String() string {
	return fmt.Sprintf("(principal=%s, host=%s, operation=%s, permissionType=%s)", e.principal, e.host, e.operation, e.permission)
}

// aclRules holds the entries for one resource pattern.
type aclRules struct {
	aclPattern
	entries []aclEntry
}

func compareACLs(a, b aclEntry) int {
	return cmp.Or(strings.Compare(a.principal, b.principal), strings.Compare(a.host, b.host), cmp.Compare(a.operation, b.operation),
		cmp.Compare(a.permission, b.permission))
}

// joinACLs formats entries as indented lines.
func (t *aclTool) joinACLs(entries []aclEntry) string {
	lines := make([]string, len(entries))
	for i, e := range entries {
		lines[i] = "\t" + t.env.Cell(e.String())
	}
	return strings.Join(lines, "\n")
}

// aclOperation is an ACL operation, represented by its protocol code.
type aclOperation int8

const (
	aclAll aclOperation = 2 + iota // 0 and 1 are the protocol's UNKNOWN and ANY
	aclRead
	aclWrite
	aclCreate
	aclDelete
	aclAlter
	aclDescribe
	aclClusterAction
	aclDescribeConfigs
	aclAlterConfigs
	aclIdempotentWrite
	aclCreateTokens
	aclDescribeTokens
	aclTwoPhaseCommit
)

// aclOperationNames returns the names that --operation accepts, in code order starting at aclAll.
func aclOperationNames() []string {
	return []string{
		"All", "Read", "Write", "Create", "Delete", "Alter", "Describe", "ClusterAction", "DescribeConfigs", "AlterConfigs", "IdempotentWrite",
		"CreateTokens", "DescribeTokens", "TwoPhaseCommit",
	}
}

// aclOperationOf returns the operation with the given name, or 0 if there is none. Case and underscores are ignored, so
// idempotentwrite equals IDEMPOTENT_WRITE.
func aclOperationOf(name string) aclOperation {
	name = strings.ReplaceAll(name, "_", "")
	if i := slices.IndexFunc(aclOperationNames(), func(n string) bool { return strings.EqualFold(n, name) }); i >= 0 {
		return aclAll + aclOperation(i)
	}
	return 0
}

// String returns the name of the Java enum constant, such as IDEMPOTENT_WRITE.
func (o aclOperation) String() string {
	names := aclOperationNames()
	if o < aclAll || int(o-aclAll) >= len(names) {
		return "UNKNOWN"
	}

	var b strings.Builder
	for i, r := range names[o-aclAll] {
		if i > 0 && r >= 'A' && r <= 'Z' {
			b.WriteByte('_')
		}
		b.WriteRune(r)
	}
	return strings.ToUpper(b.String())
}

// aclOperationsOf returns the operations that are valid for a resource type.
func aclOperationsOf(kind kmsg.ACLResourceType) []aclOperation {
	var valid []aclOperation
	for _, operation := range adminclient.ACLOperations(kind) {
		valid = append(valid, aclOperation(operation))
	}
	return valid
}

func joinACLOperations(all []aclOperation) string {
	names := make([]string, len(all))
	for i, o := range all {
		names[i] = o.String()
	}
	return "[" + strings.Join(names, ", ") + "]"
}
