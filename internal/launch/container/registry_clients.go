package container

import (
	"errors"
	"log/slog"

	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/launch/services"
)

// checkRegistryClients fails if a registry has a login to the brokers, and its properties do not say who may use it. Confluent's
// registry would then admit everyone. This one would reject the same clients while it passes its health check.
func checkRegistryClients(props map[string]string) error {
	settings, invalid := services.Registry().Load(slog.New(slog.DiscardHandler), props)
	if invalid != nil {
		// The registry reports it. That includes Confluent's own kinds of login, for which the choices below would mislead.
		return nil
	}

	asksForCertificates := settings.ClientAuth() != "none" && settings.HasHTTPS()
	admitsAnonymous := !settings.Bool(host.EnforceKey) || settings.Bool(host.AnonymousKey)
	if asksForCertificates || admitsAnonymous || settings.String(host.UsersFileKey) != "" {
		return nil
	}

	var enforcing string
	switch {
	case settings.UsesSASL():
		if props[host.EnforceKey] != "" || props[host.AnonymousKey] != "" {
			return nil
		}
		enforcing = "ENFORCE_ACLS=true: clients log in as users of the cluster, whose ACLs apply"
	case settings.HasCertificate():
		// The brokers cannot check passwords without SASL, so an explicit enforce.acls=true would admit nobody.
		// REQUESTED rejects a client without a certificate too, but not the health check.
		enforcing = "SSL_CLIENT_AUTHENTICATION=REQUESTED: clients present certificates, and the ACLs of their subjects apply (*). " +
			"This needs https in SCHEMA_REGISTRY_LISTENERS, SCHEMA_REGISTRY_SSL_KEYSTORE_* and SCHEMA_REGISTRY_SSL_TRUSTSTORE_*"
	default:
		return nil
	}

	return errors.New(`This registry has a login to the brokers, but no variable says who may use the registry. Set one of these:
  SCHEMA_REGISTRY_` + enforcing + `
  SCHEMA_REGISTRY_ENFORCE_ACLS=false: everyone can read and change all schemas, as with Confluent's image
  SCHEMA_REGISTRY_ALLOW_ANONYMOUS=true: clients need no login, and the ACLs of User:ANONYMOUS apply (*)
(*) If the cluster has ACLs, the registry's own user needs DESCRIBE on the cluster.`)
}
