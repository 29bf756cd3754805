// Package operation defines the benchmarks of single operations, such as producing, fetching and starting up. Each is one row of
// a results table, and can be measured against any kind of broker or in alternating pairs against two.
package operation
