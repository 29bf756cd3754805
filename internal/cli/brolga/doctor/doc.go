// Package doctor implements brolga doctor, which diagnoses the health, connectivity, safety and capacity of a running
// cluster or of a configuration file.
package doctor
