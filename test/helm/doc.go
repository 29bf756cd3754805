// Package helm tests the Helm chart in deploy/helm and the alerting rules (make release-check PART=helm).
//
// Helm installs the chart into a real control plane, which consists of etcd, kube-apiserver with the "restricted" Pod
// Security Standard enforced, and kube-controller-manager. In place of a scheduler and a kubelet, the tests run each pod
// that the controllers create as a Docker container, and report the results of its readiness probe.
package helm
