// Package console tests the web console of the built executable in Chromium, driven by Playwright. The tests are in
// browser/*.test.mjs. The Go code starts and populates a broker, performs actions that the tests request (produce
// records, restart the broker), and reports each browser test as a subtest. Tests run in parallel unless they measure
// performance.
//
// make release-check PART=browser runs all of them. With CONSOLE_SCREENSHOTS=dir, it saves a screenshot of every page. With
// CONSOLE_LONG=1, it tails 100,000 records for 60 s instead of 20 s, checks frame rates, and limits page load to 300 ms.
package console
