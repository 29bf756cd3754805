package configs

import (
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/java"
)

// alterEntity implements --alter.
func (t *configsTool) alterEntity() error {
	changes, err := t.changes()
	if err != nil {
		return err
	}

	switch t.types[0] {
	case entityUsers, entityClients:
		err = t.alterUsersOrClients(changes)
	case entityIPs:
		err = t.alterIPs(changes)
	case entityLoggers:
		err = t.alterLoggers(changes)
	default:
		err = t.alterResource(changes)
	}
	if err != nil {
		return err
	}

	if name := t.names[0]; name != "" {
		t.env.Outln("Completed updating config for " + singular(t.types[0]) + " " + name + ".")
	} else {
		t.env.Outln("Completed updating default config for " + t.types[0] + " in the cluster.")
	}
	return nil
}

// resourceType returns the config resource type for an entity type.
func resourceType(entityType string) kmsg.ConfigResourceType {
	switch entityType {
	case entityTopics:
		return kmsg.ConfigResourceTypeTopic
	case entityBrokers:
		return kmsg.ConfigResourceTypeBroker
	case entityLoggers:
		return kmsg.ConfigResourceTypeBrokerLogger
	case entityClientMetrics:
		return kmsg.ConfigResourceTypeClientMetrics
	default:
		return kmsg.ConfigResourceTypeGroupConfig
	}
}

// alterResource changes the configs of one resource with a single request, which lists the deletions first.
func (t *configsTool) alterResource(changes *configChanges) error {
	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = resourceType(t.types[0]), t.names[0]
	for _, key := range changes.remove {
		c := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		c.Name, c.Op = key, kmsg.IncrementalAlterConfigOpDelete
		resource.Configs = append(resource.Configs, c)
	}
	for _, key := range changes.keys() {
		c := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		c.Name, c.Op, c.Value = key, kmsg.IncrementalAlterConfigOpSet, kmsg.StringPtr(changes.set[key])
		resource.Configs = append(resource.Configs, c)
	}

	admin := t.admin
	if t.quorum != nil {
		var err error
		if admin, err = t.quorum.Active(); err != nil {
			return err
		}
	}
	return admin.AlterConfigs(resource)
}

// alterLoggers changes broker log levels. It rejects names that are not loggers of the broker.
func (t *configsTool) alterLoggers(changes *configChanges) error {
	entries, err := t.resourceConfig(entityLoggers, t.names[0], false)
	if err != nil {
		return err
	}

	var unknown []string
	for _, name := range slices.Concat(changes.remove, changes.keys()) {
		if !slices.ContainsFunc(entries, func(e kmsg.DescribeConfigsResponseResourceConfig) bool { return e.Name == name }) {
			unknown = append(unknown, name)
		}
	}
	if len(unknown) > 0 {
		return invalidConfiguration("Invalid broker logger(s): " + strings.Join(unknown, ","))
	}

	return t.alterResource(changes)
}

func invalidConfiguration(text string) error {
	return &java.Exception{Class: java.ErrorsPackage + "InvalidConfigurationException", Text: text}
}

// alterUsersOrClients changes the quotas of users, clients or both, or the SCRAM credentials
// of a user.
func (t *configsTool) alterUsersOrClients(changes *configChanges) error {
	changesQuotas := slices.ContainsFunc(slices.Concat(changes.remove, changes.keys()), isClientQuota)
	scramSet := keep(changes.keys(), isSCRAM)
	scramRemove := keep(changes.remove, isSCRAM)
	invalidSet := keep(changes.keys(), func(k string) bool { return !isSCRAM(k) && !isClientQuota(k) })
	invalidRemove := keep(changes.remove, func(k string) bool { return !isSCRAM(k) && !isClientQuota(k) })

	// checkTypes allows two types only if they are users and clients.
	if t.types[0] == entityClients || len(t.types) == 2 {
		switch {
		case len(invalidSet)+len(scramSet) > 0:
			return java.IllegalArgument("Only quota configs can be added for 'clients' using --bootstrap-server. Unexpected config names: " +
				strings.Join(slices.Concat(invalidSet, scramSet), ","))
		case len(invalidRemove)+len(scramRemove) > 0:
			return java.IllegalArgument("Only quota configs can be deleted for 'clients' using --bootstrap-server. Unexpected config names: " +
				strings.Join(slices.Concat(invalidRemove, scramRemove), ","))
		}
		return t.alterQuotas(changes)
	}

	switch {
	case len(invalidSet) > 0:
		return java.IllegalArgument(
			"Only quota and SCRAM credential configs can be added for 'users' using --bootstrap-server. Unexpected config names: " +
				strings.Join(invalidSet, ","))
	case len(invalidRemove) > 0:
		return java.IllegalArgument(
			"Only quota and SCRAM credential configs can be deleted for 'users' using --bootstrap-server. Unexpected config names: " +
				strings.Join(invalidRemove, ","))
	case len(scramSet)+len(scramRemove) == 0:
		return t.alterQuotas(changes)
	case slices.Contains(t.names, ""):
		return java.IllegalArgument("The use of --entity-default or --user-defaults is not allowed with User SCRAM " +
			"Credentials using --bootstrap-server.")
	case changesQuotas:
		return java.IllegalArgument("Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using --bootstrap-server.")
	}
	return t.alterSCRAM(t.names[0], scramSet, scramRemove, changes.set)
}

func (t *configsTool) alterIPs(changes *configChanges) error {
	invalid := keep(slices.Concat(changes.keys(), changes.remove), func(k string) bool { return !slices.Contains(ipQuotas(), k) })
	if len(invalid) > 0 {
		return java.IllegalArgument("Only connection quota configs can be added for 'ips' using --bootstrap-server. Unexpected config names: " +
			strings.Join(invalid, ","))
	}
	return t.alterQuotas(changes)
}

func isClientQuota(key string) bool { return slices.Contains(clientQuotas(), key) }

func isSCRAM(key string) bool { return slices.Contains(scramNames(), key) }

// keep returns a new list of the keys that are wanted.
func keep(keys []string, wanted func(string) bool) []string {
	return slices.DeleteFunc(slices.Clone(keys), func(k string) bool { return !wanted(k) })
}

// parseQuota parses a quota like Java's Double.parseDouble.
func parseQuota(key, text string) (float64, error) {
	value, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil {
		return 0, java.IllegalArgument("Cannot parse quota configuration value for " + key + ": " + text)
	}
	return value, nil
}
