// Package nodeinfo describes a node for brolga's own commands. It connects to a running cluster, loads the configuration that a
// server on this host would start with, finds local server processes, and reads the certificates of a node's endpoints.
package nodeinfo
