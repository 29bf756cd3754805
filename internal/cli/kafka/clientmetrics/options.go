package clientmetrics

import (
	"cmp"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
)

// options are the options of kafka-client-metrics.
type options struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	bootstrap, commandConfig      *joptsimple.Option
	alter, delete, describe, list *joptsimple.Option
	name, generateName            *joptsimple.Option
	interval, match, metrics      *joptsimple.Option
}

func newOptions() *options {
	p := joptsimple.NewParser()
	o := &options{parser: p}
	o.bootstrap = p.Accepts("bootstrap-server", "REQUIRED: The Kafka server to connect to.").WithRequired("server to connect to")
	o.commandConfig = p.Accepts("command-config", "Property file containing configs to be passed to Admin Client.").
		WithRequired("command config property file")

	o.alter = p.Accepts("alter", "Alter the configuration for the client metrics resource.")
	o.delete = p.Accepts("delete", "Delete the configuration for the client metrics resource.")
	o.describe = p.Accepts("describe", "List configurations for the client metrics resource.")
	o.list = p.Accepts("list", "List the client metrics resources.")

	o.name = p.Accepts("name", "Name of client metrics configuration resource.").WithRequired("name")
	o.generateName = p.Accepts("generate-name", "Generate a UUID to use as the name.")
	o.interval = p.Accepts("interval", "The metrics push interval in milliseconds.\nLeave empty to reset the interval.").
		WithRequired("push interval")
	o.match = p.Accepts("match", "Matching selector 'k1=v1,k2=v2'. The following is a list of valid selector names: \n"+
		"\tclient_id\n\tclient_instance_id\n\tclient_software_name\n\tclient_software_version\n\tclient_source_address\n\tclient_source_port").
		WithRequired("k1=v1,k2=v2")
	o.metrics = p.Accepts("metrics", "Telemetry metric name prefixes 'm1,m2'.").WithRequired("m1,m2")
	return o
}

// check validates the combination of options.
func (o *options) check() error {
	if joptsimple.CountGiven(o.set, o.alter, o.delete, o.describe, o.list) != 1 {
		return joptsimple.Usage("Command must include exactly one action: --alter, --delete, --describe or --list.")
	}
	if !o.set.Has(o.bootstrap) {
		return java.IllegalArgument("--bootstrap-server must be specified.")
	}

	if err := cmp.Or(
		joptsimple.RejectOptions(o.set, o.delete, o.generateName, o.interval, o.match, o.metrics),
		joptsimple.RejectOptions(o.set, o.describe, o.generateName, o.interval, o.match, o.metrics),
		joptsimple.RejectOptions(o.set, o.list, o.name, o.generateName, o.interval, o.match, o.metrics),
	); err != nil {
		return err
	}

	if o.set.Has(o.alter) && o.set.Has(o.name) == o.set.Has(o.generateName) {
		return java.IllegalArgument("One of --name or --generate-name must be specified with --alter.")
	}
	if o.set.Has(o.delete) && !o.set.Has(o.name) {
		return java.IllegalArgument("A client metrics resource name must be specified with --delete.")
	}

	interval, err := o.set.Value(o.interval)
	if err != nil || interval == "" {
		return err
	}
	if _, err := java.ParseInt32(interval); err != nil {
		return java.IllegalArgument("Invalid interval value. Enter an integer, or leave empty to reset.")
	}
	return nil
}
