// Package service contains the servers that are Kafka clients: the console, the HTTP proxy, the schema registry and the table writer.
// They use the Kafka protocol even inside a broker's process, so each can also run alone. They never import broker.
// Code that a service shares with the commands belongs in client. Their settings and startup are in launch/services.
package service
