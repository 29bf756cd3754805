package console

import (
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/spec"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// apiRoot is the path of the API below the console's base path.
const apiRoot = "/api/v1"

// Spec returns the API root path and the route table, from which the OpenAPI document is generated.
func Spec() (root string, routes []spec.Route) {
	for _, r := range table() {
		routes = append(routes, r.Route)
	}
	return apiRoot, routes
}

// table lists all routes of the API. A route that is not marked as a change, such as a POST with Changes = false, is also served in
// read-only mode.
func table() []route {
	var t routeTable
	t.session()
	t.clusters()
	t.topics()
	t.topic()
	t.messages()
	t.deadLetters()
	t.statistics()
	t.groups()
	t.jobs()
	t.transactions()
	t.quotas()
	t.brokers()
	t.throttles()
	t.balancing()
	t.storage()
	t.backups()
	t.mirrors()
	t.brokerMetrics()
	t.telemetry()
	t.dataFlow()
	t.connectors()
	t.schemas()
	t.access()
	t.learn()
	t.streams()
	return t.routes
}

func (t *routeTable) session() {
	t.tag = "session"
	t.get("/meta", "getMeta", "Get the current user, the enabled features and the request limits.", noInput((*call).meta))
	t.post("/login", "login",
		"Log in and set the session cookie. Within a minute, ten failed attempts lock out an address, and 30 a user name.",
		withBody((*call).login)).Changes = false
	t.post("/login/sso", "beginSingleSignOn", "Start a login with the identity provider. The same browser must then open the returned URL.",
		withBody((*call).beginSSO)).Changes = false
	t.post("/logout", "logout", "Log out and close the session's streams.", changeWithoutBody((*call).logout)).Changes = false
}

func (t *routeTable) clusters() {
	t.tag = "clusters"
	t.get("/clusters", "listClusters", "List all clusters and their connection status.", noInput((*call).listClusters))
	t.get("/permissions", "getConsolePermissions", "Check whether the current user can add clusters.", noInput((*call).consolePermissions))
	t.post("/clusters", "addCluster", "Add a cluster and save it. With dryRun, only test the connection.", change((*call).addCluster))
	t.del("/clusters/{cluster}", "removeCluster", "Remove a cluster that was added in the console.",
		changeWithoutBody((*call).removeCluster))
	t.del("/added-clusters/{added}", "removeOthersCluster", "Remove a cluster that another user has added. This needs ALTER.",
		changeWithoutBody((*call).removeOthersCluster))
	const c = "/clusters/{cluster}"
	t.get(c+"/overview", "getOverview", "Get the cluster's health and summary statistics.", noInput((*call).overview))
	t.get(c+"/recommendations", "listRecommendations", "Check the cluster for risky settings, as brolga doctor does.",
		noInput((*call).recommendations))
	t.post(c+"/test-notification", "testNotification", "Post a test message to the webhook of console.webhook.url.",
		changeWithoutBody((*call).testNotification))
	t.get(c+"/history", "getClusterHistory", "Get the recent history of throughput, consumer lag and request latency.",
		withQuery((*call).clusterHistory))
	t.get(c+"/events", "listEvents", "List recent cluster events, newest first.", withQuery((*call).listEvents))
	t.get(c+"/connect", "getConnect", "Get the addresses and code examples for connecting a client.", noInput((*call).connect))
	t.get(c+"/features", "getFeatures", "List the optional features that the cluster uses.", noInput((*call).features))
}

func (t *routeTable) topics() {
	t.tag = "topics"
	const c = "/clusters/{cluster}"
	t.get(c+"/topics", "listTopics", "List topics, with server-side search, sorting and pagination.", withQuery((*call).listTopics))
	t.get(c+"/topics.csv", "exportTopics", "Export all matching topics as CSV.", withRawResponse(spec.CSV, (*call).exportTopics))
	t.get(c+"/topic-defaults", "getTopicDefaults", "Get the default settings for a new topic.", noInput((*call).topicDefaults))
	t.post(c+"/topics", "createTopic", "Create a topic.", change((*call).CreateTopic))
	t.post(c+"/topics/bulk", "bulkTopics", "Delete, purge or reconfigure multiple topics.", change((*call).bulkTopics))
}

func (t *routeTable) topic() {
	t.tag = "topic"
	const c = "/clusters/{cluster}/topics/{topic}"
	t.get(c, "getTopic", "Get a topic and its partitions.", noInput((*call).topic))
	t.del(c, "deleteTopic", "Delete a topic.", changeWithoutBody((*call).deleteTopic))
	t.post(c+"/clone", "cloneTopic", "Create an empty topic with the same settings as this one.", change((*call).cloneTopic))
	t.post(c+"/purge", "purgeTopic", "Delete all records in a topic.", changeWithoutBody((*call).purgeTopic))
	t.get(c+"/configs", "getTopicConfigs", "Get a topic's effective configs, with their sources and documentation.",
		noInput(func(c *call) (manage.ConfigList, error) { return c.TopicConfigs(c.pathValue("topic")) }))
	t.patch(c+"/configs", "changeTopicConfigs", "Set and unset topic configs atomically.",
		change(withName("topic", (*manage.Operation).ChangeTopicConfigs)))
	t.post(c+"/partitions", "addPartitions", "Increase the number of partitions.",
		change(withName("topic", (*manage.Operation).AddPartitions)))
	t.post(c+"/delete-records", "deleteRecords", "Delete the records before an offset or timestamp.",
		change(withName("topic", (*manage.Operation).DeleteRecords)))
	t.post(c+"/elect-leaders", "electLeaders", "Trigger a preferred or unclean leader election.", change((*call).electLeaders))
	t.get(c+"/groups", "getTopicGroups", "List the groups that consume a topic.", withQuery((*call).topicGroups))
	t.get(c+"/cleanup", "getTopicCleanup", "Say when the oldest records will be deleted or compacted, or what prevents that.",
		noInput(func(c *call) (manage.TopicCleanup, error) { return c.TopicCleanup(c.pathValue("topic")) }))
	t.get(c+"/table", "getTopicTable", "Get the topic's Iceberg table, and queries for it.", noInput((*call).topicTable))
	t.get(c+"/producers", "getTopicProducers", "List the topic's active idempotent and transactional producers.",
		noInput((*call).topicProducers))
}

func (t *routeTable) messages() {
	t.tag = "messages"
	const c = "/clusters/{cluster}/topics/{topic}"
	t.get(c+"/messages", "listMessages", "List records, merged across partitions by timestamp.", withQuery((*call).listMessages))
	t.post(c+"/messages/scan", "scanMessages", "Search records. Streams matches, progress events and a final result. Close the "+
		"connection to cancel.",
		ndjson[records.MessageQuery, view.ScanEvent](false, (*call).scanMessages))
	t.post(c+"/messages/count", "countMessages", "Count the records that match a query. Streams progress events and a final result.",
		ndjson[records.MessageQuery, view.ScanEvent](false, (*call).countMatches))
	t.get(c+"/messages/export", "exportMessages",
		"Export the records that match a query as a file. By default, only committed ones.",
		withRawResponse(spec.File, (*call).exportMessages))
	t.get(c+"/messages/tail", "tailMessages", "Stream new records as server-sent events. Use controlTail to pause and resume.",
		events[view.TailQuery, view.TailEvent]((*call).tailMessages))
	t.get(c+"/messages/command", "getMessagesCommand", "Get the command line that prints the records of a query.",
		withQuery((*call).messagesCommand))
	t.post("/tails/{stream}", "controlTail", "Pause or resume a live tail.", withBody((*call).controlTail)).Changes = false
	t.get(c+"/messages/{partition}/{offset}", "getMessage", "Get a single record in full.", withQuery((*call).fullMessage))
	t.get(c+"/messages/{partition}/{offset}/{part}", "downloadPayload", "Download the raw bytes of a record's key, value or header-<n>.",
		withRawResponse(spec.File, (*call).downloadPayload))
	t.post(c+"/messages", "produceMessages", "Produce records.", change((*call).produce))
	t.post(c+"/messages/resend", "resendMessages", "Produce copies of existing records.", change((*call).resend))
	t.post(c+"/messages/copy", "copyMessages", "Copy the records that match a query to another topic, by default only committed "+
		"ones. Streams progress events and a final result.", ndjson[view.CopyRange, view.CopyEvent](true, (*call).copyMessages))
	t.post("/streams/{stream}/stop", "stopStream", "Stop the copy or the redrive whose response has this ID in the header Brolga-Stream. "+
		"It still sends its final result.", noInput((*call).stopStream))
	t.get(c+"/searches", "listSearches", "List the saved searches for a topic.", noInput((*call).listSearches))
	t.post(c+"/searches", "saveSearch", "Save a search and share it with all console users.", change((*call).saveSearch))
	t.del(c+"/searches/{search}", "removeSearch", "Remove a saved search.", changeWithoutBody((*call).removeSearch))
	t.post("/filters/check", "checkFilter", "Validate a filter and optionally test it against a record.",
		withBody((*call).checkFilter)).Changes = false
}

func (t *routeTable) groups() {
	t.tag = "groups"
	const c = "/clusters/{cluster}/groups"
	t.get(c, "listGroups", "List groups.", withQuery((*call).listGroups))
	t.get("/clusters/{cluster}/groups.csv", "exportGroups", "Export all matching groups as CSV.",
		withRawResponse(spec.CSV, (*call).exportGroups))
	t.post(c+"/delete", "deleteGroups", "Delete multiple empty groups.", change((*call).DeleteGroups))
	t.get(c+"/{group}", "getGroup", "Get a group with its members, committed offsets and lag diagnosis.", noInput((*call).group))
	t.del(c+"/{group}", "deleteGroup", "Delete an empty group.", changeWithoutBody((*call).deleteGroup))
	t.get(c+"/{group}/history", "getGroupHistory", "Get a group's recent history.", withQuery((*call).groupHistory))
	t.get(c+"/{group}/queue", "getGroupQueue", "Count the records of a share group by their delivery state.",
		withQuery((*call).queue))
	t.get(c+"/{group}/topology", "getGroupTopology", "Get the topology of a streams group, with each task's owner, standbys and lag.",
		noInput((*call).topology))
	t.get(c+"/{group}/wait-limit", "getGroupWaitLimit", "Get a group's lag.warning.ms.", noInput((*call).waitLimit))
	t.patch(c+"/{group}/configs", "changeGroupConfigs", "Set and unset group configs atomically. Warns about those without effect.",
		change(withName("group", (*manage.Operation).ChangeGroupConfigs)))
	t.post(c+"/{group}/reset", "resetGroup", "Reset a group's offsets. With dryRun, preview the old and new offsets.",
		change(withName("group", (*manage.Operation).ResetGroup)))
	t.post(c+"/{group}/delete-offsets", "deleteGroupOffsets", "Delete a group's committed offsets for a topic.",
		change(withName("group", (*manage.Operation).DeleteGroupOffsets)))
}

func (t *routeTable) transactions() {
	t.tag = "transactions"
	const c = "/clusters/{cluster}/transactions"
	t.get(c, "listTransactions", "List transactions, by default with the oldest open transaction first.",
		withQuery((*call).listTransactions))
	t.get(c+"/{producer}", "getTransaction", "Get a producer's transaction, with its partitions and the groups that it blocks.",
		noInput((*call).transaction))
	t.post(c+"/{producer}/abort", "abortTransaction", "Abort an open transaction and fence its producer.", change((*call).abortTransaction))
}

func (t *routeTable) brokers() {
	t.tag = "brokers"
	const c = "/clusters/{cluster}"
	t.get(c+"/brokers", "listBrokers", "List brokers.", noInput((*call).listBrokers))
	t.get(c+"/brokers/{broker}", "getBroker", "Get a broker and its log directories.", noInput((*call).broker))
	t.get(c+"/brokers/{broker}/partitions", "listBrokerPartitions", "List the partition replicas on a broker.",
		withQuery((*call).brokerPartitions))
	t.get(c+"/brokers/{broker}/configs", "getBrokerConfigs", "Get a broker's effective configs.", noInput((*call).brokerConfigs))
	t.patch(c+"/brokers/{broker}/configs", "changeBrokerConfigs", "Set and unset dynamic broker configs. Use \"default\" as the broker "+
		"to change the cluster-wide defaults.",
		change((*call).changeBrokerConfigs))
	t.get(c+"/quorum", "getQuorum", "Get the voters and observers of the metadata quorum.", noInput((*call).quorum))
	t.get(c+"/reassignments", "listReassignments", "List ongoing partition reassignments and their progress.",
		noInput((*call).reassignments))
	t.post(c+"/reassignments/plan", "planReassignment", "Generate a plan that spreads topics evenly across brokers, without executing it.",
		withBody((*call).planReassignment)).Changes = false
	t.post(c+"/reassignments", "reassign", "Start or cancel partition reassignments.", change((*call).reassign))
}

func (t *routeTable) access() {
	t.tag = "access"
	const c = "/clusters/{cluster}"
	t.get(c+"/access", "getAccess", "Check which principals may perform an operation, and which rule applies.", withQuery((*call).access))
	t.get(c+"/permissions", "getPermissions", "List the operations that the current user is denied.", withQuery((*call).permissions))
	t.get(c+"/acls", "listAcls", "List ACLs.", withQuery((*call).listACLs))
	t.post(c+"/acls", "addAcl", "Add an ACL.", change((*call).addACL))
	t.post(c+"/acls/preset", "addAclPreset", "Add the ACLs for a producer or consumer, like kafka-acls --producer and --consumer. With "+
		"dryRun, only list them.", change((*call).addACLPreset))
	t.post(c+"/acls/remove", "removeAcl", "Remove an ACL.", change((*call).removeACL))
	t.get(c+"/denials", "listDenials", "List the requests that the nodes denied recently, with the ACL that each one lacks. Requires "+
		"DESCRIBE on the cluster, and is not available for Apache Kafka.", withQuery((*call).listDenials))
	t.get(c+"/client-errors", "listClientErrors", "List the recent errors that the owners of clients must fix, including denials. Requires "+
		"DESCRIBE on the cluster, and is not available for Apache Kafka.", withQuery((*call).listClientErrors))
	t.get(c+"/roles", "listRoles", "List the roles and their members. Not available for Apache Kafka.", noInput((*call).listRoles))
	t.post(c+"/roles", "changeRole", "Add members to a role or remove them. The first member creates the role.", change((*call).changeRole))
	t.del(c+"/roles/{role}", "deleteRole", "Remove all members of a role. Its ACLs remain.", changeWithoutBody((*call).deleteRole))
	t.get(c+"/users", "listUsers", "List the users that have SCRAM credentials.", noInput((*call).ListUsers))
	t.post(c+"/users", "createUser", "Create a user. This fails if the user has a SCRAM credential.", change((*call).CreateUser))
	t.patch(c+"/users", "setPassword", "Change a user's password for all of its mechanisms.", change((*call).setPassword))
	t.del(c+"/users/{user}", "deleteUser", "Delete a user's SCRAM credentials.",
		changeWithoutBody((*call).deleteUser)).Query = typeOf[view.UserDeletion]()
}

func (t *routeTable) learn() {
	t.tag = "learn"
	t.get("/learn/partitioner", "getPartitioner", "Compute the partition for a key, step by step.", withQuery((*call).partitioner))
	t.get("/clusters/{cluster}/learn", "getLearnFacts", "Get the cluster state that tracks progress through the guided tour.",
		withQuery((*call).learnFacts))
	t.tag = "lab"
	t.get("/lab", "getLab", "List the brokers of the lab and the parts of its demo.", noInput((*call).labStatus)).Lab = true
	t.post("/lab/brokers/{broker}", "controlLab", "Start, stop, kill, pause or resume a lab broker.",
		change((*call).labControl)).Lab = true
	t.post("/lab/demo/{name}", "controlDemo", "Start or stop an application or an incident of the demo.",
		change((*call).demoControl)).Lab = true
}

func (t *routeTable) streams() {
	t.tag = "streams"
	t.get("/stream", "openStream", "Open a push channel that sends a snapshot of each subscription, followed by up to four deltas per second.",
		events[struct{}, view.StreamEvent]((*call).openStream))
	t.post("/look", "look", "Get a one-time snapshot of subscriptions, for pages that cannot share a stream.",
		withBody((*call).look)).Changes = false
	t.post("/stream/{stream}", "subscribe", "Change the subscriptions of a stream.", withBody((*call).subscribe)).Changes = false
}
