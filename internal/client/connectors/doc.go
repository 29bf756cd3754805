// Package connectors is a client for the Kafka Connect REST API.
//
// Connect does not authorize Kafka principals, so the caller is responsible for access control.
package connectors
