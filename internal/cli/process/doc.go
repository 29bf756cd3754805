// Package process provides a tool's process environment: standard streams, clock, signals and exit codes.
package process
