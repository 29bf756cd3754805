// Package machine describes the machine that runs the benchmarks and measures its speed. It also confines programs to some of the
// CPUs, and sets up a slow disk or network for them.
package machine
