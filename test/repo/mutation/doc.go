// Command mutation checks that the tests catch known bugs. Run it from the root of the
// repository, with the names of some mutants or with none for all:
//
//	make mutants [MUTANTS="name..."]
//
// A mutant is a file test/repo/mutation/testdata/NAME.txt:
//
//	bug: One line that says what goes wrong.
//	file: internal/model/auth/plain.go
//	test: ./internal/model/auth TestPlain
//	-- old --
//	if onBehalf != "" && onBehalf != name {
//	-- new --
//	if false {
//
// The test may be a subtest, as in TestPlain/empty_name. An optional header "tags:" gives the
// build tags that it needs. More pairs of old and new sections may follow; a line
// "-- file: PATH --" before a pair switches to another file. Each old text, without its final
// newline, must occur exactly once in the file as the earlier pairs left it. A new text may be
// empty.
//
// The changed files are written to a temporary directory and passed to go test with -overlay in
// GOFLAGS, so binaries that the test builds have the bug too and the checkout is not modified.
// Tests run once, with BROLGA_TEST_FULL=1 and a fixed seed for property tests.
//
// A mutant is caught if its test passes without it, and fails or panics with it. A compile
// error, a test that is missing or skipped, and a run that is killed or times out are errors.
// The exit status is 0 only if every mutant is caught.
//
// # Configuration keys
//
//	make explore PART=keys [KEYS="key..."]
//
// checks that the tests of each configuration key fail when the key is ignored. They are the
// subtests of TestEveryKey in internal/broker/node and those in internal/broker/node/testdata/key_tests.txt.
// Each test binary is built once, with an overlay that makes package config ignore the key named in
// an environment variable. The result "validated" means that the test only detects that an invalid
// value is accepted, which is enough for keys whose only purpose is to reject a configuration.
package main
