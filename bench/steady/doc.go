// Package steady charts the latency, memory and file descriptors of brolga and Kafka under a steady load (make bench NAME=steady).
package steady
