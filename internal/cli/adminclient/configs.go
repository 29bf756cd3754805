package adminclient

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/config"
)

// SortConfigs sorts config entries by name, in place.
func SortConfigs(entries []kmsg.DescribeConfigsResponseResourceConfig) {
	slices.SortFunc(entries, func(a, b kmsg.DescribeConfigsResponseResourceConfig) int { return strings.Compare(a.Name, b.Name) })
}

// ConfigSourceName returns the name of a config source in Java's enum.
func ConfigSourceName(source kmsg.ConfigSource) string {
	switch source {
	case kmsg.ConfigSourceDynamicTopicConfig:
		return "DYNAMIC_TOPIC_CONFIG"
	case kmsg.ConfigSourceDynamicBrokerConfig:
		return "DYNAMIC_BROKER_CONFIG"
	case kmsg.ConfigSourceDynamicDefaultBrokerConfig:
		return "DYNAMIC_DEFAULT_BROKER_CONFIG"
	case kmsg.ConfigSourceStaticBrokerConfig:
		return "STATIC_BROKER_CONFIG"
	case kmsg.ConfigSourceDefaultConfig:
		return "DEFAULT_CONFIG"
	case kmsg.ConfigSourceDynamicBrokerLoggerConfig:
		return "DYNAMIC_BROKER_LOGGER_CONFIG"
	case kmsg.ConfigSourceClientMetricsConfig:
		return "DYNAMIC_CLIENT_METRICS_CONFIG"
	case kmsg.ConfigSourceGroupConfig:
		return "DYNAMIC_GROUP_CONFIG"
	}
	return "UNKNOWN"
}

// TopicConfigNames returns the names of the topic configs for the help, one per line.
func TopicConfigNames() string {
	var names []string
	for _, d := range config.TopicDefs() {
		if !d.Internal && !d.Own {
			names = append(names, "\t"+d.Name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, "\n")
}

// AlterConfigs applies incremental changes to one resource. It returns an UnsupportedVersionException if
// the cluster is older than Kafka 2.3, and wraps any other error in an ExecutionException.
func (a *Client) AlterConfigs(resource kmsg.IncrementalAlterConfigsRequestResource) error {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Resources = append(req.Resources, resource)

	resp, err := Call[*kmsg.IncrementalAlterConfigsResponse](a, "incrementalAlterConfigs", req)
	switch {
	case IsUnsupported(err):
		return java.UnsupportedVersion("The INCREMENTAL_ALTER_CONFIGS API is not supported by the cluster." +
			" The API is supported starting from version 2.3.0." +
			" You may want to use an older version of this tool to interact with your cluster," +
			" or upgrade your brokers to version 2.3.0 or newer to avoid this error.")
	case err != nil:
		return java.ExecutionFailed(err)
	}

	for _, r := range resp.Resources {
		if err := java.BrokerError(r.ErrorCode, r.ErrorMessage); err != nil {
			return java.ExecutionFailed(err)
		}
	}
	return nil
}
