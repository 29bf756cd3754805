// Package vsbaseline compares brolga with the minimal broker of package baseline (make bench NAME=baseline). It prints a table with
// the rows of packages operation and scenario.
//
// For each operation, it alternates between the two brokers, starting a new process in an empty directory each time. It computes
// the ratio within each pair of runs and reports medians. A calibration (TCP echo and CRC) measures the machine's speed before,
// between and after the two runs. If the speed changes by more than 15%, the pair is discarded and repeated.
package vsbaseline
