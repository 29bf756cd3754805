// Package schemaclient is the schema registry client of the console, the tools and broker-side validation. It works
// with any registry that has Confluent's REST API.
//
// [Client] adds parsed and cached schemas to franz-go's client, and decodes and encodes records in Confluent's wire
// format. [Checker] reports which records a new schema could not read.
package schemaclient
