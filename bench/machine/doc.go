// Package machine describes the machine that runs the benchmarks and measures its speed, so that a benchmark can discard the
// measurements during which other activity changed that speed. It also confines programs to some of the CPUs.
package machine
