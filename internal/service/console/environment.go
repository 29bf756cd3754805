package console

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/connectors"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
	"github.com/brolga-io/brolga/internal/service/console/login"
)

// ApplyKafkaUI adds the clusters and the login of Kafka UI's settings. It fails if they ask for a protection that it cannot apply,
// and logs the other settings that it ignores.
func (o *Options) ApplyKafkaUI(settings kafkaui.Settings) error {
	warnings, err := settings.Check()
	if err != nil {
		return err
	}
	for _, warning := range warnings {
		o.Log.Warn(warning)
	}

	for _, prefix := range settings.List("KAFKA_CLUSTERS") {
		opts, err := kafkaUICluster(settings, prefix)
		if err != nil {
			return err
		}
		if opts.Types, err = compileTypes(settings.ProtobufTypes(prefix)); err != nil {
			return err
		}
		if len(opts.Mechanisms) > 0 && o.UsersFile != "" {
			return fmt.Errorf("KAFKA_CONSOLE_USERS_FILE is not supported: users log in with their own credentials for cluster %s. "+
				"Remove it, or set %sPROPERTIES_SASL_JAAS_CONFIG", opts.Name, prefix)
		}
		o.Clusters = append(o.Clusters, opts)
	}

	o.DynamicClusters = settings.On("DYNAMIC_CONFIG_ENABLED")
	// A visitor could add a read-only cluster again under another name.
	o.FixedClusters = settings.Off("DYNAMIC_CONFIG_ENABLED") || (o.HasReadOnlyCluster() && !o.DynamicClusters)

	if !settings.LoginForm() {
		return nil
	}

	password := strings.TrimPrefix(settings.Get("SPRING_SECURITY_USER_PASSWORD"), "{noop}")
	if (password == "") == (o.UsersFile == "") { // both or neither
		return errors.New("AUTH_TYPE=LOGIN_FORM needs either SPRING_SECURITY_USER_PASSWORD or KAFKA_CONSOLE_USERS_FILE. Set one of them")
	}

	hash, hashed := strings.CutPrefix(password, "{bcrypt}")
	if !hashed {
		if hash, err = login.HashPassword([]byte(password)); err != nil {
			return fmt.Errorf("invalid SPRING_SECURITY_USER_PASSWORD: %w", err)
		}
	}
	if password != "" {
		o.formUser = cmp.Or(settings.Get("SPRING_SECURITY_USER_NAME"), "user") + ":" + hash + ":connectors"
	}
	return nil
}

// HasReadOnlyCluster reports whether one of the configured clusters is read-only.
func (o *Options) HasReadOnlyCluster() bool {
	return slices.ContainsFunc(o.Clusters, func(opts ClusterOptions) bool { return opts.ReadOnly })
}

// kafkaUICluster returns the cluster whose settings start with prefix.
func kafkaUICluster(settings kafkaui.Settings, prefix string) (ClusterOptions, error) {
	opts := ClusterOptions{Source: sampler.SourceEnvironment, ReadOnly: settings.On(prefix + "READONLY")}
	opts.Bootstrap = SplitServers(settings.Get(prefix + "BOOTSTRAPSERVERS"))
	if len(opts.Bootstrap) == 0 {
		return opts, fmt.Errorf("%sBOOTSTRAPSERVERS is not set", prefix)
	}

	opts.Name = cmp.Or(settings.Get(prefix+"NAME"), opts.Bootstrap[0])
	opts.Properties = kafkaUITLS(settings, prefix, "SSL")
	maps.Copy(opts.Properties, settings.Properties(prefix+"PROPERTIES", ""))

	for _, connectPrefix := range settings.List(prefix + "KAFKACONNECT") {
		connect, err := connectors.Parse(settings.Get(connectPrefix + "ADDRESS"))
		if err != nil {
			return opts, fmt.Errorf("%sADDRESS: %w", connectPrefix, err)
		}
		connect.Name = cmp.Or(settings.Get(connectPrefix+"NAME"), connect.Name)
		if user := settings.Get(connectPrefix + "USERNAME"); user != "" {
			connect.User, connect.Password = user, settings.Get(connectPrefix+"PASSWORD")
		}
		connect.TLS = kafkaUITLS(settings, prefix, strings.TrimPrefix(connectPrefix, prefix))
		opts.Connect = append(opts.Connect, connect)
	}

	if err := applyKafkaUIRegistry(settings, prefix, &opts); err != nil {
		return opts, fmt.Errorf("invalid settings for %sSCHEMAREGISTRY: %w", prefix, err)
	}
	if opts.Properties["sasl.jaas.config"] == "" {
		UseClusterLogin(&opts)
	}
	return opts, nil
}

// kafkaUITLS returns the TLS properties for one of a cluster's services. As in Kafka UI, the trust store defaults to the cluster's, and
// then to the JVM's.
func kafkaUITLS(s kafkaui.Settings, cluster, service string) map[string]string {
	props := s.Properties(cluster+service, "ssl.")
	for _, fallback := range []string{cluster + "SSL_TRUSTSTORE", "javax.net.ssl.trustStore"} {
		if location := cmp.Or(s.Get(fallback+"LOCATION"), s.Get(fallback)); location != "" && props[trustStore] == "" {
			maps.Copy(props, s.Properties(fallback, "ssl.truststore."))
			props[trustStore] = location
		}
	}

	if s.Off(cluster+"SSL_VERIFYSSL") || s.Off(cluster+"SSL_VERIFY") {
		props["ssl.endpoint.identification.algorithm"] = ""
	}
	return props
}

// UseClusterLogin configures a SASL cluster so that console users log in with their own credentials. Any credentials in
// the client properties are discarded.
func UseClusterLogin(opts *ClusterOptions) {
	const protocol, mechanism = "security.protocol", "sasl.mechanism"
	transport, ok := strings.CutPrefix(strings.ToUpper(opts.Properties[protocol]), "SASL_")
	only := strings.ToUpper(opts.Properties[mechanism])
	if !ok || (only != "" && !slices.Contains(auth.Mechanisms, only)) { // opening the cluster explains what such a mechanism lacks
		return
	}

	opts.Protocol, opts.Mechanisms = "SASL_"+transport, connpool.LoginMechanisms
	if only != "" {
		opts.Mechanisms = []string{only}
	}

	// The cluster keeps the protocol below SASL. Each user's connections add their own login.
	delete(opts.Properties, mechanism)
	delete(opts.Properties, "sasl.jaas.config")
	opts.Properties[protocol] = transport
}

// SplitServers returns the addresses in a list of bootstrap servers, which commas or spaces separate.
func SplitServers(list string) (addresses []string) {
	for server := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		_, address, _ := strings.Cut(server, "://") // Java clients ignore the name of a listener
		addresses = append(addresses, cmp.Or(address, server))
	}
	return addresses
}
