// Package connection connects a tool to a cluster. It reads Java client properties, sets up TLS
// and SASL, and prints the warnings that Java's clients print.
package connection
