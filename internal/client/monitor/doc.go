// Package monitor contains the packages that observe a cluster: sampler polls it and computes lag and findings, and history stores its
// events and charts.
package monitor
