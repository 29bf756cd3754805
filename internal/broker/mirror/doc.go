// Package mirror copies topics and group offsets from another cluster, at the same offsets. It also copies topic configs, promotes
// the copies, and fails over and back.
//
// Every broker has a Manager. For each mirror, its copier assigns the partitions that the broker leads to one fetcher per source
// broker. One broker also runs each mirror's coordinator, which discovers topics and copies offsets, and serves the operations that
// need the source, such as promotion. All time and I/O are injected, so the package runs in the simulator. See DESIGN.md.
package mirror
