// Package helm tests the Helm chart in deploy/helm and the alerting rules (make release-check PART=helm).
//
// Each test installs the chart into its own namespace of a real Kubernetes cluster, with the "restricted" Pod Security Standard
// enforced. The tests drain nodes, so they use only the cluster in BROLGA_TEST_KUBECONFIG, and never the user's current context.
// scripts/kubernetes.sh starts a disposable cluster, and test/README.md says what another one must provide.
package helm
