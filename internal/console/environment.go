package console

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/connectors"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
)

var clusterVariable = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^KAFKA_CLUSTERS_(\d{1,3})_(NAME|BOOTSTRAP_?SERVERS|READ_?ONLY|PROPERTIES_[A-Z0-9_]+|` +
		`KAFKA_?CONNECT_\d{1,3}_(?:NAME|ADDRESS|USER_?NAME|PASSWORD)|SSL_(?:TRUST|KEY)_?STORE_?(?:LOCATION|PASSWORD|TYPE)|SSL_VERIFY_?SSL|` +
		`SCHEMA_?REGISTRY(?:_?AUTH_(?:USER_?NAME|PASSWORD)|_?SSL_(?:TRUST|KEY)_?STORE_?(?:LOCATION|PASSWORD|TYPE))?|` +
		`(?:KEY_?)?SCHEMA_?NAME_?TEMPLATE|DEFAULT_?(?:KEY|VALUE)_?SERDE)$`)
})

// propertyName returns the Java client's property for a variable such as PROPERTIES_SSL_PROTOCOL or
// SSL_TRUSTSTORELOCATION.
func propertyName(variable string) string {
	if rest, ok := strings.CutPrefix(variable, "SSL_"); ok {
		return "ssl." + strings.Replace(strings.ToLower(strings.ReplaceAll(rest, "_", "")), "store", "store.", 1)
	}
	return strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(variable, "PROPERTIES_"), "_", "."))
}

// EnvironmentClusters returns the clusters defined by Kafka UI's environment variables: KAFKA_CLUSTERS_<n>_NAME,
// _BOOTSTRAPSERVERS, _READONLY, _PROPERTIES_<…>, _SSL_<…>, _KAFKACONNECT_<n>_<…>, _SCHEMAREGISTRY<…>,
// _[KEY]SCHEMANAMETEMPLATE and _DEFAULT{KEY,VALUE}SERDE. As in Kafka UI, compound names may contain an underscore between
// their words.
func EnvironmentClusters(environ []string) ([]ClusterOptions, error) {
	byNumber := map[int]*ClusterOptions{}
	connect := map[int]connectVariables{}
	registry := map[int]registryVariables{}
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		m := clusterVariable().FindStringSubmatch(name)
		if m == nil {
			continue
		}
		n, err := strconv.Atoi(m[1])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		o := byNumber[n]
		if o == nil {
			o = &ClusterOptions{Source: sampler.SourceEnvironment, Properties: map[string]string{}}
			byNumber[n], registry[n] = o, registryVariables{}
		}
		registry[n][strings.ReplaceAll(m[2], "_", "")] = value
		switch m[2] {
		case "NAME":
			o.Name = value
		case "BOOTSTRAPSERVERS", "BOOTSTRAP_SERVERS":
			o.Bootstrap = splitServers(value)
		case "READONLY", "READ_ONLY":
			o.ReadOnly = strings.EqualFold(value, "true")
		case "SSL_VERIFYSSL", "SSL_VERIFY_SSL":
			if strings.EqualFold(value, "false") {
				o.Properties["ssl.endpoint.identification.algorithm"] = ""
			}
		default:
			if rest, ok := strings.CutPrefix(strings.Replace(m[2], "KAFKA_CONNECT", "KAFKACONNECT", 1), "KAFKACONNECT_"); ok {
				if connect[n] == nil {
					connect[n] = connectVariables{}
				}
				connect[n].set(rest, value)
				continue
			}
			if strings.HasPrefix(m[2], "PROPERTIES_") || strings.HasPrefix(m[2], "SSL_") {
				o.Properties[propertyName(m[2])] = value
			}
		}
	}
	var all []ClusterOptions
	for _, n := range slices.Sorted(maps.Keys(byNumber)) {
		o := byNumber[n]
		if len(o.Bootstrap) == 0 {
			return nil, fmt.Errorf("KAFKA_CLUSTERS_%d_BOOTSTRAPSERVERS is not set", n)
		}
		if o.Name == "" {
			o.Name = o.Bootstrap[0]
		}
		var err error
		if o.Connect, err = connect[n].clusters(); err != nil {
			return nil, fmt.Errorf("invalid KAFKA_CLUSTERS_%d_KAFKACONNECT: %w", n, err)
		}
		if err := registry[n].apply(o); err != nil {
			return nil, fmt.Errorf("invalid schema registry variables for KAFKA_CLUSTERS_%d: %w", n, err)
		}
		if o.Properties["sasl.jaas.config"] == "" {
			UseClusterLogin(o)
		}
		all = append(all, *o)
	}
	return all, nil
}

// connectVariables holds the KAFKACONNECT variables of one cluster, keyed by Connect cluster index and variable name.
type connectVariables map[string]map[string]string

// set stores a variable such as 0_ADDRESS.
func (v connectVariables) set(variable, value string) {
	number, name, _ := strings.Cut(variable, "_")
	if v[number] == nil {
		v[number] = map[string]string{}
	}
	v[number][strings.ReplaceAll(name, "_", "")] = value
}

func (v connectVariables) clusters() ([]connectors.Cluster, error) {
	var all []connectors.Cluster
	for _, number := range slices.Sorted(maps.Keys(v)) {
		at, err := connectors.Parse(v[number]["ADDRESS"])
		if err != nil {
			return nil, err
		}
		if name := v[number]["NAME"]; name != "" {
			at.Name = name
		}
		if user := v[number]["USERNAME"]; user != "" {
			at.User, at.Password = user, v[number]["PASSWORD"]
		}
		all = append(all, at)
	}
	return all, nil
}

// UseClusterLogin configures a SASL cluster so that console users log in with their own credentials. Any credentials in
// the client properties are discarded.
func UseClusterLogin(o *ClusterOptions) {
	const protocol, mechanism = "security.protocol", "sasl.mechanism"
	below, ok := strings.CutPrefix(strings.ToUpper(o.Properties[protocol]), "SASL_")
	if !ok {
		return
	}
	o.Protocol, o.Mechanisms = "SASL_"+below, sampler.LoginMechanisms
	if only := strings.ToUpper(o.Properties[mechanism]); only != "" {
		o.Mechanisms = []string{only}
	}
	delete(o.Properties, mechanism)
	delete(o.Properties, "sasl.jaas.config")
	o.Properties[protocol] = below
}

func splitServers(list string) []string {
	servers := strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
	return slices.DeleteFunc(servers, func(s string) bool { return s == "" })
}

// EnvironmentBase returns the base path configured for Kafka UI.
func EnvironmentBase(getenv func(string) string) string {
	return getenv("SERVER_SERVLET_CONTEXT_PATH")
}
