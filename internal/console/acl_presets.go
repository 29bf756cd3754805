package console

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/wording"
)

// maxPresetTopics is the maximum number of topics in a preset.
const maxPresetTopics = 100

// addACLPreset creates the ACLs that a producer or consumer needs. Those that already exist are left as they are.
func (c *call) addACLPreset(in view.ACLPreset) (view.ACLPresetResult, error) {
	acls, options, err := presetACLs(in)
	if err != nil {
		return view.ACLPresetResult{}, err
	}
	v, err := c.addMissingACLs(acls)
	v.Command = c.k.brolgaCommand("acl", "create").add(options...).String()
	if in.Idempotent {
		v.Command += " &&\n" + c.k.aclCommand("create", acls[len(acls)-1]).String()
	}
	return v, err
}

// addMissingACLs creates those of a principal's ACLs that do not exist, and warns about any that a DENY overrides.
func (c *operation) addMissingACLs(acls []auth.ACL) (view.ACLPresetResult, error) {
	k := c.Cluster
	existing, err := k.describeACLs(c)
	if err != nil {
		return view.ACLPresetResult{}, err
	}
	v := view.ACLPresetResult{Done: jsontype.Done{DryRun: c.dryRun}}
	members, err := k.roleMembers(c, existing)
	if err != nil {
		return view.ACLPresetResult{}, err
	}
	index := new(auth.Index).Change(nil, existing).ChangeRoles(nil, members)
	var missing []auth.ACL
	for _, a := range acls {
		if err := checkEffective(a); err != nil {
			return view.ACLPresetResult{}, err
		}
		shown, _ := aclView(a)
		exists := slices.Contains(existing, a)
		v.ACLs = append(v.ACLs, view.PresetACL{ACL: shown, Exists: exists})
		if !exists {
			missing = append(missing, a)
		}
		if deny := overridingDeny(index, a); deny != nil && a.Permission == auth.Allow {
			if w := "An existing DENY ACL takes precedence: " + describeACL(*deny) + "."; !slices.Contains(v.Warnings, w) {
				v.Warnings = append(v.Warnings, w)
			}
		}
	}
	switch {
	case len(missing) == 0:
		v.Message = "All of these ACLs already exist."
		return v, nil
	case c.dryRun:
		v.Message = wording.Count(len(missing), "ACL") + " will be added."
		return v, nil
	}
	v.Message = fmt.Sprintf("%s added for %s.", wording.CountThat(len(missing), "ACL", "was", "were"), acls[0].Principal)
	return v, c.createACLs(missing...)
}

// overridingDeny returns the DENY ACL that makes an ALLOW ineffective, or nil.
func overridingDeny(index *auth.Index, a auth.ACL) *auth.ACL {
	who, _ := auth.ParsePrincipal(a.Principal) // validated by parseACL
	from, _ := parseRange(a.Host)              // the wildcard has no address, so only ACLs for all hosts match
	d := index.Decide(&auth.Request{Principal: who, Host: from.Addr(), Operation: a.Operation, Resource: a.ResourceType, Name: a.ResourceName})
	if d.Allowed {
		return nil
	}
	return d.By
}

// presetACLs returns the ACLs that kafka-acls --producer and --consumer create (AclCommand), and the options of brolga acl create.
func presetACLs(in view.ACLPreset) (acls []auth.ACL, options []string, err error) {
	if err := checkPreset(in); err != nil {
		return nil, nil, err
	}
	options = []string{"--principal", in.Principal}
	if in.Host != "" && in.Host != auth.Wildcard {
		options = append(options, "--host", in.Host)
	}
	add := func(field string, resource view.ACLResource, name string, operations ...view.ACLOperation) {
		for _, op := range operations {
			a, invalid := parseACL(view.ACL{
				Resource: resource, Pattern: in.Pattern, Name: strings.TrimSpace(name), Principal: in.Principal, Host: in.Host,
				Operation: op, Permission: view.PermissionAllow,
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
			options = append(options, aclResources[parseResource(resource)].option, strings.TrimSpace(name))
		}
	}
	var onTopic []view.ACLOperation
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
	if in.Pattern == view.PatternPrefixed {
		options = append(options, "--prefixed")
	}
	return acls, options, err
}

func checkPreset(in view.ACLPreset) error {
	switch {
	case !in.Producer && !in.Consumer:
		return failure.Invalid("producer", "Select the producer preset, the consumer preset or both.")
	case len(in.Topics) == 0 || len(in.Topics) > maxPresetTopics:
		return failure.Invalid("topics", fmt.Sprintf("Enter between 1 and %d topics.", maxPresetTopics))
	case in.Consumer != (in.Group != ""):
		return failure.Invalid("group", "A group is required for a consumer, and applies only to a consumer.")
	case !in.Producer && (in.Idempotent || in.TransactionalID != ""):
		return failure.Invalid("producer", "Idempotence and transactional IDs apply only to a producer.")
	case in.Pattern != "" && in.Pattern != view.PatternLiteral && in.Pattern != view.PatternPrefixed:
		return failure.Invalid("pattern", "The pattern type must be LITERAL or PREFIXED.")
	}
	return nil
}
