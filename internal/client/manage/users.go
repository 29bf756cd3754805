package manage

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
)

// ListUsers returns the users that have SCRAM credentials, and the mechanisms that the cluster has enabled.
func (c *Operation) ListUsers() (UserList, error) {
	users, err := c.Cluster.Resources().Users(c)
	if err != nil {
		return UserList{}, err
	}

	list := UserList{Command: c.Cluster.BrolgaCommand("user", "list").String()}
	list.Mechanisms = c.Cluster.enabledScramMechanisms(c)
	for _, name := range slices.Sorted(maps.Keys(users)) {
		row := User{Name: name}
		for _, m := range slices.Sorted(maps.Keys(users[name])) {
			row.Credentials = append(row.Credentials, ScramCredential{Mechanism: ScramMechanism(m.String()), Iterations: users[name][m]})
		}
		list.Users = append(list.Users, row)
	}
	return list, nil
}

// enabledScramMechanisms returns the SCRAM mechanisms with which a new user can log in, strongest
// first. If they cannot be determined, it returns both.
func (k *Manager) enabledScramMechanisms(ctx context.Context) []ScramMechanism {
	among := func(enabled []string) (found []ScramMechanism) {
		for _, m := range connpool.LoginMechanisms {
			if scramMechanism(ScramMechanism(m)) != 0 && slices.Contains(enabled, m) {
				found = append(found, ScramMechanism(m))
			}
		}
		return found
	}

	// Only the built-in console knows the mechanisms of its listener. Others try all of them at login.
	if found := among(k.Mechanisms); len(found) > 0 && !slices.Equal(k.Mechanisms, connpool.LoginMechanisms) {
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
	return among(connpool.LoginMechanisms)
}

// saslMechanisms returns the SASL mechanisms that one broker has enabled on any listener. It returns
// nil if the configuration cannot be read or sets none.
func (k *Manager) saslMechanisms(ctx context.Context) (enabled []string) {
	m, err := k.Metadata(ctx)
	if err != nil {
		return nil
	}
	i := slices.IndexFunc(m.Brokers, func(b clusterinfo.Broker) bool { return b.Online })
	if i < 0 {
		return nil
	}

	id := fmt.Sprint(m.Brokers[i].ID)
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
			enabled = append(enabled, strings.FieldsFunc(strings.ToUpper(*c.Value), isSeparator)...)
		}
	}
	return enabled
}

// PasswordPlaceholder is the placeholder for a password in a displayed command line.
const PasswordPlaceholder = "PASSWORD"

// SetCredential creates or replaces one SCRAM credential of a user. An iteration count of 0 selects the default.
func (c *Operation) SetCredential(in NewPassword, iterations int32) (jsontype.Done, error) {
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
	case len(in.Password) > MaxPasswordBytes:
		return jsontype.Done{}, failure.Invalid("password", fmt.Sprintf("The password must be at most %d bytes long.", MaxPasswordBytes))
	}

	configured, err := k.Resources().ConfiguredUsers(c)
	if err != nil {
		return jsontype.Done{}, err
	}
	advice, harmful := configured.Advice(in.Name)
	if harmful {
		return jsontype.Done{}, failure.Invalid("", advice)
	}

	done := jsontype.Done{DryRun: c.DryRun, Message: fmt.Sprintf("Password of user %s set for %s.", in.Name, in.Mechanism),
		Command: c.passwordCommand(in).String()}
	if advice != "" {
		done.Warnings = []string{advice}
	}
	if !slices.Contains(enabled, in.Mechanism) {
		done.Warnings = append(done.Warnings,
			fmt.Sprintf("%s cannot log in with %s until it is added to sasl.enabled.mechanisms.", in.Name, in.Mechanism))
	}

	if c.DryRun {
		return done, nil
	}

	change := kadm.UpsertSCRAM{User: in.Name, Mechanism: mechanism, Iterations: iterations, Password: in.Password}
	if err := k.Resources().SetCredential(c, change); err != nil {
		return jsontype.Done{}, err
	}
	c.LogChange(history.Event{Sentence: fmt.Sprintf("Password of user %s set for %s.", in.Name, in.Mechanism)})
	return done, nil
}

// DeleteCredentials deletes all SCRAM credentials of a user. The user's ACLs are not removed.
func (c *Operation) DeleteCredentials(name string) (jsontype.Done, error) {
	k := c.Cluster
	all, err := k.Admin.DescribeUserSCRAMs(c, name)
	if err != nil {
		return jsontype.Done{}, err
	}

	// For a user that only the configuration defines, the advice is more useful than the error of the lookup, so it comes first.
	configured, err := k.Resources().ConfiguredUsers(c)
	advice, _ := configured.Advice(name)
	if advice != "" && len(all[name].CredInfos) == 0 {
		return jsontype.Done{}, failure.Invalid("", advice)
	}
	if err := cmp.Or(all[name].Err, err); err != nil {
		return jsontype.Done{}, err
	}

	var mechanisms []kadm.ScramMechanism
	for _, info := range all[name].CredInfos {
		mechanisms = append(mechanisms, info.Mechanism)
	}
	if len(mechanisms) == 0 {
		return jsontype.Done{}, failure.NotFound("User not found: " + name + ".")
	}

	done := jsontype.Done{DryRun: c.DryRun, Message: fmt.Sprintf("User %s was deleted.", name),
		Command: k.BrolgaCommand("user", "delete").On(name).Add("--yes").String()}
	if advice != "" {
		done.Warnings = []string{advice}
	}

	if c.DryRun {
		risks, err := k.Resources().UserDeletionRisks(c, name, mechanisms...)
		done.Risks = RiskSentences(risks...)
		return done, err
	}

	for _, m := range mechanisms {
		if err := k.Resources().DeleteCredential(c, name, m); err != nil {
			return jsontype.Done{}, err
		}
	}
	c.LogChange(history.Event{Sentence: fmt.Sprintf("User %s was deleted.", name)})
	return done, nil
}

// passwordCommand returns the command that sets the password for one mechanism. The native commands prompt for it.
func (c *Operation) passwordCommand(in NewPassword) *Command {
	users, _ := c.Cluster.Admin.DescribeUserSCRAMs(c, in.Name) // an unknown user is an error
	switch has := users[in.Name].CredInfos; {
	case len(has) == 0:
		return c.Cluster.BrolgaCommand("user", "create").On(in.Name).Add("--mechanism", string(in.Mechanism))
	case len(has) == 1 && has[0].Mechanism == scramMechanism(in.Mechanism):
		return c.Cluster.BrolgaCommand("user", "set-password").On(in.Name)
	}
	credential := fmt.Sprintf("%s=[password=%s]", in.Mechanism, PasswordPlaceholder) // set-password would change the other mechanism too
	return c.Cluster.ToolCommand("kafka-configs", "--alter", "--entity-type", "users", "--entity-name", in.Name, "--add-config", credential)
}

// scramMechanism returns the number of a mechanism in the protocol, or 0.
func scramMechanism(name ScramMechanism) kadm.ScramMechanism {
	for _, m := range []kadm.ScramMechanism{kadm.ScramSha256, kadm.ScramSha512} {
		if m.String() == string(name) {
			return m
		}
	}
	return 0
}

func isSeparator(r rune) bool { return r == ',' || r == ' ' }

// MaxPasswordBytes is the maximum length of a password.
const MaxPasswordBytes = 1024
