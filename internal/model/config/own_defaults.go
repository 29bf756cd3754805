package config

import "strconv"

// AutomaticDefault stands for a default that is not one fixed value. The key's description explains it.
const AutomaticDefault = "automatic"

// OwnDefault returns what applies while a broker key and its related keys are not set, or "" if that is the key's Def.Default.
//
// Def.Default is Kafka's default, because DescribeConfigs reports it and tools expect it.
func OwnDefault(name string) string { return ownDefaults[name] }

// OwnDefaultLong returns the OwnDefault of a key for which that is a number.
func OwnDefaultLong(name string) int64 {
	n, err := strconv.ParseInt(ownDefaults[name], 10, 64)
	if err != nil {
		panic("BUG: config key " + name + " has no numeric default of brolga's")
	}
	return n
}

// Applied is Long, but with brolga's default where that is a different number from Kafka's.
func (s *Static) Applied(name string) int64 {
	own, err := strconv.ParseInt(ownDefaults[name], 10, 64)
	if err != nil || s.IsSet(name) {
		return s.Long(name)
	}
	return own
}

// The defaults of keys that control the same thing.
const (
	electionTimeoutMs    = "700"
	checkpointIntervalMs = "5000"
	loadBufferBytes      = "1048576"
)

// ownDefaults is the only place for these values. With Kafka's timeouts, detecting a dead broker or controller would take three times as
// long. A task of tiered storage needs no access to the store to find nothing to do, so it runs often, which keeps the backlog small.
var ownDefaults = map[string]string{
	"alter.log.dirs.replication.quota.window.num":                 AutomaticDefault,
	"broker.heartbeat.interval.ms":                                "500",
	"broker.session.timeout.ms":                                   "3000",
	"controller.quorum.append.linger.ms":                          "0",
	"controller.quorum.election.backoff.max.ms":                   "0",
	"controller.quorum.election.timeout.ms":                       electionTimeoutMs,
	"controller.quorum.fetch.timeout.ms":                          electionTimeoutMs,
	"controller.socket.timeout.ms":                                "5000",
	"default.replication.factor":                                  AutomaticDefault,
	"log.cleaner.io.buffer.size":                                  AutomaticDefault,
	"log.flush.offset.checkpoint.interval.ms":                     checkpointIntervalMs,
	"log.flush.start.offset.checkpoint.interval.ms":               checkpointIntervalMs,
	"metadata.max.idle.interval.ms":                               "0",
	"metadata.max.retention.bytes":                                AutomaticDefault,
	"metadata.max.retention.ms":                                   AutomaticDefault,
	"num.replica.fetchers":                                        AutomaticDefault,
	"offsets.load.buffer.size":                                    loadBufferBytes,
	"queued.max.request.bytes":                                    AutomaticDefault,
	"remote.log.manager.task.interval.ms":                         "1000",
	"replica.fetch.response.max.bytes":                            AutomaticDefault,
	"replica.socket.receive.buffer.bytes":                         AutomaticDefault,
	"replication.quota.window.num":                                AutomaticDefault,
	"share.coordinator.load.buffer.size":                          loadBufferBytes,
	"socket.connection.setup.timeout.max.ms":                      "unused",
	"socket.connection.setup.timeout.ms":                          "1000",
	"socket.listen.backlog.size":                                  AutomaticDefault,
	"socket.receive.buffer.bytes":                                 AutomaticDefault,
	"socket.request.max.bytes":                                    AutomaticDefault,
	"socket.send.buffer.bytes":                                    AutomaticDefault,
	"transaction.abort.timed.out.transaction.cleanup.interval.ms": AutomaticDefault,
	"transaction.state.log.load.buffer.size":                      loadBufferBytes,
}
