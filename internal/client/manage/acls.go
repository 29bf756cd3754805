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

// ParseACLHost parses the host of an ACL, which is an IP address or a CIDR range.
func ParseACLHost(host string) (netip.Prefix, error) {
	if addr, err := netip.ParseAddr(host); err == nil {
		addr = addr.Unmap().WithZone("")
		return netip.PrefixFrom(addr, addr.BitLen()), nil
	}
	r, err := netip.ParsePrefix(host)
	return r.Masked(), err
}

// DescribeACLs returns all ACLs of the cluster. It requires DESCRIBE on the cluster.
func (k *Manager) DescribeACLs(ctx context.Context) ([]auth.ACL, error) {
	all, err := k.Resources().ACLs(ctx)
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
func (c *Operation) CreateACLs(acls ...auth.ACL) error {
	created, err := c.Cluster.Resources().CreateACLs(c, acls)
	for _, a := range created {
		c.LogChange(history.Event{Sentence: "ACL added: " + DescribeACL(a) + "."})
	}
	return err
}

// DeleteACLs deletes exactly these ACLs in one request, and returns how many of them it has deleted.
func (c *Operation) DeleteACLs(acls ...auth.ACL) (int, error) {
	deleted, err := c.Cluster.Resources().DeleteACLs(c, acls)
	for _, a := range deleted {
		c.LogChange(history.Event{Sentence: "ACL removed: " + DescribeACL(a) + "."})
	}
	return len(deleted), err
}

// DescribeACL returns a human-readable description of an ACL.
func DescribeACL(a auth.ACL) string {
	does := "may"
	if a.Permission == auth.Deny {
		does = "may not"
	}

	from := ""
	if a.Host != auth.Wildcard {
		from = " from " + a.Host
	}

	return fmt.Sprintf("%s%s %s %s %s", a.Principal, from, does, a.Operation, DescribeResource(a.ResourceType, a.ResourceName, a.PatternType))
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
func NewACL(a auth.ACL) (v ACL, ok bool) {
	r, known := aclResources[a.ResourceType]
	v = ACL{Resource: r.name, Pattern: PatternLiteral, Name: a.ResourceName, Principal: a.Principal, Host: a.Host,
		Operation: ACLOperation(a.Operation.String()), Permission: PermissionAllow}
	if a.PatternType == auth.Prefixed {
		v.Pattern = PatternPrefixed
	}
	if a.Permission == auth.Deny {
		v.Permission = PermissionDeny
	}
	return v, known && ParseOperation(v.Operation) != 0
}

// aclOf is the inverse of NewACL.
func aclOf(v ACL) auth.ACL {
	a := auth.ACL{ResourceType: ParseResource(v.Resource), PatternType: auth.Literal, ResourceName: v.Name, Principal: v.Principal,
		Host: v.Host, Operation: ParseOperation(v.Operation), Permission: auth.Allow}
	if v.Pattern == PatternPrefixed {
		a.PatternType = auth.Prefixed
	}
	if v.Permission == PermissionDeny {
		a.Permission = auth.Deny
	}
	return a
}

// ParseACL validates an ACL that a user has entered. It is stricter than the brokers, which accept a host that can never
// match.
func ParseACL(v ACL) (auth.ACL, error) {
	a := aclOf(v)
	if a.ResourceType == auth.Cluster {
		a.ResourceName, a.PatternType = auth.ClusterName, auth.Literal
	}
	if a.Host == "" {
		a.Host = auth.Wildcard
	}

	switch {
	case a.ResourceType == 0:
		return a, failure.Invalid("resource", "Select a resource type.")
	case a.Operation == 0:
		return a, failure.Invalid("operation", "Select an operation.")
	case a.ResourceName == "":
		return a, failure.Invalid("name", "Resource name is required. Use * to match all resources.")
	case a.PatternType == auth.Prefixed && a.ResourceName == auth.Wildcard:
		return a, failure.Invalid("name", "The prefix * only matches names that start with an asterisk. To match all resources, use * with "+
			"the Literal pattern type.")
	case v.Permission != PermissionAllow && v.Permission != PermissionDeny:
		return a, failure.Invalid("permission", "The permission must be ALLOW or DENY.")
	case !validHost(a.Host):
		return a, failure.Invalid("host", "Enter an IP address, a CIDR range such as 10.0.0.0/8, or *. Host names are not resolved.")
	}
	if _, err := auth.ParsePrincipal(a.Principal); err != nil {
		return a, failure.Invalid("principal", "The principal must have the form User:name, Group:name or Role:name. User:* matches all users.")
	}
	return a, nil
}

func validHost(host string) bool {
	_, err := netip.ParseAddr(host)
	_, err2 := netip.ParsePrefix(host)
	return host == auth.Wildcard || err == nil || err2 == nil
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
func (c *Operation) AddMissingACLs(acls []auth.ACL) (ACLPresetResult, error) {
	k := c.Cluster
	existing, err := k.DescribeACLs(c)
	if err != nil {
		return ACLPresetResult{}, err
	}

	v := ACLPresetResult{Done: jsontype.Done{DryRun: c.DryRun}}
	members, err := k.RoleMembers(c, existing)
	if err != nil {
		return ACLPresetResult{}, err
	}
	// The index evaluates the existing ACLs locally, to find a DENY that would override a new ALLOW.
	index := new(auth.Index).Change(nil, existing).ChangeRoles(nil, members)

	var missing []auth.ACL
	for _, a := range acls {
		if err := CheckEffective(a); err != nil {
			return ACLPresetResult{}, err
		}

		shown, _ := NewACL(a)
		exists := slices.Contains(existing, a)
		v.ACLs = append(v.ACLs, PresetACL{ACL: shown, Exists: exists})
		if !exists {
			missing = append(missing, a)
		}

		if deny := overridingDeny(index, a); deny != nil && a.Permission == auth.Allow {
			if w := "An existing DENY ACL takes precedence: " + DescribeACL(*deny) + "."; !slices.Contains(v.Warnings, w) {
				v.Warnings = append(v.Warnings, w)
			}
		}
	}

	switch {
	case len(missing) == 0:
		v.Message = "All of these ACLs already exist."
		return v, nil
	case c.DryRun:
		v.Message = wording.Count(len(missing), "ACL") + " will be added."
		return v, nil
	}
	v.Message = fmt.Sprintf("%s added for %s.", wording.CountThat(len(missing), "ACL", "was", "were"), acls[0].Principal)
	return v, c.CreateACLs(missing...)
}

// overridingDeny returns the DENY ACL that makes an ALLOW ineffective, or nil.
func overridingDeny(index *auth.Index, a auth.ACL) *auth.ACL {
	who, _ := auth.ParsePrincipal(a.Principal) // validated by ParseACL
	from, _ := ParseACLHost(a.Host)            // the wildcard has no address, so only ACLs for all hosts match
	d := index.Decide(&auth.Request{Principal: who, Host: from.Addr(), Operation: a.Operation, Resource: a.ResourceType, Name: a.ResourceName})
	if d.Allowed {
		return nil
	}
	return d.By
}

// PresetACLs returns the ACLs that kafka-acls --producer and --consumer create (AclCommand), and the options of brolga acl create.
func PresetACLs(in ACLPreset) (acls []auth.ACL, options []string, err error) {
	if err := checkPreset(in); err != nil {
		return nil, nil, err
	}

	options = []string{"--principal", in.Principal}
	if in.Host != "" && in.Host != auth.Wildcard {
		options = append(options, "--host", in.Host)
	}

	// add keeps the first validation error in err, attributed to the preset's field instead of the ACL's name.
	add := func(field string, resource ACLResource, name string, operations ...ACLOperation) {
		for _, op := range operations {
			a, invalid := ParseACL(ACL{
				Resource: resource, Pattern: in.Pattern, Name: strings.TrimSpace(name), Principal: in.Principal, Host: in.Host,
				Operation: op, Permission: PermissionAllow,
			})
			if f, ok := errors.AsType[*failure.Error](invalid); ok && f.Field == "name" {
				f.Field = field
			}
			err = cmp.Or(err, invalid)
			if !slices.Contains(acls, a) {
				acls = append(acls, a)
			}
		}
		if resource != "CLUSTER" {
			options = append(options, aclResources[ParseResource(resource)].option, strings.TrimSpace(name))
		}
	}

	var onTopic []ACLOperation
	if in.Producer {
		onTopic, options = append(onTopic, "WRITE", "DESCRIBE", "CREATE"), append(options, "--producer")
	}
	if in.Consumer {
		onTopic, options = append(onTopic, "READ", "DESCRIBE"), append(options, "--consumer")
	}

	for _, topic := range in.Topics {
		add("topics", "TOPIC", topic, onTopic...)
	}
	if in.Consumer {
		add("group", "GROUP", in.Group, "READ")
	}
	if in.TransactionalID != "" {
		add("transactionalId", "TRANSACTIONAL_ID", in.TransactionalID, "WRITE", "DESCRIBE")
	}
	if in.Idempotent {
		add("idempotent", "CLUSTER", "", "IDEMPOTENT_WRITE")
	}

	if in.Pattern == PatternPrefixed {
		options = append(options, "--prefixed")
	}
	return acls, options, err
}

func checkPreset(in ACLPreset) error {
	switch {
	case !in.Producer && !in.Consumer:
		return failure.Invalid("producer", "Select the producer preset, the consumer preset or both.")
	case len(in.Topics) == 0 || len(in.Topics) > maxPresetTopics:
		return failure.Invalid("topics", fmt.Sprintf("Enter between 1 and %d topics.", maxPresetTopics))
	case in.Consumer != (in.Group != ""):
		return failure.Invalid("group", "A group is required for a consumer, and applies only to a consumer.")
	case !in.Producer && (in.Idempotent || in.TransactionalID != ""):
		return failure.Invalid("producer", "Idempotence and transactional IDs apply only to a producer.")
	case in.Pattern != "" && in.Pattern != PatternLiteral && in.Pattern != PatternPrefixed:
		return failure.Invalid("pattern", "The pattern type must be LITERAL or PREFIXED.")
	}
	return nil
}

// RoleMembers returns the memberships that are needed to evaluate some ACLs. A cluster that does not support roles has none.
func (k *Manager) RoleMembers(ctx context.Context, acls []auth.ACL) (members []auth.RoleMember, _ error) {
	if !slices.ContainsFunc(acls, func(a auth.ACL) bool { return strings.HasPrefix(a.Principal, auth.RoleType+":") }) {
		return nil, nil
	}

	all, err := adminapi.Call[adminapi.Roles](ctx, k.Client, adminapi.RoleListOperation, nil)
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
			Message: "Apache Kafka and earlier releases of brolga do not support roles.",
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
