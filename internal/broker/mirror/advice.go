package mirror

// Remedies that several messages share. A remedy must be safe in every state in which it can be printed, so one that can lose something
// says first what to stop and what to save, and names only the affected topic. remedies_test.go follows each of them.
const (
	// recopyAdvice must assume that the topic has the last copy of some records, and that consumers have moved to it.
	recopyAdvice = "to copy it again, stop its clients here, save the records and group offsets that the source lacks, and run " +
		"brolga topic delete TOPIC"
	// failoverAdvice must assume that the source is still in use.
	failoverAdvice = "to continue with the copy, which gets no further records, stop its clients in the source and run " +
		"brolga mirror failover NAME --topics TOPIC"
	reverseAdvice = "repeat brolga mirror create NAME --reverse with the same options"
	// An abort by offset ends a transaction in one partition, and its producer can still commit the others.
	transactionAdvice = "wait until it ends; if its producer is gone, run kafka-transactions forceTerminateTransaction --transactionalId ID " +
		"in the source; abort by offset only what kafka-transactions find-hanging lists for a super user"
	rewindAdvice = "stop it and run brolga group reset-offsets GROUP --topic TOPIC --to-earliest, or it may skip its queued records"
	statusAdvice = "run brolga mirror status NAME to see the mirror's topics and their remedies"
)
