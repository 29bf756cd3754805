// Package release tests how builds get their version and, with the integration build tag, the files that make dist writes
// to dist/. The packages are installed in a container that runs systemd, never on the host. Run make release-check PART=packages.
package release
