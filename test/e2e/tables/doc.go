// Package tables checks that independent query engines find exactly the committed records of a topic in its Iceberg table. The
// schemas, their encoded values and the expected columns are generated without package schema. Its benchmarks run in
// `make bench NAME=tables`.
package tables
