package console

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/console/login"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/monitor/history"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
)

func (c *operation) listUsers() (view.UserList, error) {
	users, err := c.Cluster.manager().Users(c)
	if err != nil {
		return view.UserList{}, err
	}
	list := view.UserList{Command: c.Cluster.brolgaCommand("user", "list").String()}
	list.Mechanisms = c.Cluster.enabledScramMechanisms(c)
	for _, name := range slices.Sorted(maps.Keys(users)) {
		row := view.User{Name: name}
		for _, m := range slices.Sorted(maps.Keys(users[name])) {
			row.Credentials = append(row.Credentials, view.ScramCredential{Mechanism: view.ScramMechanism(m.String()), Iterations: users[name][m]})
		}
		list.Users = append(list.Users, row)
	}
	return list, nil
}

// enabledScramMechanisms returns the SCRAM mechanisms with which a new user can log in, strongest
// first. If they cannot be determined, it returns both.
func (k *managed) enabledScramMechanisms(ctx context.Context) []view.ScramMechanism {
	among := func(enabled []string) (found []view.ScramMechanism) {
		for _, m := range sampler.LoginMechanisms {
			if scramMechanism(view.ScramMechanism(m)) != 0 && slices.Contains(enabled, m) {
				found = append(found, view.ScramMechanism(m))
			}
		}
		return found
	}
	// Only the built-in console knows the mechanisms of its listener. Others try all of them at login.
	if found := among(k.Mechanisms); len(found) > 0 && !slices.Equal(k.Mechanisms, sampler.LoginMechanisms) {
		return found
	}
	if enabled := k.saslMechanisms(ctx); len(enabled) > 0 {
		return among(enabled)
	}
	if k.Login != nil {
		if found := among([]string{k.Login.Mechanism}); len(found) > 0 {
			return found
		}
	}
	return among(sampler.LoginMechanisms)
}

// saslMechanisms returns the SASL mechanisms that one broker has enabled on any listener. It returns
// nil if the configuration cannot be read or sets none.
func (k *managed) saslMechanisms(ctx context.Context) (enabled []string) {
	m, err := k.Metadata(ctx)
	if err != nil {
		return nil
	}
	i := slices.IndexFunc(m.Brokers, func(b clusterinfo.Broker) bool { return b.Online })
	if i < 0 {
		return nil
	}
	id := text(m.Brokers[i].ID)
	configs, err := k.DescribeConfigs(ctx, kmsg.ConfigResourceTypeBroker, []string{id}, nil)
	if err != nil {
		return nil
	}
	for _, c := range configs[id] {
		switch {
		case !strings.HasSuffix(c.Name, "sasl.enabled.mechanisms") || c.Source == kmsg.ConfigSourceDefaultConfig:
		case c.Value == nil:
			return nil // a listener's override is hidden
		default:
			enabled = append(enabled, splitServers(strings.ToUpper(*c.Value))...)
		}
	}
	return enabled
}

// passwordPlaceholder is the placeholder for a password in a displayed command line.
const passwordPlaceholder = "PASSWORD"

// setPassword creates a user or changes a user's password.
func (c *call) setPassword(in view.NewPassword) (jsontype.Done, error) {
	done, err := c.setCredential(in, 0)
	c.recheckSessions(in.Name, err)
	return done, err
}

// setCredential is setPassword with an iteration count, for which 0 selects the default.
func (c *operation) setCredential(in view.NewPassword, iterations int32) (jsontype.Done, error) {
	k := c.Cluster
	enabled := k.enabledScramMechanisms(c)
	if in.Mechanism == "" && len(enabled) > 0 {
		in.Mechanism = enabled[0]
	}
	mechanism := scramMechanism(in.Mechanism)
	switch {
	case in.Name == "":
		return jsontype.Done{}, failure.Invalid("name", "User name is required.")
	case mechanism == 0:
		return jsontype.Done{}, failure.Invalid("mechanism", "Select a mechanism.")
	case in.Password == "":
		return jsontype.Done{}, failure.Invalid("password", "Password is required.")
	case len(in.Password) > login.MaxClusterPassword:
		return jsontype.Done{}, failure.Invalid("password", fmt.Sprintf("The password must be at most %d bytes long.", login.MaxClusterPassword))
	}
	done := jsontype.Done{DryRun: c.dryRun, Message: fmt.Sprintf("Password of user %s set for %s.", in.Name, in.Mechanism),
		Command: c.passwordCommand(in).String()}
	if !slices.Contains(enabled, in.Mechanism) {
		done.Warnings = []string{fmt.Sprintf("%s cannot log in with %s until it is added to sasl.enabled.mechanisms.", in.Name, in.Mechanism)}
	}
	if c.dryRun {
		return done, nil
	}
	change := kadm.UpsertSCRAM{User: in.Name, Mechanism: mechanism, Iterations: iterations, Password: in.Password}
	if err := k.manager().SetCredential(c, change); err != nil {
		return jsontype.Done{}, err
	}
	c.logChange(history.Event{Sentence: fmt.Sprintf("Password of user %s set for %s.", in.Name, in.Mechanism)})
	return done, nil
}

func (c *call) deleteUser() (jsontype.Done, error) {
	done, err := c.deleteCredentials(c.pathValue("user"))
	c.recheckSessions(c.pathValue("user"), err)
	return done, err
}

// deleteCredentials deletes all SCRAM credentials of a user. The user's ACLs are not removed.
func (c *operation) deleteCredentials(name string) (jsontype.Done, error) {
	k := c.Cluster
	all, err := k.Admin.DescribeUserSCRAMs(c, name)
	if err == nil {
		err = all[name].Err
	}
	if err != nil {
		return jsontype.Done{}, err
	}
	var mechanisms []kadm.ScramMechanism
	for _, info := range all[name].CredInfos {
		mechanisms = append(mechanisms, info.Mechanism)
	}
	if len(mechanisms) == 0 {
		return jsontype.Done{}, failure.NotFound("User not found: " + name + ".")
	}
	done := jsontype.Done{DryRun: c.dryRun, Message: fmt.Sprintf("User %s was deleted.", name),
		Command: k.brolgaCommand("user", "delete").on(name).add("--yes").String()}
	if c.dryRun {
		risks, err := k.manager().UserDeletionRisks(c, name, mechanisms...)
		done.Risks = riskSentences(risks...)
		return done, err
	}
	for _, m := range mechanisms {
		if err := k.manager().DeleteCredential(c, name, m); err != nil {
			return jsontype.Done{}, err
		}
	}
	c.logChange(history.Event{Sentence: fmt.Sprintf("User %s was deleted.", name)})
	return done, nil
}

// recheckSessions ends the console sessions of a user whose credentials a change has made invalid, unless it failed with err.
func (c *call) recheckSessions(user string, err error) {
	if err == nil && !c.dryRun {
		c.s.logins.Recheck(user)
	}
}

// passwordCommand returns the command that sets the password for one mechanism. The native commands prompt for it.
func (c *operation) passwordCommand(in view.NewPassword) *command {
	users, _ := c.Cluster.Admin.DescribeUserSCRAMs(c, in.Name) // an unknown user is an error
	switch has := users[in.Name].CredInfos; {
	case len(has) == 0:
		return c.Cluster.brolgaCommand("user", "create").on(in.Name).add("--mechanism", string(in.Mechanism))
	case len(has) == 1 && has[0].Mechanism == scramMechanism(in.Mechanism):
		return c.Cluster.brolgaCommand("user", "set-password").on(in.Name)
	}
	credential := fmt.Sprintf("%s=[password=%s]", in.Mechanism, passwordPlaceholder) // set-password would change the other mechanism too
	return c.Cluster.command("kafka-configs", "--alter", "--entity-type", "users", "--entity-name", in.Name, "--add-config", credential)
}

// scramMechanism returns the number of a mechanism in the protocol, or 0.
func scramMechanism(name view.ScramMechanism) kadm.ScramMechanism {
	for _, m := range []kadm.ScramMechanism{kadm.ScramSha256, kadm.ScramSha512} {
		if m.String() == string(name) {
			return m
		}
	}
	return 0
}
