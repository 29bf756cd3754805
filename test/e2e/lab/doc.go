// Package lab runs the hands-on Kafka lab with realistic input: part C (the command line), part D (consumer groups and
// committed offsets) and part E (replication). It runs brolga's tools and Apache Kafka's against the same kind of
// broker and compares their output.
//
// With COMPAT_TARGET=kafka, the broker is Apache Kafka. testdata/opticks.txt is the beginning of Newton's Opticks
// (1730), which is in the public domain.
package lab
