package manage

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// ListUsers returns the users that have SCRAM credentials, and the mechanisms that the cluster has enabled.
func (op *Operation) ListUsers() (UserList, error) {
	users, err := op.Manager.Resources().Users(op)
	if err != nil {
		return UserList{}, err
	}

	list := UserList{Command: op.Manager.BrolgaCommand("user", "list").String()}
	list.Mechanisms = op.Manager.enabledScramMechanisms(op)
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
func (m *Manager) enabledScramMechanisms(ctx context.Context) []ScramMechanism {
	among := func(enabled []string) (found []ScramMechanism) {
		for _, mechanism := range connpool.LoginMechanisms {
			if scramMechanism(ScramMechanism(mechanism)) != 0 && slices.Contains(enabled, mechanism) {
				found = append(found, ScramMechanism(mechanism))
			}
		}
		return found
	}

	// Only the built-in console knows the mechanisms of its listener. Others try all of them at login.
	if found := among(m.Mechanisms); len(found) > 0 && !slices.Equal(m.Mechanisms, connpool.LoginMechanisms) {
		return found
	}

	if enabled := m.saslMechanisms(ctx); len(enabled) > 0 {
		return among(enabled)
	}
	if m.Login != nil {
		if found := among([]string{m.Login.Mechanism}); len(found) > 0 {
			return found
		}
	}
	return among(connpool.LoginMechanisms)
}

// saslMechanisms returns the SASL mechanisms that one broker has enabled on any listener. It returns
// nil if the configuration cannot be read or sets none.
func (m *Manager) saslMechanisms(ctx context.Context) (enabled []string) {
	meta, err := m.Metadata(ctx)
	if err != nil {
		return nil
	}
	i := slices.IndexFunc(meta.Brokers, func(b clusterinfo.Broker) bool { return b.Online })
	if i < 0 {
		return nil
	}

	id := fmt.Sprint(meta.Brokers[i].ID)
	configs, err := m.DescribeAllConfigs(ctx, kmsg.ConfigResourceTypeBroker, []string{id})
	if err != nil {
		return nil
	}

	for _, entry := range configs[id] {
		switch {
		case !strings.HasSuffix(entry.Name, "sasl.enabled.mechanisms") || entry.Source == kmsg.ConfigSourceDefaultConfig:
		case entry.Value == nil:
			return nil // a listener's override is hidden
		default:
			enabled = append(enabled, strings.FieldsFunc(strings.ToUpper(*entry.Value), isSeparator)...)
		}
	}
	return enabled
}

// PasswordPlaceholder is the placeholder for a password in a displayed command line.
const PasswordPlaceholder = "PASSWORD"

// CreateUser gives a user its first SCRAM credential. It fails if the user has one.
func (op *Operation) CreateUser(req NewPassword) (jsontype.Done, error) {
	return op.storePassword(req, true)
}

// SetPassword replaces the password of a user for all of its mechanisms, and for req.Mechanism if the user lacks that one.
func (op *Operation) SetPassword(req NewPassword) (jsontype.Done, error) {
	return op.storePassword(req, false)
}

// storePassword implements CreateUser and SetPassword. Kafka's API can only upsert, so it looks the user up first.
func (op *Operation) storePassword(req NewPassword, create bool) (jsontype.Done, error) {
	manager := op.Manager
	enabled := manager.enabledScramMechanisms(op)
	if create {
		req.Mechanism = cmp.Or(req.Mechanism, cmp.Or(enabled...), auth.ScramSHA512)
	}

	added := scramMechanism(req.Mechanism)
	switch {
	case req.Name == "":
		return jsontype.Done{}, failure.Invalid("name", "User name is required.")
	case added == 0 && req.Mechanism != "":
		return jsontype.Done{}, failure.Invalid("mechanism", "Select a mechanism.")
	case req.Password == "":
		return jsontype.Done{}, failure.Invalid("password", "Password is required.")
	case len(req.Password) > MaxPasswordBytes:
		return jsontype.Done{}, failure.Invalid("password", fmt.Sprintf("The password must be at most %d bytes long.", MaxPasswordBytes))
	}

	configured, err := manager.Resources().ConfiguredUsers(op)
	if err != nil {
		return jsontype.Done{}, err
	}
	advice, harmful := configured.Advice(req.Name)
	if harmful {
		return jsontype.Done{}, failure.Invalid("", advice)
	}

	users, err := manager.Resources().Users(op)
	iterations, exists := users[req.Name]
	action, message := "set-password", "The password of %s %s set for %s."
	switch {
	case err != nil:
		return jsontype.Done{}, err
	case create && exists:
		return jsontype.Done{}, failure.Invalid("name", "User "+req.Name+" already exists. Change its password instead.")
	case create:
		action, message = "create", "User %s %s created with %s."
	case !exists:
		return jsontype.Done{}, failure.NotFound("User not found: " + req.Name + ".")
	}

	if err := op.predictAlterDenial(); err != nil {
		return jsontype.Done{}, err
	}

	command := manager.BrolgaCommand("user", action).On(req.Name)
	mechanisms := slices.Sorted(maps.Keys(iterations))
	if added != 0 && iterations[added] == 0 {
		mechanisms = append(mechanisms, added)
		command = command.Add("--mechanism", string(req.Mechanism))
	}

	done := jsontype.Done{DryRun: op.DryRun, Command: command.String()}
	if advice != "" {
		done.Warnings = []string{advice}
	}
	if create {
		done.Warnings = append(done.Warnings, op.inheritanceWarnings(req.Name)...)
	}

	var names []string
	for _, mechanism := range mechanisms { // Kafka rejects two changes to a user in one request
		if !op.DryRun {
			change := kadm.UpsertSCRAM{User: req.Name, Mechanism: mechanism, Iterations: iterations[mechanism], Password: req.Password}
			err = manager.Resources().SetCredential(op, change)
		}
		if err != nil && names != nil {
			partial, _ := failure.Explain(err)
			partial.Message = fmt.Sprintf("The password was set for %s, but not for %s. %s", names[0], mechanism, partial.Message)
			return jsontype.Done{}, partial
		}
		if err != nil {
			return jsontype.Done{}, err
		}

		names = append(names, mechanism.String())
		if !slices.Contains(enabled, ScramMechanism(mechanism.String())) {
			done.Warnings = append(done.Warnings,
				fmt.Sprintf("%s cannot log in with %s until it is added to sasl.enabled.mechanisms.", req.Name, mechanism))
		}
	}

	if op.DryRun {
		done.Message = fmt.Sprintf(message, req.Name, "will be", strings.Join(names, ", "))
		return done, nil
	}
	done.Message = fmt.Sprintf(message, req.Name, "was", strings.Join(names, ", "))
	op.LogChange(history.Event{Sentence: done.Message})
	return done, nil
}

// deleteCredentials deletes all SCRAM credentials of a user. removeRoles only changes the command line in the result.
func (op *Operation) deleteCredentials(name string, removeRoles bool) (jsontype.Done, error) {
	manager := op.Manager
	users, err := manager.Admin.DescribeUserSCRAMs(op, name)
	if err != nil {
		return jsontype.Done{}, err
	}

	// The lookup can fail for a user that only the configuration defines. The advice explains that, so it comes before the errors.
	configured, err := manager.Resources().ConfiguredUsers(op)
	advice, _ := configured.Advice(name)
	if advice != "" && len(users[name].CredInfos) == 0 {
		return jsontype.Done{}, failure.Invalid("", advice)
	}
	if err := cmp.Or(users[name].Err, err); err != nil {
		return jsontype.Done{}, err
	}

	var mechanisms []kadm.ScramMechanism
	for _, info := range users[name].CredInfos {
		mechanisms = append(mechanisms, info.Mechanism)
	}
	if len(mechanisms) == 0 {
		return jsontype.Done{}, failure.NotFound("User not found: " + name + ".")
	}

	done := jsontype.Done{DryRun: op.DryRun, Message: fmt.Sprintf("User %s was deleted.", name),
		Command: manager.BrolgaCommand("user", "delete").On(name).AddIf(removeRoles, "--remove-roles").Add("--yes").String()}
	if advice != "" {
		done.Warnings = []string{advice}
	}

	if op.DryRun {
		risks, err := manager.Resources().UserDeletionRisks(op, name, mechanisms...)
		done.Risks = RiskSentences(risks...)
		return done, cmp.Or(op.predictAlterDenial(), err)
	}

	for _, m := range mechanisms {
		if err := manager.Resources().DeleteCredential(op, name, m); err != nil {
			return jsontype.Done{}, err
		}
	}
	op.LogChange(history.Event{Sentence: fmt.Sprintf("User %s was deleted.", name)})
	return done, nil
}

// predictAlterDenial fails a dry run if the user lacks ALTER on the cluster. Kafka cannot validate a change of credentials.
func (op *Operation) predictAlterDenial() error {
	if op.DryRun && op.Manager.AuthorizedOperations(op, auth.Cluster, "").Denies(auth.Alter) {
		return kerr.ClusterAuthorizationFailed
	}
	return nil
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
