// Package host runs a service, such as the console or the schema registry, either in a broker or on its own.
//
// A [Service] declares its settings and has a function that starts it. That function receives a [Host], which provides what all services
// need: the validated [Settings], the listeners, TLS, logins, the audit log, the metrics, a Kafka client, and an orderly shutdown.
//
//	                   standalone: Service.Command                  in a broker: Broker.Serve
//	settings           a properties file, variables and flags       the broker's configuration
//	TLS                ssl.*                                        listener.name.NAME.ssl.*
//	Kafka client       bootstrap.servers and client.*               the node's own identity
//	logins and ACLs    verified by the brokers                      verified by this node
//	audit, metrics     audit.log.file and metrics.listener          the node's
//	a port in use      an error                                     a warning, because the broker must keep running
//
// Package services declares the four services.
//
// # Invariants
//
// A service rejects an unknown setting that may be a protection, also in a broker. Config providers are resolved once, at startup, and
// only in what the operator has configured.
//
// # Concurrency
//
// One goroutine starts and closes a Host. After the start, its fields and those of its Broker do not change.
package host
