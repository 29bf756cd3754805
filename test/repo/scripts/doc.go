// Package scripts tests the scripts that run the tests: tiers.sh, go-test.sh and stress.sh. Each test copies them to a small
// temporary repository with a lock of its own. The tests are skipped unless the machine has Linux, Git and the GNU tools.
//
// They run in make ci PART=integration, because make test could never cache their results.
package scripts
