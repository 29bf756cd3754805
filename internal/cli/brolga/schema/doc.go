// Package schema implements `brolga schema`, a command-line client for any schema registry that has Confluent's REST API.
package schema
