// Package monitoring compares the request metrics with what a client measures, and checks with a real Prometheus that the alerting
// rules fire under their faults, stay silent during maintenance, and have their series in every deployment.
package monitoring
