package vskafka

import (
	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/bench/operation"
)

// tlsBenchmark measures the cost of TLS with the loads of produce-1kb, fetch-catch-up and idle-connection-memory.
func tlsBenchmark() benchmark {
	const idle = 2000
	return benchmark{nodes: 1,
		rows: []benchmarkRow{
			{name: "tls-produce", desc: "produce over TLS, 16 × 1 KB", unit: "CPU s/GB"},
			{name: "tls-fetch", desc: "fetch over TLS, catch-up, 1 MiB fetches", unit: "CPU s/GB"},
			{name: "tls-connection-memory", desc: "memory per idle TLS connection", unit: "KiB", limit: 60, absolute: true},
		},
		cold: func(k brokers.Kind, dir string) ([]float64, error) {
			k = k.WithSharedSettings(1).WithTLS()
			var produce, fetch, memory float64
			err := k.Use(dir, func(b *brokers.Cluster) (err error) {
				b.Addr = load.TLS + b.Nodes[0].TLS
				memory, err = operation.IdleConnections(idle)(b)
				return err
			})
			if err != nil {
				return nil, err
			}
			err = k.Use(dir, func(b *brokers.Cluster) (err error) {
				plain := b.Addr
				// The first rounds warm up the JVM.
				for range 4 {
					b.Addr = load.TLS + b.Nodes[0].TLS
					if produce, err = operation.Producing(load.Produce{Conns: 2, InFlight: 5, Records: 16, Size: 1000, Bytes: 400e6,
						Acks: load.Leader})(b); err != nil {
						return err
					}
					if fetch, err = operation.Fetching(b); err != nil {
						return err
					}
					b.Addr = plain
					if err := b.RecreateTopic(); err != nil {
						return err
					}
				}
				return nil
			})
			return []float64{produce, fetch, memory}, err
		}}
}
