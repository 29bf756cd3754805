package console

import (
	"slices"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/manage/resources"
)

// ACLs returns all ACLs, sorted by resource.
func (cl *Client) ACLs() ([]view.ACL, error) {
	return invoke(cl, target{route: "listAcls"}, func(c *operation) ([]view.ACL, error) {
		acls, err := cl.k.describeACLs(c)
		all := aclViews(acls)
		slices.SortFunc(all, compareACLs)
		return all, err
	})
}

func aclViews(acls []auth.ACL) []view.ACL {
	all := make([]view.ACL, len(acls))
	for i, a := range acls {
		all[i], _ = aclView(a)
	}
	return all
}

// PresetACLs returns the ACLs that a producer or a consumer needs.
func (cl *Client) PresetACLs(in view.ACLPreset) ([]view.ACL, error) {
	return invoke(cl, target{route: "addAclPreset"}, func(*operation) ([]view.ACL, error) {
		acls, _, err := presetACLs(in)
		return aclViews(acls), err
	})
}

// CreateACLs creates those of a principal's ACLs that do not exist.
func (cl *Client) CreateACLs(in []view.ACL) (view.ACLPresetResult, error) {
	return invoke(cl, target{route: "addAcl"}, func(c *operation) (view.ACLPresetResult, error) {
		var acls []auth.ACL
		for _, v := range in {
			a, err := parseACL(v)
			if err != nil {
				return view.ACLPresetResult{}, err
			}
			if !slices.Contains(acls, a) {
				acls = append(acls, a)
			}
		}
		return c.addMissingACLs(acls)
	})
}

// DeleteACLs deletes ACLs that ACLs has returned, and returns how many it has deleted, even after an error.
func (cl *Client) DeleteACLs(in []view.ACL) (int, error) {
	return invoke(cl, target{route: "removeAcl"}, func(c *operation) (int, error) {
		if c.dryRun {
			return len(in), nil
		}
		return c.deleteACLs(aclsOf(in)...)
	})
}

// ACLDeletionRisks returns the risks of DeleteACLs as sentences.
func ACLDeletionRisks(in []view.ACL) []string {
	return riskSentences(resources.ACLDeletionRisks(aclsOf(in)...)...)
}

func aclsOf(in []view.ACL) (acls []auth.ACL) {
	for _, v := range in {
		acls = append(acls, aclOf(v))
	}
	return acls
}

// Users returns the users that have SCRAM credentials, and the mechanisms that the cluster has enabled.
func (cl *Client) Users() (view.UserList, error) {
	return invoke(cl, target{route: "listUsers"}, func(c *operation) (view.UserList, error) {
		if _, err := cl.k.LoadTopics(c); err != nil { // for the brokers, whose configs have the mechanisms
			return view.UserList{}, err
		}
		return c.listUsers()
	})
}

// SetPassword creates or replaces one credential of a user. An iteration count of 0 selects the default.
func (cl *Client) SetPassword(user, password string, credential view.ScramCredential) (jsontype.Done, error) {
	return invoke(cl, target{route: "setPassword"}, func(c *operation) (jsontype.Done, error) {
		in := view.NewPassword{Name: user, Mechanism: credential.Mechanism, Password: password}
		return c.setCredential(in, credential.Iterations)
	})
}

// DeleteUser deletes all SCRAM credentials of a user.
func (cl *Client) DeleteUser(user string) (jsontype.Done, error) {
	return invoke(cl, target{route: "deleteUser"}, func(c *operation) (jsontype.Done, error) { return c.deleteCredentials(user) })
}
