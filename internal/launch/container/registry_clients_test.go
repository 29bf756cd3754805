package container

import (
	"io"
	"os"
	"strings"
	"testing"
)

func TestRegistryWithALoginMustSayWhoMayUseIt(t *testing.T) {
	const (
		sasl     = "KAFKASTORE_SECURITY_PROTOCOL=SASL_PLAINTEXT "
		tls      = "KAFKASTORE_SECURITY_PROTOCOL=SSL KAFKASTORE_SSL_TRUSTSTORE_LOCATION=/t "
		keyStore = "KAFKASTORE_SSL_KEYSTORE_LOCATION=/k "
		mutual   = tls + keyStore
		https    = "LISTENERS=https://0.0.0.0:8081 "

		starts       = ""
		logins       = "SCHEMA_REGISTRY_ENFORCE_ACLS=true"
		certificates = "SCHEMA_REGISTRY_SSL_CLIENT_AUTHENTICATION=REQUESTED"
	)
	for _, c := range []struct{ variables, firstChoice string }{
		// No login.
		{"", starts},
		{tls, starts},
		{tls + "KAFKASTORE_SSL_KEYSTORE_LOCATION=", starts},
		{https + "SSL_KEYSTORE_LOCATION=/k", starts},
		{"KAFKASTORE_SASL_MECHANISM=PLAIN KAFKASTORE_SASL_JAAS_CONFIG=unused", starts},
		{"KAFKASTORE_BOOTSTRAP_SERVERS=PLAINTEXT://k:1,SASL_SSL://k:2", starts},
		{tls + "KAFKASTORE_BOOTSTRAP_SERVERS=SASL_SSL://k:1,SSL://k:2", starts},

		// A login, and nothing about the clients.
		{sasl, logins},
		{sasl + "ALLOW_ANONYMOUS= ENFORCE_ACLS= USERS_FILE= AUTHENTICATION_METHOD=", logins},
		{sasl + https + "SSL_CLIENT_AUTHENTICATION=NONE SSL_CLIENT_AUTH=true AUTHENTICATION_METHOD=NONE", logins},
		{"kafkastore_security_protocol=sasl_ssl " + keyStore, logins},
		{"KAFKASTORE_BOOTSTRAP_SERVERS=k:1,sasl_ssl://k:2,SSL://k:3", logins},
		{mutual, certificates},
		{tls + "KAFKASTORE_SSL_KEYSTORE_KEY=pem", certificates},
		{keyStore, certificates}, // the registry is locked even if the protocol does not use the key store

		// Settings that admit nobody.
		{mutual + "ENFORCE_ACLS=true", certificates},
		{mutual + "ALLOW_ANONYMOUS=false", certificates},
		{mutual + https + "SSL_CLIENT_AUTH=false", certificates},
		{mutual + "SSL_CLIENT_AUTHENTICATION=REQUESTED", certificates},

		// A choice.
		{sasl + "ENFORCE_ACLS=true", starts},
		{sasl + "ENFORCE_ACLS=false", starts},
		{sasl + "ALLOW_ANONYMOUS=true", starts},
		{sasl + "ALLOW_ANONYMOUS=false", starts},
		{sasl + "USERS_FILE=/u", starts},
		{sasl + https + "SSL_CLIENT_AUTH=true", starts},
		{mutual + "ENFORCE_ACLS=False", starts},
		{mutual + "ALLOW_ANONYMOUS=TRUE", starts},
		{mutual + "USERS_FILE=/u", starts},
		{mutual + https + "SSL_CLIENT_AUTHENTICATION=REQUESTED", starts},

		// The registry has its own errors for these.
		{sasl + "AUTHENTICATION_METHOD=BASIC", starts},
		{mutual + "RESOURCE_EXTENSION_CLASS=a.B", starts},
	} {
		t.Run(c.variables, func(t *testing.T) {
			var env []string
			for variable := range strings.FieldsSeq("KAFKASTORE_BOOTSTRAP_SERVERS=k:1 " + c.variables) {
				env = append(env, registryPrefix+variable)
			}
			fake, started := &fakeContainer{}, false
			host := fake.host(env...)
			host.Service = func(command string, _ []string, _ chan os.Signal, _, _ io.Writer) int {
				started = command == "schema-registry"
				return 0
			}

			code := Run([]string{"run"}, host)
			message := fake.stderr.String()
			if want := c.firstChoice == starts; started != want || (code == 0) != want {
				t.Fatalf("started: %t, exit code %d: %s", started, code, message)
			}
			for _, choice := range []string{logins, certificates} {
				if got, want := strings.Contains(message, choice), choice == c.firstChoice; got != want {
					t.Errorf("names %s: got %t, want %t:\n%s", choice, got, want, message)
				}
			}
		})
	}
}
