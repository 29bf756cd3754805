// Package client contains what the commands and the services share as Kafka clients: connecting to a cluster, observing and
// administering it, and reading and writing records and their schemas. Code that parses a command line or serves HTTP does not belong
// here, and nothing here imports broker.
package client
