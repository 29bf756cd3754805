// Command bench measures brolga against the least that a broker can do in Go
// (package floor), side by side on the same machine in the same minute.
//
//	bench [-brolga bin/brolga] [-pairs 5] [row …]   the table (make bench)
//	bench kafka [-pairs 5] [-warm 1m] [row …]       beside Apache Kafka (make bench-kafka)
//	bench guard                                     compares with baseline.json (make bench-guard)
//	bench guard -record [-pairs 5]                  prints a new baseline.json
//	bench floor -addr HOST:PORT -dir DIR            the floor itself (-leader: a follower)
//
// For each row, bench runs the two brokers alternately, A B A B, each time as a new process with
// an empty directory, and compares the CPU time of the processes. What counts is the ratio within
// a pair; the table shows medians. Before, between and after the two, a calibration (TCP echo and
// CRC) measures the speed of the machine. If it changes by more than calibrationTolerance, the
// pair is dropped and repeated.
//
// Rows with three brokers run three processes of each kind and add up their CPU time. The first
// one leads every partition that is written to, and the others replicate it.
//
// The rows of a scenario need a special state instead: ten thousand partitions, a thousand group
// members, gigabytes of log after kill -9, a compaction, a leader that fails. They have bounds of
// their own and, where possible, a floor that does the same work.
//
// kafka measures every row alternately with brolga, Apache Kafka and, where possible, the floor.
// Both brokers keep running for all rows with one broker, and then both clusters for those with
// three. Each measurement begins with a new topic, and the JVMs are warmed up before the first.
// Rows about starts and failures begin with empty directories.
//
// guard compares a few rows with the ratios in baseline.json. It fails if a row is clearly worse
// in two of three rounds.
package main
