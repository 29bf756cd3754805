package manage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/wire"
	"github.com/brolga-io/brolga/internal/wording"
)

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
	who, _ := auth.ParsePrincipal(a.Principal) // validated by parseACL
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
func (k *Cluster) RoleMembers(ctx context.Context, acls []auth.ACL) (members []auth.RoleMember, _ error) {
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
