// Package dump reads the files of stopped nodes: the logs of replicas and the metadata logs. It parses checkpoints with
// its own code, independently of the broker, and does not validate what it finds. Only Recover runs broker code and
// modifies files.
//
// A log is read up to the first incomplete batch, and only batches with a valid CRC are returned. A missing file is
// interpreted as a broker would interpret it. The files must not be modified while a function runs.
package dump
