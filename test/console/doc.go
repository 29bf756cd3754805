// Package console tests the web console of the built executable in a real browser: Debian's
// Chromium, driven by Playwright. The tests are in browser/*.test.mjs. The Go code starts a
// broker, fills it, does what the tests request meanwhile (send many messages, stop and
// restart a broker), and reports each of them as a subtest. Tests that mostly wait run in
// parallel; those that measure run alone.
//
//	CONSOLE_SCREENSHOTS=dir make test-browser   stores a picture of every page
//	CONSOLE_LONG=1 make test-browser            100,000 messages in 60 s instead of 20 s, real frame rates,
//	                                            300 ms until a page is ready
package console
