// Package cmdline parses the command lines of brolga console, brolga schema-registry and brolga kubernetes.
package cmdline
