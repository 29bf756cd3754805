// Package features implements `bench features`, which looks for slow features. It times each feature through each interface that has it,
// at two sizes a hundred times apart, and beside another program where one does the same job.
//
// A suite is a kind of input, such as many records or many topics, with the rows that use it. Each suite and size gets a new cluster of
// three brokers, the first of which also runs the console, the schema registry and the HTTP proxy. A row is prepared, timed once and
// then checked. It has figures only if its check passes. The rows of a suite do not depend on each other, so any can be selected.
//
// The client's CPU time is that of the commands and of this process, which sends the HTTP requests. The servers' includes whatever they
// do in the background. flags.go has the rules by which a row is flagged.
//
// To add a feature, add a row to one of the suite_*.go files. A row's commands and URLs can use these variables:
//
//	$N, $I       the size of the input, and the index in forEach and writeEach
//	$NAME        a name that no other row uses, for its topics and groups
//	$BROKERS     the bootstrap address
//	$CONSOLE     the console's API for the cluster
//	$PROXY, $REGISTRY, $METRICS
package features
