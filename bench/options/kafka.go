package options

import "flag"

// Kafka holds the flags that locate Apache Kafka's broker. Their defaults are where make deps DEPS=kafka installs it.
type Kafka struct{ Jars, Logging string }

// NewKafka adds Kafka's flags to a set.
func NewKafka(flags *flag.FlagSet) *Kafka {
	k := &Kafka{}
	flags.StringVar(&k.Jars, "jars", "test/e2e/compat/java/target/broker", "directory of the Kafka broker JARs")
	flags.StringVar(&k.Logging, "logging", "test/e2e/compat/java/log4j2-broker.xml", "Log4j configuration for the Kafka broker")
	return k
}
