// Package health implements `brolga health`, the health check of one node.
package health
