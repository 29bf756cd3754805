// Package budget limits the memory of the records that a process has fetched and decompressed, and divides it among users.
package budget
