package config

// AutomaticDefault stands for a default that is not one fixed value. The key's description explains it.
const AutomaticDefault = "automatic"

// OwnDefault returns what applies while a broker key and its related keys are not set, or "" if that is the key's Def.Default.
//
// Def.Default is Kafka's default, because DescribeConfigs reports it and tools expect it. The component that reads one of these keys
// checks Static.IsSet and has its own default.
func OwnDefault(name string) string { return ownDefaults[name] }

var ownDefaults = map[string]string{
	"alter.log.dirs.replication.quota.window.num":                 AutomaticDefault,
	"broker.heartbeat.interval.ms":                                "500",
	"broker.session.timeout.ms":                                   "3000",
	"controller.quorum.append.linger.ms":                          "0",
	"controller.quorum.election.backoff.max.ms":                   "0",
	"controller.quorum.election.timeout.ms":                       "700",
	"controller.quorum.fetch.timeout.ms":                          "700",
	"controller.socket.timeout.ms":                                "5000",
	"default.replication.factor":                                  AutomaticDefault,
	"log.cleaner.io.buffer.size":                                  AutomaticDefault,
	"log.flush.offset.checkpoint.interval.ms":                     "5000",
	"log.flush.start.offset.checkpoint.interval.ms":               "5000",
	"metadata.max.idle.interval.ms":                               "0",
	"metadata.max.retention.bytes":                                AutomaticDefault,
	"metadata.max.retention.ms":                                   AutomaticDefault,
	"num.replica.fetchers":                                        AutomaticDefault,
	"offsets.load.buffer.size":                                    "1048576",
	"queued.max.request.bytes":                                    AutomaticDefault,
	"remote.log.manager.task.interval.ms":                         "1000",
	"replica.fetch.response.max.bytes":                            AutomaticDefault,
	"replica.socket.receive.buffer.bytes":                         AutomaticDefault,
	"replication.quota.window.num":                                AutomaticDefault,
	"share.coordinator.load.buffer.size":                          "1048576",
	"socket.connection.setup.timeout.max.ms":                      "unused",
	"socket.connection.setup.timeout.ms":                          "1000",
	"socket.listen.backlog.size":                                  AutomaticDefault,
	"socket.receive.buffer.bytes":                                 AutomaticDefault,
	"socket.request.max.bytes":                                    AutomaticDefault,
	"socket.send.buffer.bytes":                                    AutomaticDefault,
	"transaction.abort.timed.out.transaction.cleanup.interval.ms": AutomaticDefault,
	"transaction.state.log.load.buffer.size":                      "1048576",
}
