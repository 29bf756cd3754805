package manage

import (
	"slices"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/manage/resources"
)

// ACLs returns all ACLs, sorted by resource.
func (cl *Client) ACLs() ([]ACL, error) {
	return invoke(cl, Target{Name: "listAcls"}, func(c *Operation) ([]ACL, error) {
		acls, err := cl.k.DescribeACLs(c)
		all := aclViews(acls)
		slices.SortFunc(all, CompareACLs)
		return all, err
	})
}

func aclViews(acls []auth.ACL) []ACL {
	all := make([]ACL, len(acls))
	for i, a := range acls {
		all[i], _ = NewACL(a)
	}
	return all
}

// PresetACLs returns the ACLs that a producer or a consumer needs.
func (cl *Client) PresetACLs(in ACLPreset) ([]ACL, error) {
	return invoke(cl, Target{Name: "addAclPreset"}, func(*Operation) ([]ACL, error) {
		acls, _, err := PresetACLs(in)
		return aclViews(acls), err
	})
}

// CreateACLs creates those of a principal's ACLs that do not exist.
func (cl *Client) CreateACLs(in []ACL) (ACLPresetResult, error) {
	return invoke(cl, Target{Name: "addAcl"}, func(c *Operation) (ACLPresetResult, error) {
		var acls []auth.ACL
		for _, v := range in {
			a, err := ParseACL(v)
			if err != nil {
				return ACLPresetResult{}, err
			}
			if !slices.Contains(acls, a) {
				acls = append(acls, a)
			}
		}
		return c.AddMissingACLs(acls)
	})
}

// DeleteACLs deletes ACLs that ACLs has returned, and returns how many it has deleted, even after an error.
func (cl *Client) DeleteACLs(in []ACL) (int, error) {
	return invoke(cl, Target{Name: "removeAcl"}, func(c *Operation) (int, error) {
		if c.DryRun {
			return len(in), nil
		}
		return c.DeleteACLs(aclsOf(in)...)
	})
}

// ACLDeletionRisks returns the risks of DeleteACLs as sentences.
func ACLDeletionRisks(in []ACL) []string {
	return RiskSentences(resources.ACLDeletionRisks(aclsOf(in)...)...)
}

func aclsOf(in []ACL) (acls []auth.ACL) {
	for _, v := range in {
		acls = append(acls, aclOf(v))
	}
	return acls
}

// Users returns the users that have SCRAM credentials, and the mechanisms that the cluster has enabled.
func (cl *Client) Users() (UserList, error) {
	return invoke(cl, Target{Name: "listUsers"}, func(c *Operation) (UserList, error) {
		if _, err := cl.k.LoadTopics(c); err != nil { // for the brokers, whose configs have the mechanisms
			return UserList{}, err
		}
		return c.ListUsers()
	})
}

// SetPassword creates or replaces one credential of a user. An iteration count of 0 selects the default.
func (cl *Client) SetPassword(user, password string, credential ScramCredential) (jsontype.Done, error) {
	return invoke(cl, Target{Name: "setPassword"}, func(c *Operation) (jsontype.Done, error) {
		in := NewPassword{Name: user, Mechanism: credential.Mechanism, Password: password}
		return c.SetCredential(in, credential.Iterations)
	})
}

// DeleteUser deletes all SCRAM credentials of a user.
func (cl *Client) DeleteUser(user string) (jsontype.Done, error) {
	return invoke(cl, Target{Name: "deleteUser"}, func(c *Operation) (jsontype.Done, error) { return c.DeleteCredentials(user) })
}
