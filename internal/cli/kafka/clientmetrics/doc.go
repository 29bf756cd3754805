// Package clientmetrics implements kafka-client-metrics, which manages the subscriptions of client telemetry (KIP-714).
package clientmetrics
