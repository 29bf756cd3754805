// Package storage contains the logs on disks and in object stores, with their formats and recovery. Brokers use them, and so do the tools
// that work on files or backups without a broker. Replication and request handling belong in broker.
package storage
