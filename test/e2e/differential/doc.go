// Package differential sends generated sequences of requests to brolga and to Apache Kafka, and compares the responses and the resulting
// state. A difference fails the test unless differences.yaml lists it. See README.md.
package differential
