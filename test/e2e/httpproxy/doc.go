// Package httpproxy tests the HTTP proxy as a process: with a third-party client of Confluent's API, curl and Chromium while brokers
// and proxies are killed, and in front of a secured Apache Kafka. It also has the proxy's benchmarks.
package httpproxy
