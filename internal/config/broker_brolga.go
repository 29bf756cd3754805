package config

// brolgaKeys: brolga's own keys, which no other Kafka knows. Sorted by name.
var brolgaKeys = []Def{
	{Name: "audit.log.file", Type: String, Null: true, Importance: Medium, Own: true,
		Doc: "File to which logins, refused requests and changes are appended, a line of JSON each; without it only the server's log has them."},
	{Name: "console.allowed.hosts", Type: List, Default: "", Importance: Low, Own: true,
		Doc: "Names by which browsers may ask the web console, beside localhost, addresses and the listener's own."},
	{Name: "console.connect.urls", Type: Password, Null: true, Importance: Low, Own: true,
		Doc: "Kafka Connect clusters that the web console shows, as http://host:8083 or name=http://user:password@host:8083."},
	{Name: "console.listener", Type: String, Default: "http://localhost:8080", Rule: Rule{Kind: NonEmpty}, Importance: Medium, Own: true,
		Doc: "Address of the web console: http://host:port, or https (listener.name.console.ssl.…); none turns it off."},
	{Name: "console.read.only", Type: Boolean, Default: "false", Importance: Medium, Own: true,
		Doc: "Whether the web console only shows and never changes anything."},
	{Name: "console.users.file", Type: String, Null: true, Importance: Medium, Own: true,
		Doc: "File with the console's users, one name and password hash a line; without effect if the cluster has logins."},
	{Name: "log.dir.reserve.bytes", Type: Long, Default: "-1", Rule: Rule{Kind: AtLeast, Min: -1}, Importance: Medium, Own: true,
		Doc: "Free space below which a log directory rejects client writes; -1 is 5% of its volume, but at most 100 MiB."},
	{Name: "log.durability", Type: String, Default: "os", Rule: Rule{Kind: OneOf, Values: []string{"os", "fsync"}},
		Importance: High, Update: ClusterWide, Own: true,
		Doc: "When a record counts as written: os once the system has it, fsync once the disk has it. It holds for the whole cluster."},
	{Name: "log.format", Type: String, Default: "text", Rule: Rule{Kind: OneOf, Values: []string{"text", "json"}}, Importance: Low, Own: true,
		Doc: "Form of the server's log lines: text as Kafka writes them, or json."},
	{Name: "metrics.listener", Type: String, Default: "http://localhost:9404", Rule: Rule{Kind: NonEmpty}, Importance: Medium, Own: true,
		Doc: "Address of /metrics, /healthz and /readyz: http://host:port, or https (listener.name.metrics.ssl.…); none turns it off."},
}
