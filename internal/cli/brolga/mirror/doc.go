// Package mirror implements `brolga mirror`.
//
// Most subcommands call the Admin API, because the brokers run the mirror. The other four are Kafka clients of both clusters.
// assess and verify do not rely on the brokers' view of the source, and copy-access and copy-back need permissions in the source
// that the brokers must not have.
//
// Every subcommand can be interrupted and repeated.
package mirror
