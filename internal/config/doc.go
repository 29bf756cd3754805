// Package config knows every config key: its name, type, default, allowed values, one line of
// documentation, and whether it can be changed at run time. It reads server.properties,
// applies --override arguments, checks everything with Kafka's rules and messages, and turns
// the configs of topics, brokers and groups from the metadata log into typed settings.
//
// Invariants. The tables are those of the pinned Kafka release (a test compares them with a
// recording) plus brolga's own keys; they never change at run time. A value that was accepted
// once is accepted again. The text of an InvalidError is Kafka's and may be sent to clients.
//
// Concurrency. Tables and a loaded Static are read-only and may be shared. An Effective is a
// value: create a new one for new metadata.
//
// It deliberately opens no files (it gets a reader, and Sources for config.providers), stores
// nothing, does not know which room uses which key, and does not turn environment variables
// into properties.
package config
