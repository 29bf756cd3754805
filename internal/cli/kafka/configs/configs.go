package configs

import (
	"errors"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Run runs kafka-configs, which shows and changes quotas, SCRAM credentials and the
// dynamic configuration of topics, brokers, groups and so on.
func Run(env *process.Env, args []string) int {
	opts := newConfigsOptions()
	var err error
	if opts.set, err = opts.parser.Parse(args); err != nil {
		env.Errln(err.Error())
		return 1
	}

	request, err := opts.check(env, args)
	if err == nil {
		err = opts.run(env, request)
	}
	if err == nil {
		return 0
	}

	var exit *process.ExitError
	var usageErr *joptsimple.UsageError
	if errors.As(err, &exit) || errors.As(err, &usageErr) {
		return opts.parser.Stop(env, err)
	}
	if !plainMessage(err) {
		env.Errln("Error while executing config command with args '" + strings.Join(args, " ") + "'")
		env.Errln(java.ExceptionLine(err))
		return 1
	}
	env.Errln(err.Error())
	return 1
}

// plainMessage reports whether Kafka's tool prints only the message of an error. That is the case for the tool's own
// validation errors, but not for wrapped broker errors.
func plainMessage(err error) bool {
	var o *joptsimple.OptionError
	if errors.As(err, &o) {
		return true
	}
	switch java.ExceptionClass(err) {
	case "java.lang.IllegalArgumentException",
		java.ErrorsPackage + "UnsupportedVersionException",
		java.ErrorsPackage + "InvalidConfigurationException",
		java.ErrorsPackage + "InvalidTopicException":
		return true
	}
	return false
}

// configsTool holds the state of one invocation of kafka-configs.
type configsTool struct {
	*configsOptions
	*configsRequest
	env    *process.Env
	admin  *adminclient.Client      // connected to the brokers or, with --bootstrap-controller, to the first controller
	quorum *adminclient.Controllers // set with --bootstrap-controller
}

func (o *configsOptions) run(env *process.Env, request *configsRequest) error {
	props, err := connection.LoadPropsOption(o.set, o.commandConfig)
	if err != nil {
		return err
	}

	tool := &configsTool{configsOptions: o, configsRequest: request, env: env}
	if err := tool.open(props); err != nil {
		return err
	}
	defer tool.Close()

	if o.set.Has(o.describe) {
		return tool.describeEntities()
	}
	if len(tool.types) != len(tool.names) {
		return java.IllegalArgument("An entity name must be specified for every entity type")
	}
	return tool.alterEntity()
}

func (t *configsTool) open(props connection.Props) error {
	if t.set.Has(t.controller) {
		address, err := t.set.Value(t.controller)
		if err != nil {
			return err
		}
		if t.quorum, err = adminclient.OpenControllers(t.env, props, address); err != nil {
			return err
		}
		t.admin = t.quorum.First
		return nil
	}

	address, err := t.set.Value(t.bootstrap)
	if err != nil {
		return err
	}
	t.admin, err = adminclient.New(t.env, props, address)
	return err
}

func (t *configsTool) Close() {
	if t.quorum != nil {
		t.quorum.Close()
	} else {
		t.admin.Close()
	}
}

// requireBrokers returns an error if the tool is connected to controllers, which do not
// support the call.
func (t *configsTool) requireBrokers() error {
	if t.quorum == nil {
		return nil
	}
	return &java.Exception{Class: java.ErrorsPackage + "UnsupportedEndpointTypeException", Code: wire.UnsupportedEndpointType,
		Text: "This Admin API is not yet supported when communicating directly with the controller quorum."}
}
