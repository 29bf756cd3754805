package records

// RedriveGroupPrefix is the prefix of the groups in which the console tracks redriven dead letters. No consumer joins
// these groups, so Groups omits them.
const RedriveGroupPrefix = "sent-back."

// RedriveProtocolType is the protocol type with which a redrive joins such a group to lock it.
const RedriveProtocolType = "brolga-redrive"
