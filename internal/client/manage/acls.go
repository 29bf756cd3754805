package manage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// DescribeACLs returns all ACLs of the cluster. It requires DESCRIBE on the cluster.
func (m *Manager) DescribeACLs(ctx context.Context) ([]auth.ACL, error) {
	all, err := m.Resources().ACLs(ctx)
	if errors.Is(err, kerr.SecurityDisabled) {
		return nil, ErrNoAuthorizer()
	}
	return all, err
}

// ErrNoAuthorizer returns the error for a request about ACLs to a cluster that has none.
func ErrNoAuthorizer() error {
	return &failure.Error{Status: 409, Code: kerr.SecurityDisabled.Message,
		Message: "This cluster has no authorizer, so all operations are allowed.",
		Hint:    "Set authorizer.class.name and super.users on every node. See docs/operate/security.md."}
}

// CheckEffective rejects an ACL that could never match. Call it only for new ACLs, so that an ineffective one can still be removed.
func CheckEffective(a auth.ACL) error {
	if err := a.CheckEffective(); err != nil {
		return failure.Invalid("", "The ACL would never match: "+err.Error()+".")
	}
	return nil
}

// CreateACLs creates ACLs in one request and logs each one that was created.
func (op *Operation) CreateACLs(acls ...auth.ACL) error {
	created, err := op.Manager.Resources().CreateACLs(op, acls)
	for _, a := range created {
		op.LogChange(history.Event{Sentence: "ACL added: " + DescribeACL(a) + "."})
	}
	return err
}

// DeleteACLs deletes exactly these ACLs in one request, and returns how many of them it has deleted.
func (op *Operation) DeleteACLs(acls ...auth.ACL) (int, error) {
	deleted, err := op.Manager.Resources().DeleteACLs(op, acls)
	for _, a := range deleted {
		op.LogChange(history.Event{Sentence: "ACL removed: " + DescribeACL(a) + "."})
	}
	return len(deleted), err
}

// DescribeACL returns a human-readable description of an ACL.
func DescribeACL(acl auth.ACL) string {
	verb := "may"
	if acl.Permission == auth.Deny {
		verb = "may not"
	}

	from := ""
	if acl.Host != auth.Wildcard {
		from = " from " + acl.Host
	}

	resource := DescribeResource(acl.ResourceType, acl.ResourceName, acl.PatternType)
	return fmt.Sprintf("%s%s %s %s %s", acl.Principal, from, verb, acl.Operation, resource)
}

// DescribeResource returns a human-readable description of an ACL's resource pattern.
func DescribeResource(kind auth.ResourceType, name string, pattern auth.PatternType) string {
	word := map[auth.ResourceType]string{
		auth.Topic: "topic", auth.Group: "group", auth.TransactionalID: "transactional ID", auth.DelegationToken: "delegation token",
		auth.UserResource: "user",
	}[kind]

	switch {
	case kind == auth.Cluster:
		return "the cluster"
	case pattern == auth.Prefixed:
		return "every " + word + " with the prefix " + name
	case name == auth.Wildcard:
		return "every " + word
	}
	return word + " " + name
}

// aclResources maps each resource type to its name in the API and the option of brolga acl that selects it.
var aclResources = map[auth.ResourceType]struct {
	name   ACLResource
	option string
}{
	auth.Topic: {"TOPIC", "--topic"}, auth.Group: {"GROUP", "--group"}, auth.Cluster: {"CLUSTER", "--cluster"},
	auth.TransactionalID: {"TRANSACTIONAL_ID", "--transactional-id"}, auth.DelegationToken: {"DELEGATION_TOKEN", "--delegation-token"},
	auth.UserResource: {"USER", "--token-owner"},
}

// ParseResource returns the resource type with the given name, or 0 if the name is unknown.
func ParseResource(name ACLResource) auth.ResourceType {
	for number, r := range aclResources {
		if r.name == name {
			return number
		}
	}
	return 0
}

// ParseOperation returns the operation with the given name, or 0 if the name is unknown.
func ParseOperation(name ACLOperation) auth.Operation {
	for op := auth.All; op <= auth.TwoPhaseCommit; op++ {
		if op.String() == string(name) {
			return op
		}
	}
	return 0
}

// NewACL converts an ACL to its API form. ok is false if the resource type or operation is unknown to this release.
func NewACL(acl auth.ACL) (view ACL, ok bool) {
	resource, known := aclResources[acl.ResourceType]
	view = ACL{Resource: resource.name, Pattern: PatternLiteral, Name: acl.ResourceName, Principal: acl.Principal, Host: acl.Host,
		Operation: ACLOperation(acl.Operation.String()), Permission: PermissionAllow}
	if acl.PatternType == auth.Prefixed {
		view.Pattern = PatternPrefixed
	}
	if acl.Permission == auth.Deny {
		view.Permission = PermissionDeny
	}
	return view, known && ParseOperation(view.Operation) != 0
}

// aclOf is the inverse of NewACL.
func aclOf(view ACL) auth.ACL {
	acl := auth.ACL{ResourceType: ParseResource(view.Resource), PatternType: auth.Literal, ResourceName: view.Name, Principal: view.Principal,
		Host: view.Host, Operation: ParseOperation(view.Operation), Permission: auth.Allow}
	if view.Pattern == PatternPrefixed {
		acl.PatternType = auth.Prefixed
	}
	if view.Permission == PermissionDeny {
		acl.Permission = auth.Deny
	}
	return acl
}

// ParseACL validates an ACL that a user has entered. It is stricter than the brokers, which accept a host that can never
// match.
func ParseACL(view ACL) (auth.ACL, error) {
	acl := aclOf(view)
	if acl.ResourceType == auth.Cluster {
		acl.ResourceName, acl.PatternType = auth.ClusterName, auth.Literal
	}
	if acl.Host == "" {
		acl.Host = auth.Wildcard
	}

	switch {
	case acl.ResourceType == 0:
		return acl, failure.Invalid("resource", "Select a resource type.")
	case acl.Operation == 0:
		return acl, failure.Invalid("operation", "Select an operation.")
	case acl.ResourceName == "":
		return acl, failure.Invalid("name", "Resource name is required. Use * to match all resources.")
	case acl.PatternType == auth.Prefixed && acl.ResourceName == auth.Wildcard:
		return acl, failure.Invalid("name", "The prefix * only matches names that start with an asterisk. "+
			"To match all resources, use * with the Literal pattern type.")
	case view.Permission != PermissionAllow && view.Permission != PermissionDeny:
		return acl, failure.Invalid("permission", "The permission must be ALLOW or DENY.")
	case !validHost(acl.Host):
		return acl, failure.Invalid("host", "Enter an IP address, a CIDR range such as 10.0.0.0/8, or *. Host names are not resolved.")
	}
	if _, err := auth.ParsePrincipal(acl.Principal); err != nil {
		return acl, failure.Invalid("principal", "The principal must have the form User:name, Group:name or Role:name. User:* matches all users.")
	}
	return acl, nil
}

func validHost(host string) bool {
	_, addrErr := netip.ParseAddr(host)
	_, prefixErr := netip.ParsePrefix(host)
	return host == auth.Wildcard || addrErr == nil || prefixErr == nil
}

// CompareACLs orders ACLs by resource, then by principal.
func CompareACLs(a, b ACL) int {
	order := func(v ACL) []string {
		return []string{string(v.Resource), v.Name, string(v.Pattern), v.Principal, v.Host, string(v.Operation), string(v.Permission)}
	}
	return slices.Compare(order(a), order(b))
}

// maxPresetTopics is the maximum number of topics in a preset.
const maxPresetTopics = 100

// AddMissingACLs creates those of a principal's ACLs that do not exist, and warns about any that a DENY overrides.
func (op *Operation) AddMissingACLs(acls []auth.ACL) (ACLPresetResult, error) {
	manager := op.Manager
	existing, err := manager.DescribeACLs(op)
	if err != nil {
		return ACLPresetResult{}, err
	}

	members, err := manager.RoleMembers(op, existing)
	if err != nil {
		return ACLPresetResult{}, err
	}
	// The index evaluates the existing ACLs locally, to find a DENY that would override a new ALLOW.
	index := new(auth.Index).Change(nil, existing).ChangeRoles(nil, members)

	result := ACLPresetResult{Done: jsontype.Done{DryRun: op.DryRun}}
	var missing []auth.ACL
	for _, acl := range acls {
		if err := CheckEffective(acl); err != nil {
			return ACLPresetResult{}, err
		}

		view, _ := NewACL(acl)
		exists := slices.Contains(existing, acl)
		result.ACLs = append(result.ACLs, PresetACL{ACL: view, Exists: exists})
		if !exists {
			missing = append(missing, acl)
		}

		if deny := overridingDeny(index, acl); deny != nil && acl.Permission == auth.Allow {
			warning := "An existing DENY ACL takes precedence: " + DescribeACL(*deny) + "."
			if !slices.Contains(result.Warnings, warning) {
				result.Warnings = append(result.Warnings, warning)
			}
		}
	}

	switch {
	case len(missing) == 0:
		result.Message = "All of these ACLs already exist."
		return result, nil
	case op.DryRun:
		result.Message = wording.Count(len(missing), "ACL") + " will be added."
		return result, nil
	}
	result.Message = fmt.Sprintf("%s added for %s.", wording.CountThat(len(missing), "ACL", "was", "were"), acls[0].Principal)
	return result, op.CreateACLs(missing...)
}

// overridingDeny returns the DENY ACL that makes an ALLOW ineffective, or nil.
func overridingDeny(index *auth.Index, allow auth.ACL) *auth.ACL {
	principal, _ := auth.ParsePrincipal(allow.Principal) // validated by ParseACL
	from := auth.ParseHost(allow.Host)                   // the wildcard has no address, so only ACLs for all hosts match
	decision := index.Decide(&auth.Request{
		Principal: principal, Host: from.Addr(), Operation: allow.Operation, Resource: allow.ResourceType, Name: allow.ResourceName,
	})
	if decision.Allowed {
		return nil
	}
	return decision.By
}

// PresetACLs returns the ACLs that kafka-acls --producer and --consumer create (AclCommand), and the options of brolga acl create.
func PresetACLs(preset ACLPreset) (acls []auth.ACL, options []string, err error) {
	if err := checkPreset(preset); err != nil {
		return nil, nil, err
	}

	options = []string{"--principal", preset.Principal}
	if preset.Host != "" && preset.Host != auth.Wildcard {
		options = append(options, "--host", preset.Host)
	}

	// add keeps the first validation error in err, attributed to the preset's field instead of the ACL's name.
	add := func(field string, resource ACLResource, name string, operations ...ACLOperation) {
		for _, operation := range operations {
			acl, invalid := ParseACL(ACL{
				Resource: resource, Pattern: preset.Pattern, Name: strings.TrimSpace(name), Principal: preset.Principal, Host: preset.Host,
				Operation: operation, Permission: PermissionAllow,
			})
			if f, ok := errors.AsType[*failure.Error](invalid); ok && f.Field == "name" {
				f.Field = field
			}
			err = cmp.Or(err, invalid)
			if !slices.Contains(acls, acl) {
				acls = append(acls, acl)
			}
		}
		if resource != "CLUSTER" {
			options = append(options, aclResources[ParseResource(resource)].option, strings.TrimSpace(name))
		}
	}

	var onTopic []ACLOperation
	if preset.Producer {
		onTopic = append(onTopic, "WRITE", "DESCRIBE", "CREATE")
		options = append(options, "--producer")
	}
	if preset.Consumer {
		onTopic = append(onTopic, "READ", "DESCRIBE")
		options = append(options, "--consumer")
	}

	for _, topic := range preset.Topics {
		add("topics", "TOPIC", topic, onTopic...)
	}
	if preset.Consumer {
		add("group", "GROUP", preset.Group, "READ")
	}
	if preset.TransactionalID != "" {
		add("transactionalId", "TRANSACTIONAL_ID", preset.TransactionalID, "WRITE", "DESCRIBE")
	}
	if preset.Idempotent {
		add("idempotent", "CLUSTER", "", "IDEMPOTENT_WRITE")
	}

	if preset.Pattern == PatternPrefixed {
		options = append(options, "--prefixed")
	}
	return acls, options, err
}

func checkPreset(preset ACLPreset) error {
	switch {
	case !preset.Producer && !preset.Consumer:
		return failure.Invalid("producer", "Select the producer preset, the consumer preset or both.")
	case len(preset.Topics) == 0 || len(preset.Topics) > maxPresetTopics:
		return failure.Invalid("topics", fmt.Sprintf("Enter between 1 and %d topics.", maxPresetTopics))
	case preset.Consumer != (preset.Group != ""):
		return failure.Invalid("group", "A group is required for a consumer, and applies only to a consumer.")
	case !preset.Producer && (preset.Idempotent || preset.TransactionalID != ""):
		return failure.Invalid("producer", "Idempotence and transactional IDs apply only to a producer.")
	case preset.Pattern != "" && preset.Pattern != PatternLiteral && preset.Pattern != PatternPrefixed:
		return failure.Invalid("pattern", "The pattern type must be LITERAL or PREFIXED.")
	}
	return nil
}

// RoleMembers returns the memberships that are needed to evaluate some ACLs. A cluster that does not support roles has none.
func (m *Manager) RoleMembers(ctx context.Context, acls []auth.ACL) (members []auth.RoleMember, _ error) {
	if !slices.ContainsFunc(acls, func(a auth.ACL) bool { return strings.HasPrefix(a.Principal, auth.RoleType+":") }) {
		return nil, nil
	}

	all, err := adminapi.Call[adminapi.Roles](ctx, m.Client, adminapi.RoleListOperation, nil)
	switch {
	case adminapi.IsUnsupported(err):
		return nil, nil
	case err != nil:
		return nil, RoleProblem(err)
	}

	for _, r := range all.Roles {
		for _, member := range r.Members {
			members = append(members, auth.RoleMember{Role: r.Name, Member: member})
		}
	}
	return members, nil
}

// RoleProblem explains the error of an Admin API request about roles.
func RoleProblem(err error) error {
	rejected, ok := errors.AsType[*wire.Error](err)
	switch {
	case !ok:
		return err
	case adminapi.IsUnsupported(err):
		return &failure.Error{
			Status: http.StatusNotImplemented, Code: kerr.UnsupportedVersion.Message,
			Message: "Apache Kafka does not support roles.",
		}
	case errors.Is(err, wire.SecurityDisabled):
		return ErrNoAuthorizer()
	case errors.Is(err, wire.ClusterAuthorizationFailed):
		return failure.Forbidden(rejected.Message)
	case errors.Is(err, wire.ResourceNotFound):
		return failure.NotFound(rejected.Message)
	case errors.Is(err, wire.InvalidRequest), errors.Is(err, wire.PolicyViolation):
		return failure.Invalid("", rejected.Message)
	}
	return &failure.Error{Status: http.StatusBadGateway, Code: failure.CodeNotAvailable, Message: rejected.Message}
}
