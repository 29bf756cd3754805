package container

import (
	"cmp"
	"errors"
	"regexp"
	"strconv"
	"strings"
)

// checkRegistryClients fails if a registry has a login to the brokers, and its properties do not say who may use it. Confluent's
// registry would then admit everyone. This one would reject the same clients while it passes its health check.
func checkRegistryClients(props map[string]string) error {
	get := func(key string) string { return strings.TrimSpace(props[key]) }

	// The registry refuses these by name. The original was not open with them, so the choices below would mislead.
	otherLogin := regexp.MustCompile(`^authentication\.method$|(extension|initializor)\.class`)
	for key := range props {
		if otherLogin.MatchString(key) && get(key) != "" && !switchedOff(get(key)) {
			return nil
		}
	}

	clientAuth := cmp.Or(get("ssl.client.authentication"), get("ssl.client.auth"), "none")
	asksForCertificates := !switchedOff(clientAuth) && strings.Contains(strings.ToLower(get("listeners")), "https:")
	if asksForCertificates || get("users.file") != "" {
		return nil
	}

	// Without a security protocol, the registry uses the first one in the list of brokers.
	protocol := regexp.MustCompile(`(SASL_)?(PLAINTEXT|SSL)://`).FindString(strings.ToUpper(get("kafkastore.bootstrap.servers")))
	protocol = cmp.Or(strings.ToUpper(get("kafkastore.security.protocol")), protocol)

	var explicit bool
	var enforcing string
	switch enforce, anonymous := get("enforce.acls"), get("allow.anonymous"); {
	case strings.HasPrefix(protocol, "SASL_"):
		explicit = enforce != "" || anonymous != ""
		enforcing = "ENFORCE_ACLS=true: clients log in as users of the cluster, whose ACLs apply"
	case cmp.Or(get("kafkastore.ssl.keystore.location"), get("kafkastore.ssl.keystore.key")) != "":
		// The brokers cannot check passwords without SASL, so the opposite values would admit nobody.
		enforces, _ := strconv.ParseBool(cmp.Or(enforce, "true")) // the registry reports an invalid value
		allows, _ := strconv.ParseBool(anonymous)
		explicit = !enforces || allows
		enforcing = "SSL_CLIENT_AUTHENTICATION=REQUIRED: clients present certificates, and the ACLs of their subjects apply (*). " +
			"This needs https in SCHEMA_REGISTRY_LISTENERS, SCHEMA_REGISTRY_SSL_KEYSTORE_* and SCHEMA_REGISTRY_SSL_TRUSTSTORE_*"
	default:
		return nil
	}
	if explicit {
		return nil
	}

	return errors.New(`This registry has a login to the brokers, but no variable says who may use the registry. Set one of these:
  SCHEMA_REGISTRY_` + enforcing + `
  SCHEMA_REGISTRY_ENFORCE_ACLS=false: everyone can read and change all schemas, as with Confluent's image
  SCHEMA_REGISTRY_ALLOW_ANONYMOUS=true: clients need no login, and the ACLs of User:ANONYMOUS apply (*)
(*) If the cluster has ACLs, the registry's own user needs DESCRIBE on the cluster.`)
}
