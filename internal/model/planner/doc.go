// Package planner computes replica moves that balance a cluster, drain brokers or change a replication factor. It is a
// pure function of its input: it performs no I/O, and the same input always yields the same plan.
//
// Goals are pursued in order of priority, and a later goal does not undo an earlier one:
//
//  1. No replica stays on a draining broker, and each partition has the requested replication factor.
//  2. The replicas of a partition are spread over as many racks as possible.
//  3. Brokers host the same number of each topic's replicas, because traffic is usually concentrated in a few topics.
//  4. Brokers store the same number of bytes.
//  5. Brokers host the same number of replicas.
//  6. Brokers are the preferred leader of the same number of partitions, of each topic and then in total.
//
// Goals 3 to 6 are met if every broker is within 10% of its share, and nothing moves for a goal that is met. Otherwise
// the plan aims for 2%, so that ordinary growth does not call for another plan soon.
//
// # Invariants
//
//   - Only active brokers receive replicas, and only within their free space. Space that a plan frees is not counted,
//     so its moves may run in any order.
//   - Balancing never makes the rack spread of a partition worse.
//   - Pinned partitions and replicas on frozen brokers do not move.
package planner
