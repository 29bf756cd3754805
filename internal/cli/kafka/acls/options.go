package acls

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// aclOptions are the options of kafka-acls.
type aclOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	bootstrap, controller, commandConfig      *joptsimple.Option
	add, remove, list                         *joptsimple.Option
	topic, cluster, group, transactionalID    *joptsimple.Option
	token, user, patternType                  *joptsimple.Option
	operation, producer, consumer, idempotent *joptsimple.Option
	allowed, denied, allowHost, denyHost      *joptsimple.Option
	principal, force                          *joptsimple.Option
}

func newACLOptions() *aclOptions {
	p := joptsimple.NewParser()
	o := &aclOptions{parser: p}
	const servers = "A list of host/port pairs to use for establishing the connection to the Kafka cluster. " +
		"This list should be in the form host1:port1,host2:port2,... This config is required for acl management using admin client API."

	o.bootstrap = p.Accepts("bootstrap-server", servers).WithRequired("server to connect to")
	o.controller = p.Accepts("bootstrap-controller", servers).WithRequired("controller to connect to")
	o.commandConfig = p.Accepts("command-config",
		"A property file containing configs to be passed to Admin Client.").WithOptional("command-config")

	o.add = p.Accepts("add", "Indicates you are trying to add ACLs.")
	o.remove = p.Accepts("remove", "Indicates you are trying to remove ACLs.")
	o.list = p.Accepts("list",
		"List ACLs for the specified resource, use --topic <topic> or --group <group> or --cluster to specify a resource.")
	o.force = p.Accepts("force", "Assume Yes to all queries and do not prompt.")

	o.acceptResources(p)
	o.acceptPrincipals(p)

	o.operation = p.Accepts("operation", "Operation that is being allowed or denied. Valid operation names are: \n\t"+
		strings.Join(aclOperationNames(), "\n\t")+"\n").WithRequired("").DefaultsTo("All")
	o.producer = p.Accepts("producer",
		"Convenience option to add/remove ACLs for producer role. This will generate ACLs that allows WRITE,DESCRIBE and CREATE on topic.")
	o.consumer = p.Accepts("consumer",
		"Convenience option to add/remove ACLs for consumer role. This will generate ACLs that allows READ,DESCRIBE on topic and READ on group.")
	o.idempotent = p.Accepts("idempotent",
		"Enable idempotence for the producer. This should be used in combination with the --producer option. "+
			"Note that idempotence is enabled automatically if the producer is authorized to a particular transactional-id.")
	return o
}

func (o *aclOptions) acceptResources(p *joptsimple.Parser) {
	o.topic = p.Accepts("topic", "topic to which ACLs should be added or removed. A value of '*' indicates ACL should apply to all topics.").
		WithRequired("topic")
	o.cluster = p.Accepts("cluster", "Add/Remove cluster ACLs.")
	o.group = p.Accepts("group", "Consumer Group to which the ACLs should be added or removed. "+
		"A value of '*' indicates the ACLs should apply to all groups.").WithRequired("group")
	o.transactionalID = p.Accepts("transactional-id", "The transactionalId to which ACLs should be added or removed. "+
		"A value of '*' indicates the ACLs should apply to all transactionalIds.").WithRequired("transactional-id")
	o.token = p.Accepts("delegation-token", "Delegation token to which ACLs should be added or removed. "+
		"A value of '*' indicates ACL should apply to all tokens.").WithRequired("delegation-token")
	o.user = p.Accepts("user-principal", "Specifies a user principal as a resource in relation with the operation. "+
		"For instance one could grant CreateTokens or DescribeTokens permission on a given user principal.").WithRequired("user-principal")
	o.patternType = p.Accepts("resource-pattern-type", "The type of the resource pattern or pattern filter. "+
		"When adding acls, this should be a specific pattern type, e.g. 'literal' or 'prefixed'. "+
		"When listing or removing acls, a specific pattern type can be used to list or remove acls from specific resource patterns, "+
		"or use the filter values of 'any' or 'match', where 'any' will match any pattern type, but will match the resource name exactly, "+
		"where as 'match' will perform pattern matching to list or remove all acls that affect the supplied resource(s). "+
		"WARNING: 'match', when used in combination with the '--remove' switch, should be used with care.").
		WithRequired("").OfType("ANY|MATCH|LITERAL|PREFIXED").DefaultsTo("LITERAL")
}

func (o *aclOptions) acceptPrincipals(p *joptsimple.Parser) {
	o.allowed = p.Accepts("allow-principal",
		"principal is in principalType:name format. Note that principalType must be supported by the Authorizer being used. "+
			"For example, User:'*' is the wild card indicating all users.").WithRequired("allow-principal")
	o.denied = p.Accepts("deny-principal",
		"principal is in principalType:name format. By default anyone not added through --allow-principal is denied access. "+
			"You only need to use this option as negation to already allowed set. "+
			"Note that principalType must be supported by the Authorizer being used. "+
			"For example if you wanted to allow access to all users in the system but not test-user you can define an "+
			"ACL that allows access to User:'*' "+
			"and specify --deny-principal=User:test@EXAMPLE.COM. AND PLEASE REMEMBER DENY RULES TAKES PRECEDENCE OVER ALLOW RULES.").
		WithRequired("deny-principal")
	o.principal = p.Accepts("principal", "List ACLs for the specified principal. principal is in principalType:name format. "+
		"Note that principalType must be supported by the Authorizer being used. Multiple --principal option can be passed.").
		WithOptional("principal")
	o.allowHost = p.Accepts("allow-host", "Host from which principals listed in --allow-principal will have access. "+
		"If you have specified --allow-principal then the default for this option will be set to '*' which allows access from all hosts.").
		WithRequired("allow-host")
	o.denyHost = p.Accepts("deny-host", "Host from which principals listed in --deny-principal will be denied access. "+
		"If you have specified --deny-principal then the default for this option will be set to '*' which denies access from all hosts.").
		WithRequired("deny-host")
}

// parse parses a command line and rejects invalid option combinations, in the same order as Kafka's tool.
func (o *aclOptions) parse(env *process.Env, args []string) (err error) {
	if o.set, err = o.parser.Read(env, args, "This tool helps to manage acls on kafka."); err != nil {
		return err
	}

	has := o.set.Has
	switch {
	case has(o.bootstrap) && has(o.controller):
		return joptsimple.Usage("Only one of --bootstrap-server or --bootstrap-controller must be specified")
	case !has(o.bootstrap) && !has(o.controller):
		return joptsimple.Usage("One of --bootstrap-server or --bootstrap-controller must be specified")
	case joptsimple.CountGiven(o.set, o.add, o.remove, o.list) != 1:
		return joptsimple.Usage("Command must include exactly one action: --list, --add, --remove. ")
	}

	// The first option of each row excludes the others.
	for _, conflicting := range [][]*joptsimple.Option{
		{o.list, o.producer, o.consumer, o.allowHost, o.allowed, o.denyHost, o.denied},
		{o.producer, o.operation, o.denied, o.denyHost},
		{o.consumer, o.operation, o.denied, o.denyHost},
	} {
		if err := joptsimple.RejectOptions(o.set, conflicting[0], conflicting[1:]...); err != nil {
			return err
		}
	}

	hasConsumerResources := has(o.topic) && has(o.group)
	hasProducerResources := has(o.cluster) || has(o.transactionalID)
	switch {
	case has(o.principal) && !has(o.list):
		return joptsimple.Usage("The --principal option is only available if --list is set")
	case has(o.producer) && !has(o.topic):
		return joptsimple.Usage("With --producer you must specify a --topic")
	case has(o.idempotent) && !has(o.producer):
		return joptsimple.Usage("The --idempotent option is only available if --producer is set")
	case has(o.consumer) && (!hasConsumerResources || (hasProducerResources && !has(o.producer))):
		return joptsimple.Usage("With --consumer you must specify a --topic and a --group and no --cluster or " +
			"--transactional-id option should be specified.")
	}
	return nil
}

// patterns returns the resource patterns that the options select. If required is true, selecting none is an error.
func (o *aclOptions) patterns(required bool) ([]aclPattern, error) {
	patternType, err := o.givenPatternType()
	if err != nil {
		return nil, err
	}

	var all []aclPattern
	take := func(resourceType kmsg.ACLResourceType, option *joptsimple.Option) {
		for _, name := range o.set.All(option) {
			// Kafka's tool trims the other names, but not transactional IDs.
			if resourceType != kmsg.ACLResourceTypeTransactionalId {
				name = strings.TrimSpace(name)
			}
			if p := (aclPattern{resourceType, name, patternType}); !slices.Contains(all, p) {
				all = append(all, p)
			}
		}
	}

	take(kmsg.ACLResourceTypeTopic, o.topic)
	// As in Kafka's tool, --cluster is ignored unless the pattern type is literal.
	if (patternType == kmsg.ACLResourcePatternTypeLiteral && o.set.Has(o.cluster)) || o.set.Has(o.idempotent) {
		all = append(all, clusterPattern)
	}
	take(kmsg.ACLResourceTypeGroup, o.group)
	take(kmsg.ACLResourceTypeTransactionalId, o.transactionalID)
	take(kmsg.ACLResourceTypeDelegationToken, o.token)
	take(kmsg.ACLResourceTypeUser, o.user)

	if len(all) == 0 && required {
		return nil, joptsimple.Usage("You must provide at least one resource: " +
			"--topic <topic> or --cluster or --group <group> or --delegation-token <Delegation Token ID>")
	}
	return all, nil
}

// givenPatternType returns the value of --resource-pattern-type.
func (o *aclOptions) givenPatternType() (kmsg.ACLResourcePatternType, error) {
	text, err := o.set.Value(o.patternType)
	if err != nil {
		return 0, err
	}

	for _, p := range []kmsg.ACLResourcePatternType{
		kmsg.ACLResourcePatternTypeAny, kmsg.ACLResourcePatternTypeMatch, kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLResourcePatternTypePrefixed,
	} {
		if strings.EqualFold(p.String(), text) {
			return p, nil
		}
	}
	return 0, &joptsimple.OptionError{
		Class: "joptsimple.OptionArgumentConversionException", Text: "Cannot parse argument '" + text + "' of option resource-pattern-type",
	}
}

// principals returns the values of an option, each of which must have the form type:name.
func (o *aclOptions) principals(option *joptsimple.Option) ([]string, error) {
	var all []string
	for _, p := range o.set.All(option) {
		if p = strings.TrimSpace(p); !strings.Contains(p, ":") {
			return nil, java.IllegalArgument("expected a string in format principalType:principalName but got " + p)
		}
		if !slices.Contains(all, p) {
			all = append(all, p)
		}
	}
	return all, nil
}

// hosts returns the values of a host option, or the wildcard if the option is absent.
func (o *aclOptions) hosts(option *joptsimple.Option) []string {
	if !o.set.Has(option) {
		return []string{"*"}
	}
	var all []string
	for _, h := range o.set.All(option) {
		if h = strings.TrimSpace(h); !slices.Contains(all, h) {
			all = append(all, h)
		}
	}
	return all
}

// entries returns the entries that the options describe, for each of the given operations.
func (o *aclOptions) entries(operations ...aclOperation) ([]aclEntry, error) {
	var all []aclEntry
	for _, side := range []struct {
		principals, hosts *joptsimple.Option
		permission        kmsg.ACLPermissionType
	}{
		{o.allowed, o.allowHost, kmsg.ACLPermissionTypeAllow},
		{o.denied, o.denyHost, kmsg.ACLPermissionTypeDeny},
	} {
		principals, err := o.principals(side.principals)
		if err != nil {
			return nil, err
		}
		for _, p := range principals {
			for _, op := range operations {
				for _, host := range o.hosts(side.hosts) {
					all = append(all, aclEntry{p, host, op, side.permission})
				}
			}
		}
	}
	return all, nil
}

// operations returns the distinct values of --operation, or ALL without it. An unknown name yields 0, which no resource type
// supports.
func (o *aclOptions) operations() []aclOperation {
	var all []aclOperation
	names := o.set.All(o.operation)
	if len(names) == 0 {
		names = []string{"All"}
	}

	for _, name := range names {
		if op := aclOperationOf(strings.TrimSpace(name)); !slices.Contains(all, op) {
			all = append(all, op)
		}
	}
	return all
}

// rules returns the entries for each selected resource: either the explicit operations, or those implied by --producer
// and --consumer.
func (o *aclOptions) rules() ([]aclRules, error) {
	patterns, err := o.patterns(true)
	if err != nil {
		return nil, err
	}

	var all []aclRules
	for _, pattern := range patterns {
		var operations []aclOperation
		switch {
		case !o.set.Has(o.producer) && !o.set.Has(o.consumer):
			operations = o.operations()
		case pattern.resourceType == kmsg.ACLResourceTypeTopic:
			if o.set.Has(o.producer) {
				operations = append(operations, aclWrite, aclDescribe, aclCreate)
			}
			if o.set.Has(o.consumer) {
				operations = append(operations, aclRead)
				if !o.set.Has(o.producer) {
					operations = append(operations, aclDescribe)
				}
			}
		case pattern.resourceType == kmsg.ACLResourceTypeTransactionalId && o.set.Has(o.producer):
			operations = []aclOperation{aclWrite, aclDescribe}
		case pattern == clusterPattern && o.set.Has(o.idempotent):
			operations = []aclOperation{aclIdempotentWrite}
		case pattern.resourceType == kmsg.ACLResourceTypeGroup && o.set.Has(o.consumer):
			operations = []aclOperation{aclRead}
		default:
			continue // the given roles need no ACL on this resource
		}

		entries, err := o.entries(operations...)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if valid := aclOperationsOf(pattern.resourceType); !slices.Contains(valid, e.operation) {
				return nil, joptsimple.Usage("ResourceType %s only supports operations %s", pattern.resourceType, joinACLOperations(valid))
			}
		}
		all = append(all, aclRules{pattern, entries})
	}
	return all, nil
}
