package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
)

// registryContainer returns the entry point of a container with variables that lack their prefix.
func registryContainer(ctx context.Context, t *testing.T, variables ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, clitest.Binary(t), "container", "run")
	cmd.Env = os.Environ()
	for _, variable := range variables {
		cmd.Env = append(cmd.Env, "SCHEMA_REGISTRY_"+variable)
	}
	return cmd
}

// checkContainerHealth runs the image's health check for a registry with these variables.
func checkContainerHealth(t *testing.T, variables []string) error {
	cmd := registryContainer(t.Context(), t, variables...)
	cmd.Args = []string{cmd.Path, "health"}
	cmd.Env = append(cmd.Env, "KAFKA_METRICS_LISTENER=http://127.0.0.1:"+clitest.ClosedPort(t)) // this machine may run a node
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("brolga health: %w: %s", err, out)
	}
	return nil
}

// offeredChoices returns the variables that a registry's container offers when it exits.
func offeredChoices(t *testing.T, variables []string) (choices []string) {
	ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
	defer cancel()
	cmd := registryContainer(ctx, t, append(variables, "LISTENERS=http://127.0.0.1:0")...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != 1 {
		t.Fatalf("got %v, want exit code 1:\n%s", err, out)
	}

	for _, match := range regexp.MustCompile(`SCHEMA_REGISTRY_(\w+=\w+)`).FindAllStringSubmatch(string(out), -1) {
		choices = append(choices, match[1])
	}
	return choices
}

// startRegistryBroker starts a broker with listeners for SASL and mutual TLS, and returns their addresses. With ACLs, alice may write to
// the topic orders, User:ANONYMOUS to public, and the registry may use its topic. admin holds the flags of a super user.
func startRegistryBroker(t *testing.T, certificates string, acls bool) (sasl, mutualTLS, admin string) {
	sasl, mutualTLS = "127.0.0.1:"+clitest.ClosedPort(t), "127.0.0.1:"+clitest.ClosedPort(t)
	settings := authtest.TLSSettings(certificates, "listeners=SSL://"+mutualTLS+",SASL_PLAINTEXT://"+sasl, "ssl.client.auth=required",
		"ssl.principal.mapping.rules="+commonName, "sasl.enabled.mechanisms=PLAIN", "listener.name.sasl_plaintext.plain.sasl.jaas.config="+
			auth.PlainModule+` required user_node="pw" user_registry="pw" user_alice="pw";`)
	if acls {
		settings = append(settings, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:node")
	}
	clitest.StartProcess(t, "broker", proctest.Standalone(clitest.Binary(t), t.TempDir(), settings...))

	admin = " -b " + sasl + " --command-config " + clitest.WriteProperties(t,
		"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="+auth.PlainModule+` required username="node" password="pw";`)
	waittest.Until(t, "the broker is ready", func() bool { return run("topic list"+admin).code == 0 })
	if acls {
		mustRun(t, "acl create --principal registry --operation create,read,write,describe-configs --topic _schemas"+admin)
		mustRun(t, "acl create --principal alice --operation write --topic orders"+admin)
		mustRun(t, "acl create --principal ANONYMOUS --operation write --topic public"+admin)
	}
	return sasl, mutualTLS, admin
}

const (
	commonName    = "RULE:^.*CN=([a-z]+)(,.*)?$/$1/"
	grantDescribe = "acl create --principal registry --operation describe --cluster"
)

// A registry needs DESCRIBE on the cluster to learn the permissions of clients without a SASL login.
func TestRegistryContainerIsUnhealthyWhileItCannotAdmitItsClients(t *testing.T) {
	dir, ca := t.TempDir(), authtest.NewAuthority(t)
	ca.Store(dir+"/node.pem", "node", "localhost", "127.0.0.1")
	ca.Store(dir+"/registry.pem", "registry", "127.0.0.1")
	ca.Trust(dir + "/trust.pem")
	sasl, mutualTLS, admin := startRegistryBroker(t, dir, true)
	logins := registryLogins(dir, sasl, mutualTLS)
	start := func(login, choice string) []string {
		variables := append(slices.Clone(logins[login]), choice, "LISTENERS=http://127.0.0.1:"+clitest.ClosedPort(t))
		clitest.StartProcess(t, "registry", registryContainer(t.Context(), t, variables...))
		return variables
	}

	// These clients report their own permissions.
	withPasswords := start("SASL", "ENFORCE_ACLS=true")
	waittest.Eventually(t, func() error { return checkContainerHealth(t, withPasswords) })

	users := clitest.WriteProperties(t, "ada:$2a$04$"+strings.Repeat("a", 53))
	withAnonymous := start("SASL", "ALLOW_ANONYMOUS=true")
	locked := [][]string{start("SASL", "USERS_FILE="+users), withAnonymous, start("mutual TLS", "ALLOW_ANONYMOUS=true")}

	// That a client with a password is served does not show that the others would be.
	address := strings.TrimPrefix(withAnonymous[len(withAnonymous)-1], "LISTENERS=http://")
	waittest.Until(t, "a client with a password is served", func() bool {
		resp, err := http.Get("http://alice:pw@" + address + "/subjects")
		if err != nil {
			return false
		}
		resp.Body.Close()
		return resp.StatusCode == http.StatusOK
	})

	for _, variables := range locked {
		waittest.Eventually(t, func() error {
			if err := checkContainerHealth(t, variables); !strings.Contains(fmt.Sprint(err), "Permissions cannot be verified") {
				return fmt.Errorf("got %q, want a registry that cannot verify permissions", fmt.Sprint(err))
			}
			return nil
		})
	}

	mustRun(t, grantDescribe+admin)
	for _, variables := range locked {
		waittest.Eventually(t, func() error { return checkContainerHealth(t, variables) })
	}
}

// registryStores returns the variables for the registry's key store and trust store in dir.
func registryStores(dir, prefix string) []string {
	return []string{prefix + "KEYSTORE_TYPE=PEM", prefix + "KEYSTORE_LOCATION=" + dir + "/registry.pem",
		prefix + "TRUSTSTORE_TYPE=PEM", prefix + "TRUSTSTORE_LOCATION=" + dir + "/trust.pem"}
}

// registryLogins returns the variables with which a registry logs in to each listener of startRegistryBroker.
func registryLogins(dir, sasl, mutualTLS string) map[string][]string {
	return map[string][]string{
		"SASL": {"KAFKASTORE_BOOTSTRAP_SERVERS=" + sasl, "KAFKASTORE_SECURITY_PROTOCOL=SASL_PLAINTEXT", "KAFKASTORE_SASL_MECHANISM=PLAIN",
			"KAFKASTORE_SASL_JAAS_CONFIG=" + auth.PlainModule + ` required username="registry" password="pw";`},
		"mutual TLS": append(registryStores(dir, "KAFKASTORE_SSL_"), "KAFKASTORE_BOOTSTRAP_SERVERS=SSL://"+mutualTLS),
	}
}

// TestRegistryContainerChoices follows each piece of advice of a registry that has a login to the brokers, and no rule for its clients.
func TestRegistryContainerChoices(t *testing.T) {
	dir, ca := t.TempDir(), authtest.NewAuthority(t)
	ca.Store(dir+"/node.pem", "node", "localhost", "127.0.0.1")
	ca.Store(dir+"/registry.pem", "registry", "127.0.0.1")
	roots, alice := ca.Trust(dir+"/trust.pem"), ca.Store(dir+"/alice.pem", "alice")

	// register returns the statuses of registrations for the topics orders and public, or 0 if the connection fails.
	register := func(url string, certificates ...tls.Certificate) (statuses [2]int) {
		settings := &tls.Config{RootCAs: roots, Certificates: certificates}
		client := http.Client{Transport: &http.Transport{TLSClientConfig: settings, DisableKeepAlives: true}}
		for i, topic := range []string{"orders", "public"} {
			resp, err := client.Post(url+"/subjects/"+topic+"-value/versions", "application/json", strings.NewReader(`{"schema":"\"int\""}`))
			if err == nil {
				statuses[i] = resp.StatusCode
				resp.Body.Close()
			}
		}
		return statuses
	}

	for _, acls := range []bool{false, true} {
		sasl, mutualTLS, admin := startRegistryBroker(t, dir, acls)
		if acls {
			mustRun(t, grantDescribe+admin)
		}
		logins := registryLogins(dir, sasl, mutualTLS)
		offered := map[string][]string{"SASL": offeredChoices(t, logins["SASL"]), "mutual TLS": offeredChoices(t, logins["mutual TLS"])}

		all, onlyOrders, onlyPublic := [2]int{200, 200}, [2]int{200, 403}, [2]int{403, 200}
		if !acls {
			onlyOrders, onlyPublic = all, all
		}
		tried := map[string][]string{}
		for _, c := range []struct {
			login, choice    string
			anonymous, alice [2]int
		}{
			{"SASL", "ENFORCE_ACLS=true", [2]int{401, 401}, onlyOrders},
			{"SASL", "ENFORCE_ACLS=false", all, all},
			{"SASL", "ALLOW_ANONYMOUS=true", onlyPublic, onlyOrders},
			{"mutual TLS", "SSL_CLIENT_AUTHENTICATION=REQUESTED", [2]int{403, 403}, onlyOrders},
			{"mutual TLS", "ENFORCE_ACLS=false", all, all},
			{"mutual TLS", "ALLOW_ANONYMOUS=true", onlyPublic, onlyPublic},
		} {
			tried[c.login] = append(tried[c.login], c.choice)
			t.Run(fmt.Sprintf("%s, ACLs %t, %s", c.login, acls, c.choice), func(t *testing.T) {
				url, variables := "http://127.0.0.1:"+clitest.ClosedPort(t), append(slices.Clone(logins[c.login]), c.choice)
				if strings.HasPrefix(c.choice, "SSL_") {
					url = strings.Replace(url, "http", "https", 1)
					variables = slices.Concat(variables, registryStores(dir, "SSL_"), []string{"SSL_PRINCIPAL_MAPPING_RULES=" + commonName})
				}
				variables = append(variables, "LISTENERS="+url)
				clitest.StartProcess(t, "registry", registryContainer(t.Context(), t, variables...))
				waittest.Eventually(t, func() error { return checkContainerHealth(t, variables) })

				waittest.Eventually(t, func() error {
					if got := register(strings.Replace(url, "//", "//alice:pw@", 1), alice); got != c.alice {
						return fmt.Errorf("alice got %v, want %v", got, c.alice)
					}
					return nil
				})
				if got := register(url); got != c.anonymous {
					t.Errorf("a client without credentials got %v, want %v", got, c.anonymous)
				}
			})
		}

		for login, choices := range offered {
			if !slices.Equal(choices, tried[login]) {
				t.Errorf("with %s, the container offers %v, want %v", login, choices, tried[login])
			}
		}
	}
}
