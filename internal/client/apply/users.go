package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
)

const defaultMechanism = "SCRAM-SHA-512"

// user is an entry of the users section.
type user struct {
	Name       string   `yaml:"name"`
	Mechanisms []string `yaml:"mechanisms,flow"`

	password string // "" if the file does not manage it
	file     string // the password's, or ""
	line     int
}

func parseUser(o *object) user {
	o.require("name")
	entry := user{Name: o.text("name"), Mechanisms: o.texts("mechanisms", mechanismNames.match), line: o.node.Line}
	o.define("user", entry.Name)

	if strings.HasPrefix(entry.Name, "User:") {
		o.reject("name", `write the user's name without "User:"`)
	}
	if o.has("password") {
		o.reject("password", "the file must not contain passwords; use passwordEnv or passwordFile")
		delete(o.fields, "password") // rejectUnknown would report it again
	}

	switch variable, file := o.text("passwordEnv"), o.text("passwordFile"); {
	case variable != "" && file != "":
		o.reject("passwordFile", "a user has either passwordEnv or passwordFile")
	case variable != "":
		entry.password, _ = o.lookupEnv(variable)
		if entry.password == "" {
			o.reject("passwordEnv", "the environment variable %s is empty or not set", variable)
		}
	case file != "":
		path, text, err := o.referredFile(file)
		entry.file = path
		entry.password = strings.Trim(string(text), "\r\n") // echo and most editors add a newline
		if err != nil || entry.password == "" {
			o.reject("passwordFile", "failed to read the password: %w", cmp.Or(err, fmt.Errorf("%s is empty", file)))
		}
	}
	return entry
}

// credentials returns the iteration count of each SCRAM credential, by user and mechanism.
func (t Target) credentials(ctx context.Context) (map[string]map[string]int32, error) {
	users, err := t.admin().Users(ctx)
	all := map[string]map[string]int32{}
	for name, credentials := range users {
		all[name] = map[string]int32{}
		for mechanism, iterations := range credentials {
			all[name][mechanismNames.name(int8(mechanism))] = iterations
		}
	}
	return all, err
}

func (p *Plan) planUsers(ctx context.Context) error {
	have, err := p.target.credentials(ctx)
	if err != nil {
		return err
	}
	configured, err := p.target.admin().ConfiguredUsers(ctx)
	if err != nil {
		return err
	}

	listed := map[string][]string{} // the mechanisms that each user of the file is to have
	upserts := map[string][]pending[kadm.UpsertSCRAM]{}
	var unknown []string
	for _, entry := range p.file.Users {
		existing := sortedKeys(have[entry.Name])
		// A user without mechanisms in the file keeps the existing ones, or gets the default if it is new.
		if len(entry.Mechanisms) == 0 {
			entry.Mechanisms = existing
		}
		if len(entry.Mechanisms) == 0 {
			entry.Mechanisms = []string{defaultMechanism}
		}
		listed[entry.Name] = entry.Mechanisms

		outdated, err := p.isPasswordOutdated(ctx, entry, existing)
		if errors.Is(err, errNoSCRAM) {
			unknown = append(unknown, entry.Name)
		} else if err != nil {
			return fmt.Errorf("failed to check the password of user %s: %w", entry.Name, err)
		}

		setsPassword := outdated || slices.ContainsFunc(entry.Mechanisms, func(m string) bool { return !slices.Contains(existing, m) })
		if advice, harmful := configured.Advice(entry.Name); setsPassword && harmful {
			p.problems.addf(entry.line, "%s", advice)
		} else if setsPassword && advice != "" {
			p.notef("%s", advice)
		}
		p.planCredentials(upserts, entry, have[entry.Name], outdated)
	}

	if len(unknown) > 0 {
		p.notef("The passwords of these users were neither compared nor changed, because %v: %s. To set them, use --reset-passwords.",
			errNoSCRAM, strings.Join(unknown, ", "))
	}

	// Each mechanism has its own requests, because Kafka rejects two changes to a user in one.
	admin := p.target.admin()
	for _, mechanism := range mechanismNames[1:] {
		var deletions []pending[kadm.DeleteSCRAM]
		for _, name := range sortedKeys(have) {
			_, exists := have[name][mechanism]
			if exists && !slices.Contains(listed[name], mechanism) && !isBuiltIn(name) && p.prunes(Users, name+" ("+mechanism+")") {
				if deletions, err = p.planCredentialDeletion(ctx, deletions, name, scramMechanism(mechanism)); err != nil {
					return err
				}
			}
		}

		const passwordsPerRequest = 20 // hashing them counts against the request's timeout
		for batch := range slices.Chunk(upserts[mechanism], passwordsPerRequest) {
			addBatches(p, setCredentials, batch, func(ctx context.Context, items []kadm.UpsertSCRAM, _ bool) (resources.Results, error) {
				return admin.AlterUsers(ctx, nil, items)
			})
		}
		addBatches(p, deleteCredentials, deletions, func(ctx context.Context, items []kadm.DeleteSCRAM, _ bool) (resources.Results, error) {
			return admin.AlterUsers(ctx, items, nil)
		})
	}
	return nil
}

// isBuiltIn reports whether a user is the one with which the nodes of `brolga secure` and the Helm chart authenticate.
func isBuiltIn(name string) bool { return name == provision.NodeUser }

// planCredentialDeletion appends the deletion of a credential, unless this client or the nodes may depend on the user.
func (p *Plan) planCredentialDeletion(
	ctx context.Context, deletions []pending[kadm.DeleteSCRAM], name string, mechanism kadm.ScramMechanism,
) ([]pending[kadm.DeleteSCRAM], error) {
	switch risks, err := p.target.admin().UserDeletionRisks(ctx, name, mechanism); {
	case slices.Contains(risks, resources.RiskOwnUser):
		p.notef("User %s is not pruned, because this command authenticates as that user.", name)
	case err != nil:
		return nil, err
	case slices.Contains(risks, resources.RiskNodeUser):
		p.notef("User %s is not pruned, because it has the ClusterAction permission and the nodes may depend on it.", name)
	default:
		change := &Change{Action: Delete, Resource: "user", Name: name, Risk: riskText(risks)}
		deletions = append(deletions, pending[kadm.DeleteSCRAM]{change, name, kadm.DeleteSCRAM{User: name, Mechanism: mechanism}})
	}
	return deletions, nil
}

// planCredentials adds the credentials that a user lacks to upserts, by mechanism. If the password is outdated, it adds the others too.
func (p *Plan) planCredentials(upserts map[string][]pending[kadm.UpsertSCRAM], entry user, have map[string]int32, outdated bool) {
	for _, mechanism := range mechanismNames[1:] {
		iterations, exists := have[mechanism]
		change := &Change{Action: Create, Resource: "user", Name: entry.Name, Details: []string{"password for " + mechanism}, Line: entry.line}
		if entry.file != "" {
			change.Details = append(change.Details, "passwordFile: "+entry.file)
		}
		switch {
		case exists && outdated: // also for a mechanism that the file omits, or the old password would remain valid
			change.Action = Update
		case exists || !slices.Contains(entry.Mechanisms, mechanism):
			continue
		case entry.password == "":
			p.problems.addf(entry.line, "user %s has no %s password in this cluster; add passwordEnv or passwordFile", entry.Name, mechanism)
		}

		upsert := kadm.UpsertSCRAM{User: entry.Name, Mechanism: scramMechanism(mechanism), Iterations: iterations, Password: entry.password}
		upserts[mechanism] = append(upserts[mechanism], pending[kadm.UpsertSCRAM]{change, entry.Name, upsert})
	}
}

func scramMechanism(name string) kadm.ScramMechanism {
	return kadm.ScramMechanism(mechanismNames.number(name))
}

var errNoSCRAM = errors.New("this listener does not accept their SCRAM mechanisms")

// isPasswordOutdated reports whether the password of an existing user must be set. No API reveals a credential, so the only way to
// compare a password is to authenticate with it. The error is errNoSCRAM if that is impossible.
func (p *Plan) isPasswordOutdated(ctx context.Context, entry user, existing []string) (bool, error) {
	switch {
	case entry.password == "" || len(existing) == 0 || p.options.KeepPasswords || p.options.CreateOnly:
		return false, nil
	case p.options.ResetPasswords:
		return true, nil
	}

	// A mechanism that the listener does not accept says nothing about the password. The result is errNoSCRAM only if it accepts none.
	result := errNoSCRAM
	for _, mechanism := range existing {
		switch err := p.target.authenticate(ctx, entry, mechanism); {
		case err == nil:
			result = nil
		case errors.Is(err, kerr.SaslAuthenticationFailed):
			return true, nil
		case !errors.Is(err, kerr.UnsupportedSaslMechanism):
			return false, err
		}
	}
	return false, result
}

// authenticate opens another connection to the client's listener as a user.
func (t Target) authenticate(ctx context.Context, entry user, mechanism string) error {
	if mechanisms, _ := t.Kafka.OptValue(kgo.SASL).([]sasl.Mechanism); len(mechanisms) == 0 {
		return kerr.UnsupportedSaslMechanism
	}

	login := &clientsecurity.Login{Mechanism: mechanism, User: entry.Name, Password: entry.password}
	// The dialer includes TLS. The other options are left out, because their hooks would report the failed attempt.
	dial := t.Kafka.OptValue(kgo.Dialer).(func(context.Context, string, string) (net.Conn, error))
	seeds := t.Kafka.OptValue(kgo.SeedBrokers).([]string)
	client, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.Dialer(dial), kgo.SASL(login), kgo.ClientID("brolga-apply"),
		kgo.DisableClientMetrics())
	if err != nil {
		return err
	}
	defer client.Close()

	admin := Target{Kafka: client, Timeout: t.Timeout}.admin()
	_, err = admin.Request(ctx, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}})
	return err
}

func (e *exporter) exportUsers(ctx context.Context) error {
	have, err := e.target.credentials(ctx)
	for _, name := range sortedKeys(have) {
		if !isBuiltIn(name) {
			e.Users = append(e.Users, user{Name: name, Mechanisms: sortedKeys(have[name])})
		}
	}
	if len(e.Users) > 0 {
		e.warnf("Passwords cannot be exported. To create the users in another cluster, add passwordEnv or passwordFile to each.")
	}
	return err
}
