// Package server implements kafka-server-start and kafka-server-stop.
package server
