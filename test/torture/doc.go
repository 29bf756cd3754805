// Command torture runs a cluster of real processes under load and injects faults. Afterwards
// it checks whether any acknowledged record was lost, changed, duplicated or reordered
// (docs/testing.md).
//
//	torture -seconds 60 -seed 1 -faults kill,pause     one round (make torture)
//	torture -rounds 100 -parallel 3                    many, each with the next seed (make torture-long)
//
// A round prints each fault, what it did and whether it had an effect. It ends with one line:
// PASSED (exit code 0), FAILED (1) or INCONCLUSIVE (3), which means that too few faults had an
// effect or too few records were acknowledged. Exit code 2 is a problem of the test itself.
// The data of a round is kept unless it has passed.
//
// If run as root on Linux, each round has its own namespaces. So it can disconnect links and
// disks, and nothing is left behind however it ends. Otherwise it runs on loopback, without
// the faults that need namespaces.
package main
