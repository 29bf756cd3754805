// Package tiering tests tiered storage end to end, with broker processes, real clients and a real S3 server. The tests
// have the build tag integration. test/fault/simulator and the store fault of test/fault/torture cover crashes at arbitrary moments.
package tiering
