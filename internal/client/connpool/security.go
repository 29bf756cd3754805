package connpool

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/model/config"
)

// visitorProperties are the client properties of a cluster that is added in the browser. Certificates must be PEM text rather than
// file names, so that adding a cluster cannot be used to read local files.
var visitorProperties = []string{
	"security.protocol", "sasl.mechanism", "sasl.jaas.config", "ssl.truststore.certificates", "ssl.keystore.certificate.chain",
	"ssl.keystore.key", "ssl.endpoint.identification.algorithm",
}

// VisitorSecurity translates properties that do not come from the operator, and must therefore use nothing of this machine.
// Errors are of type *failure.Error.
func VisitorSecurity(props map[string]string) (settings clientsecurity.Settings, err error) {
	if keys := unknownKeys(props, visitorProperties); len(keys) > 0 {
		return settings, failure.Invalid("properties."+keys[0], "Unsupported property "+wording.Clip(strings.Join(keys, ", "), 200)+
			". Give certificates and keys as PEM text, not as files. The supported properties are "+strings.Join(visitorProperties, ", ")+".")
	}

	if settings, err = clientsecurity.Translate(props, clientsecurity.Host{}); err == nil {
		return settings, nil
	}

	// The error does not identify its property, so one that its text mentions is blamed.
	field := "properties"
	if i := slices.IndexFunc(visitorProperties, func(key string) bool { return strings.Contains(err.Error(), key) }); i >= 0 {
		field += "." + visitorProperties[i]
	}
	return settings, failure.Invalid(field, wording.Clip(err.Error(), 500))
}

// security translates the properties, with access to this machine only if they come from the operator.
func (o Options) security() (settings clientsecurity.Settings, err error) {
	if !o.FromOperator {
		return VisitorSecurity(o.Properties)
	}
	if keys := unknownKeys(o.Properties, config.ClientSecurityKeys); len(keys) > 0 {
		return settings, fmt.Errorf("Unsupported property %s for cluster %s: see docs/use/cli-connect.md", keys[0], o.Name)
	}

	if settings, err = clientsecurity.Translate(o.Properties, clientsecurity.OperatorHost()); err != nil {
		return settings, fmt.Errorf("Invalid client settings for cluster %s: %w", o.Name, err)
	}
	return settings, nil
}

// unknownKeys returns the keys of props that are not in known, sorted.
func unknownKeys(props map[string]string, known []string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(props)), func(key string) bool { return slices.Contains(known, key) })
}
