// Package allfeatures has the tests that exist only for the cluster with every feature enabled (harness.StartEverything): that its
// features are in force, that reads are complete, and that nothing waits silently during an outage.
package allfeatures
