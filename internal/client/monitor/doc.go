// Package monitor contains the packages that observe a cluster: sampler polls it and computes lag, healthcheck probes its brokers, history
// stores its events and charts, and notify posts its findings to a webhook.
package monitor
