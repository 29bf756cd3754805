// Command churn stresses a large KIP-848 consumer group whose members continually join, leave and crash (make churn).
//
//	churn [-brolga bin/brolga] [-members 500] [-changes 200] [-minutes 2] [-seed 1]
//
// A change is a member joining, leaving or crashing. One in five departures is a crash, which the broker detects only
// when the session times out. Each member commits the offsets that it has consumed. The command checks that:
//
//   - no committed offset is lost or decreases, and no committed record is consumed again;
//   - the group is stable within twice the session timeout after the last change;
//   - each partition then has exactly one owner, according to both the broker and the members.
//
// The command starts its own broker with the default group settings.
package main
