// Package packaging groups the tests of what a release ships: the container image, the Helm chart, the archives and packages, and the
// test brokers for other languages. test/README.md says what each suite proves and how to run it.
package packaging
