package config_test

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
)

func TestUnappliedSecuritySettings(t *testing.T) {
	base := []string{
		"listeners=PLAINTEXT://:1,MY_TLS://:2,OUT://:3", "sasl.enabled.mechanisms=PLAIN,OAUTHBEARER",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,MY_TLS:SSL,OUT:SASL_SSL,ELSEWHERE:SSL",
	}
	for setting, want := range map[string]string{
		"listener.name.my_tls.ssl.client.auth=required":                "",
		"listener.name.elsewhere.ssl.client.auth=required":             "",
		"listener.name.console.ssl.keystore.location=/a":               "",
		"confluent.metrics.reporter.ssl.truststore.location=/a":        "",
		"listener.name.MY_TLS.ssl.client.auth=required":                "error",
		"listener.name.my.tls.ssl.client.auth=required":                "error",
		"listener.name.typo.ssl.client.auth=required":                  "error",
		"listener.name.plaintext.ssl.client.auth=required":             "error",
		"listener.name.out.plain.ssl.client.auth=required":             "error",
		"ssl.client.aut=required":                                      "error",
		"listener.name.OUT.sasl.oauthbearer.jwks.endpoint.url=https:a": "error",
		"listener.name.out.PLAIN.connections.max.reauth.ms=5":          "error",
		"listener.name.OUT.sasl.enabled.mechanisms=PLAIN":              "error",
		"authoriser.class.name=x":                                      "error",
		"listener.name.MY_TLS.ssl.client.auth=none":                    "warning",
		"listener.name.OUT.sasl.enabled.mechanisms=PLAIN,OAUTHBEARER":  "warning",
		"listener.name.typo.ssl.keystore.location=/a":                  "warning",
		"listener.name.plaintext.sasl.enabled.mechanisms=PLAIN":        "warning",
		"listener.name.sasl.ssl.plain.sasl.jaas.config=x":              "warning",
		"sasl.jaas.config=x":                                           "warning",
		"sasl.mechanism=PLAIN":                                         "warning",
		"super.users=User:a":                                           "warning",
		"ssl.client.auth=required":                                     "warning",
		"ssl.key.password=${env:SECRET}":                               "warning",
	} {
		s, err := config.Load(config.Standalone(), append(base, setting))
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		warnings, err := s.UnappliedSecurity()
		if err != nil {
			got = "error"
		} else if len(warnings) > 0 {
			got = "warning"
		}
		if got != want || strings.Contains(strings.Join(warnings, ""), "SECRET") {
			t.Errorf("%s: got %v and %q, want %q", setting, err, warnings, want)
		}
	}
}

func TestStoredListenerSecurityConfigsAreIgnored(t *testing.T) {
	s, err := config.Load(config.Standalone(), nil)
	if err != nil {
		t.Fatal(err)
	}
	const key = "listener.name.a.ssl.client.auth"
	e, ignored := config.ResolveEffective(s, nil, map[string]string{key: "none", "listener.name.a.ssl.keystore.location": "/a"})
	if len(ignored) != 1 || ignored[0].Name != key {
		t.Errorf("got %v ignored, want only %s", ignored, key)
	}
	if len(e.PerBroker) != 1 {
		t.Errorf("got %v in force, want only the keystore location", e.PerBroker)
	}
}

func TestStoredListenerSecurityConfigsMustMatchTheFile(t *testing.T) {
	const key = "listener.name.plaintext.ssl.client.auth"
	for name, c := range map[string]struct {
		file            []string
		cluster, broker map[string]string
		ok              bool
	}{
		"not in the file":      {broker: map[string]string{key: "required"}},
		"for the cluster":      {file: []string{key + "=none"}, cluster: map[string]string{key: "required"}},
		"the same in the file": {file: []string{key + "=required"}, broker: map[string]string{key: "required"}, ok: true},
		"another listener":     {cluster: map[string]string{"listener.name.other.ssl.client.auth": "required"}, ok: true},
		"never applied":        {broker: map[string]string{"ssl.client.auth": "required"}, ok: true},
		"a key store":          {broker: map[string]string{"listener.name.plaintext.ssl.keystore.location": "/a"}, ok: true},
	} {
		s, err := config.Load(config.Standalone(), c.file)
		if err != nil {
			t.Fatal(err)
		}
		if err := config.CheckStoredSecurity(s, c.cluster, c.broker); (err == nil) != c.ok {
			t.Errorf("%s: got %v, want success %t", name, err, c.ok)
		}
	}
}

func TestDynamicSecurityKeysThatWouldNotBeAppliedAreRejected(t *testing.T) {
	t.Parallel()
	static, err := config.Load(config.Standalone(), nil)
	if err != nil {
		t.Fatal(err)
	}

	for setting, accepted := range map[string]bool{
		"ssl.client.auth=required":                              false,
		"SSL.Client.Auth=required":                              false,
		"ssl.client.auht=required":                              false,
		"ssl.enabled.protocols=TLSv1.3":                         false,
		"sasl.enabled.mechanisms=PLAIN":                         false,
		"super.users=User:a":                                    false,
		"allow.everyone.if.no.acl.found=false":                  false,
		"listener.name.a.connections.max.reauth.ms=1000":        false,
		"listener.name.a.delegation.token.max.lifetime.ms=1000": false,
		"listener.name.a.plain.sasl.enabled.mechanisms=PLAIN":   false,
		"listener.name.a.ssl.truststore.locaton=/a":             false,
		"listener.name.A.ssl.truststore.location=/a":            false,
		"listener.name.sasl.ssl.ssl.truststore.location=/a":     false,
		"listener.name.a.ssl.truststore.location=/a":            true,
		"listener.name.ssl.ssl.keystore.location=/a":            true,
		"listener.name.ssl.max.connections=5":                   true,
		"schema.registry.ssl.client.auth=required":              false,
		"console.user.file=/users":                              false,
		"ssl_client_auth=required":                              false,
		"num.io.threads=9":                                      true,
		"plugin.option=1":                                       true,
	} {
		key, value, _ := strings.Cut(setting, "=")
		configs := map[string]string{key: value}
		if err := config.ValidateBroker(configs, true); (err == nil) != accepted {
			t.Errorf("%s: got %v, want success %t", setting, err, accepted)
		}
		if effective, _ := config.ResolveEffective(static, nil, configs); (effective.PerBroker[key] == value) != accepted {
			t.Errorf("%s: a stored value results in %v, want it in force: %t", setting, effective.PerBroker, accepted)
		}
	}
}
