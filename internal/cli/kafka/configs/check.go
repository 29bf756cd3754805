package configs

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// configsRequest is a validated command line of kafka-configs.
type configsRequest struct {
	// The names are in the order of their types. An empty name means the default entity. There may be fewer names than types.
	types, names []string
}

// check validates the command line, reporting the same errors as Kafka's tool in the same order.
func (o *configsOptions) check(env *process.Env, args []string) (*configsRequest, error) {
	if err := o.parser.HelpOrVersion(env, args, o.set,
		"This tool helps to manipulate and describe entity config for a topic, client, user, broker, ip, client-metrics or group"); err != nil {
		return nil, err
	}

	if joptsimple.CountGiven(o.set, o.alter, o.describe) != 1 {
		return nil, joptsimple.Usage("Command must include exactly one action: --describe, --alter")
	}
	err := cmp.Or(
		joptsimple.RejectOptions(o.set, o.alter, o.describe),
		joptsimple.RejectOptions(o.set, o.describe, o.alter, o.add, o.remove),
		o.checkTypes())
	if err != nil {
		return nil, err
	}

	names, err := o.givenNames()
	if err != nil {
		return nil, err
	}
	req := &configsRequest{types: o.givenTypes(), names: names}
	if o.set.Has(o.bootstrap) && o.set.Has(o.controller) {
		return nil, java.IllegalArgument("Only one of --bootstrap-server or --bootstrap-controller can be specified")
	}

	if err := o.checkNames(req); err != nil {
		return nil, err
	}
	if o.set.Has(o.describe) {
		return req, o.checkDescribe(req)
	}
	return req, o.checkAlter(req)
}

func (o *configsOptions) checkTypes() error {
	types := o.givenTypes()
	var duplicates []string
	for i, t := range types {
		if slices.Contains(types[:i], t) {
			duplicates = append(duplicates, t)
		}
	}

	switch {
	case len(duplicates) > 0:
		return java.IllegalArgument("Duplicate entity type(s) specified: " + strings.Join(duplicates, ","))
	case !o.set.Has(o.bootstrap) && !o.set.Has(o.controller):
		return java.IllegalArgument("Either --bootstrap-server or --bootstrap-controller must be specified.")
	}

	for _, t := range types {
		if !slices.Contains(entityTypes(), t) {
			return java.IllegalArgument("Invalid entity type " + t + ", the entity type must be one of " + strings.Join(entityTypes(), ", ") +
				" with a --bootstrap-server or --bootstrap-controller argument")
		}
	}

	usersAndClients := len(types) == 2 && slices.Contains(types, entityUsers) && slices.Contains(types, entityClients)
	switch {
	case len(types) == 0:
		return java.IllegalArgument("At least one entity type must be specified")
	case len(types) > 1 && !usersAndClients:
		return java.IllegalArgument("Only 'users' and 'clients' entity types may be specified together")
	case joptsimple.CountGiven(o.set, o.entityName, o.entityType, o.entityDefault) > 0 && o.hasShortcut():
		return java.IllegalArgument("--entity-{type,name,default} should not be used in conjunction with specific entity flags")
	}
	return nil
}

func (o *configsOptions) hasShortcut() bool {
	return slices.ContainsFunc(slices.Concat(o.shortcuts, o.defaults), func(f entityFlag) bool { return o.set.Has(f.option) })
}

// checkNames validates entity names that must have a certain format.
func (o *configsOptions) checkNames(req *configsRequest) error {
	for _, name := range req.names {
		switch entityType := req.types[0]; {
		case name == "": // the default entity
		case entityType == entityBrokers || entityType == entityLoggers:
			if _, err := strconv.ParseInt(name, 10, 32); err != nil {
				return java.IllegalArgument("The entity name for " + entityType + " must be a valid integer broker id, but it is: " + name)
			}
		case entityType == entityIPs:
			if _, err := net.LookupHost(name); err != nil {
				return java.IllegalArgument("The entity name for " + entityType + " must be a valid IP or resolvable host, but it is: " + name)
			}
		}
	}
	return nil
}

// hasDefault reports whether one of the entity types has a default entity.
func hasDefault(types []string) bool {
	return slices.ContainsFunc(types, func(t string) bool {
		return t == entityUsers || t == entityClients || t == entityBrokers || t == entityIPs
	})
}

func (o *configsOptions) checkDescribe(req *configsRequest) error {
	types := strings.Join(req.types, ",")
	if o.set.Has(o.entityDefault) && !hasDefault(req.types) {
		return java.IllegalArgument("--entity-default must not be specified with --describe of " + types)
	}
	if slices.Contains(req.types, entityLoggers) && !req.hasName() {
		return java.IllegalArgument("An entity name must be specified with --describe of " + types)
	}
	return nil
}

// hasName reports whether an entity other than the default one is named.
func (r *configsRequest) hasName() bool {
	return slices.ContainsFunc(r.names, func(name string) bool { return name != "" })
}

func (o *configsOptions) checkAlter(req *configsRequest) error {
	switch {
	case hasDefault(req.types) && len(req.names) == 0:
		return java.IllegalArgument("An entity-name or default entity must be specified with --alter of users, clients, brokers or ips")
	case !hasDefault(req.types) && !req.hasName():
		return java.IllegalArgument("An entity name must be specified with --alter of " + strings.Join(req.types, ","))
	case o.set.Has(o.add) && o.set.Has(o.addFile):
		return java.IllegalArgument("Only one of --add-config or --add-config-file must be specified")
	case joptsimple.CountGiven(o.set, o.add, o.addFile, o.remove) == 0:
		return java.IllegalArgument("At least one of --add-config, --add-config-file, or --delete-config must be specified with --alter")
	}
	return nil
}
