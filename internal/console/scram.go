package console

import (
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/manage"
)

// setPassword creates a user or changes a user's password.
func (c *call) setPassword(in manage.NewPassword) (jsontype.Done, error) {
	done, err := c.SetCredential(in, 0)
	c.recheckSessions(in.Name, err)
	return done, err
}

func (c *call) deleteUser() (jsontype.Done, error) {
	done, err := c.DeleteCredentials(c.pathValue("user"))
	c.recheckSessions(c.pathValue("user"), err)
	return done, err
}

// recheckSessions ends the console sessions of a user whose credentials a change has made invalid, unless it failed with err.
func (c *call) recheckSessions(user string, err error) {
	if err == nil && !c.DryRun {
		c.s.logins.Recheck(user)
	}
}
