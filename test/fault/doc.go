// Package fault groups the suites that inject faults: crashes, broken disks and networks, hostile clients and long loads.
// test/README.md says what each suite proves and how to run it.
package fault
