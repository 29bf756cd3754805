// Package runbook executes the commands of the operations guide and the runbook against real processes.
//
// Each server is a directory and a loopback address. testdata/servers.sh replaces the commands that need real servers,
// such as ssh and sudo, and the test plays the part of systemd.
package runbook
