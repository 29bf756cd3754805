package messages

import (
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// formatterOptions control how the console consumers print records.
type formatterOptions struct {
	set *joptsimple.OptionSet
	// schemaTool is set for Confluent's tools, which are documented with --property and whose output is parsed as JSON.
	schemaTool bool

	formatter, property, formatterProperty              *joptsimple.Option
	formatterConfig, keyDeserializer, valueDeserializer *joptsimple.Option
}

const formatterPropertyText = "The properties to initialize the message formatter. Default properties include: \n" +
	" print.timestamp=true|false\n" +
	" print.key=true|false\n" +
	" print.offset=true|false\n" +
	" print.epoch=true|false\n" +
	" print.partition=true|false\n" +
	" print.headers=true|false\n" +
	" print.value=true|false\n" +
	" key.separator=<key.separator>\n" +
	" line.separator=<line.separator>\n" +
	" headers.separator=<headers.separator>\n" +
	" null.literal=<null.literal>\n" +
	" key.deserializer=<key.deserializer>\n" +
	" value.deserializer=<value.deserializer>\n" +
	" header.deserializer=<header.deserializer>\n" +
	"\nUsers can also pass in customized properties for their formatter; more specifically, users can pass in " +
	"properties keyed with 'key.deserializer.', 'value.deserializer.' and 'headers.deserializer.' prefixes to configure their deserializers."

func (o *formatterOptions) acceptFormatter(p *joptsimple.Parser, class, properties string) {
	o.formatter = p.Accepts("formatter", class).WithRequired("class").DefaultsTo("org.apache.kafka.tools.consumer.DefaultMessageFormatter")
	o.property = p.Accepts("property", "(DEPRECATED) "+properties+
		"\nThis option will be removed in a future version. Use --formatter-property instead.").WithRequired("prop")
	o.formatterProperty = p.Accepts("formatter-property", properties).WithRequired("prop")
	o.formatterConfig = p.Accepts("formatter-config", "Config properties file to initialize the message formatter. "+
		"Note that [formatter-property] takes precedence over this config.").WithRequired("config file")
	o.keyDeserializer = p.Accepts("key-deserializer",
		"The name of the class to use for deserializing keys.").WithRequired("deserializer for keys")
	o.valueDeserializer = p.Accepts("value-deserializer",
		"The name of the class to use for deserializing values.").WithRequired("deserializer for values")
}

// buildFormatter creates the formatter. An unknown class and unreadable properties are usage errors.
func (o *formatterOptions) buildFormatter(env *process.Env) (recordFormatter, error) {
	class, err := o.set.Value(o.formatter)
	if err != nil {
		return nil, err
	}

	// This formatter is discarded. As in Kafka's tool, an unknown class is reported before the properties are read.
	if _, err := newFormatter(env, class, connection.Props{}); err != nil {
		return nil, joptsimple.Usage("%s", err.Error())
	}

	props, err := o.formatterProps(env)
	if err != nil {
		return nil, joptsimple.Usage("%s", err.Error())
	}
	return newFormatter(env, class, props)
}

// formatterProps returns the formatter's properties. A property takes precedence over the deserializer option of the
// same name.
func (o *formatterOptions) formatterProps(env *process.Env) (connection.Props, error) {
	if o.set.Has(o.formatterProperty) && o.set.Has(o.property) {
		return nil, joptsimple.Usage("Options --property and --formatter-property cannot be specified together.")
	}
	if o.set.Has(o.property) {
		if !o.schemaTool {
			env.Outln("Option --property is deprecated and will be removed in a future version. Use --formatter-property instead.")
		}
		o.formatterProperty = o.property
	}

	props, err := connection.ReadPropsOption(o.set, o.formatterConfig)
	if err != nil {
		return nil, err
	}
	for key, opt := range map[string]*joptsimple.Option{"key.deserializer": o.keyDeserializer, "value.deserializer": o.valueDeserializer} {
		class, err := o.set.Value(opt)
		if err != nil {
			return nil, err
		}
		if class != "" {
			props[key] = class
		}
	}

	return props.Merge(joptsimple.ParseKeyValues(o.set.All(o.formatterProperty))), nil
}
