// Package cmdline has helpers for the options of brolga console, brolga schema-registry and brolga kubernetes.
package cmdline
