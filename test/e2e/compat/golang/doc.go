// Package golang contains a program that uses the client libraries kafka-go and sarama for
// tests. It supports some of the commands described in test/framework/harness/driver.go.
// scripts/deps.sh builds it with driver.mod, so that brolga does not depend on these
// libraries, and with driver-old.mod for an old release of sarama.
package golang
