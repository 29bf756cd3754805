// Command torture runs a cluster of real processes under load, injects faults, and then checks that no acknowledged
// record was lost, modified, duplicated or reordered. See test/README.md.
//
//	torture -seconds 60 -seed 1 -faults kill,pause     one round (make torture)
//	torture -rounds 100 -parallel 3                    rounds with consecutive seeds (make torture ROUNDS=100)
//
// A round prints each fault and whether it took effect. The last line gives the result: PASSED (exit code 0), FAILED
// (1), ERROR (2) or INCONCLUSIVE (3). ERROR means that the harness itself failed. INCONCLUSIVE means that too few
// faults took effect or too few records were acknowledged. The round's data is kept unless it passed.
//
// When run as root on Linux, each round gets its own namespaces, which allow network and disk faults and guarantee
// cleanup however the round exits. Otherwise it runs on loopback, without the faults that require namespaces.
package main
