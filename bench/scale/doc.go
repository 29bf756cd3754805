// Package scale times a probe's writes while three nodes create, restart, expire and delete tens of thousands of partitions
// (make bench NAME=scale).
package scale
