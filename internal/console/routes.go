package console

import (
	"github.com/brolga-io/brolga/internal/console/spec"
	"github.com/brolga-io/brolga/internal/console/view"
)

// apiRoot is the path of the API below the console's base path.
const apiRoot = "/api/v1"

// Spec returns the table of routes for generating the description of the API.
func Spec() (root string, routes []spec.Route) {
	for _, r := range table() {
		routes = append(routes, r.Route)
	}
	return apiRoot, routes
}

// table lists all routes of the API.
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
	t.transactions()
	t.brokers()
	t.throttles()
	t.brokerMetrics()
	t.connectors()
	t.access()
	t.learn()
	t.streams()
	return t.routes
}

func (t *routeTable) session() {
	t.tag = "session"
	t.get("/meta", "getMeta", "Who is asking, what may be done, which limits hold.", noInput((*call).meta))
	t.post("/login", "login", "Log in; sets a cookie. Ten failures a minute lock the name for a minute.",
		withBody((*call).login)).Changes = false
	t.post("/logout", "logout", "Log out; ends the streams of the session.", changeWithoutBody((*call).logout)).Changes = false
}

func (t *routeTable) clusters() {
	t.tag = "clusters"
	t.get("/clusters", "listClusters", "All clusters and whether they answer.", noInput((*call).listClusters))
	t.post("/clusters", "addCluster", "Add a cluster and keep it. With dryRun only try to connect.", change((*call).addCluster))
	t.del("/clusters/{cluster}", "removeCluster", "Remove a cluster that was added in the page.", changeWithoutBody((*call).removeCluster))
	const c = "/clusters/{cluster}"
	t.get(c+"/overview", "getOverview", "How the cluster is, in words and numbers.", noInput((*call).overview))
	t.get(c+"/history", "getClusterHistory", "What was read and written lately, how late groups are, how long requests take.",
		withQuery((*call).clusterHistory))
	t.get(c+"/events", "listEvents", "What was noticed lately, newest first.", withQuery((*call).listEvents))
	t.get(c+"/connect", "getConnect", "How to reach the cluster with one's own client.", noInput((*call).connect))
}

func (t *routeTable) topics() {
	t.tag = "topics"
	const c = "/clusters/{cluster}"
	t.get(c+"/topics", "listTopics", "A page of topics: search, sort and paging are the server's.", withQuery((*call).listTopics))
	t.get(c+"/topics.csv", "exportTopics", "All topics that match, as CSV.", download[view.TopicQuery](spec.CSV, (*call).exportTopics))
	t.get(c+"/topic-defaults", "getTopicDefaults", "What the form for a new topic needs.", noInput((*call).topicDefaults))
	t.post(c+"/topics", "createTopic", "Create a topic.", change((*call).createTopic))
	t.post(c+"/topics/bulk", "bulkTopics", "Do one thing to several topics.", change((*call).bulkTopics))
}

func (t *routeTable) topic() {
	t.tag = "topic"
	const c = "/clusters/{cluster}/topics/{topic}"
	t.get(c, "getTopic", "One topic with its partitions.", noInput((*call).topic))
	t.del(c, "deleteTopic", "Delete a topic.", changeWithoutBody((*call).deleteTopic))
	t.post(c+"/clone", "cloneTopic", "Create a topic like this one, without its records.", change((*call).cloneTopic))
	t.post(c+"/purge", "purgeTopic", "Delete every record of a topic.", changeWithoutBody((*call).purgeTopic))
	t.get(c+"/configs", "getTopicConfigs", "The configs in force, with sources and documentation.", noInput((*call).topicConfigs))
	t.patch(c+"/configs", "changeTopicConfigs", "Set and unset configs, all or none.", change((*call).changeTopicConfigs))
	t.post(c+"/partitions", "addPartitions", "Raise the number of partitions.", change((*call).addPartitions))
	t.post(c+"/delete-records", "deleteRecords", "Delete the beginning of partitions.", change((*call).deleteRecords))
	t.post(c+"/elect-leaders", "electLeaders", "Make partitions choose a leader.", change((*call).electLeaders))
	t.get(c+"/groups", "getTopicGroups", "The groups that read a topic.", withQuery((*call).topicGroups))
	t.get(c+"/producers", "getTopicProducers", "Idempotent and transactional producers that leaders remember.",
		noInput((*call).topicProducers))
}

func (t *routeTable) messages() {
	t.tag = "messages"
	const c = "/clusters/{cluster}/topics/{topic}"
	t.get(c+"/messages", "listMessages", "A page of messages, merged over partitions by time.", withQuery((*call).listMessages))
	t.post(c+"/messages/scan", "scanMessages", "Search: messages as they are found, progress, an end. Close the connection to cancel.",
		ndjson[view.MessageQuery, view.ScanEvent](false, (*call).scanMessages))
	t.get(c+"/messages/export", "exportMessages", "The messages of a query as a file.",
		download[view.ExportQuery](spec.File, (*call).exportMessages))
	t.get(c+"/messages/tail", "tailMessages", "Follow a topic by server push; steer it with controlTail.",
		events[view.TailQuery, view.TailEvent]((*call).tailMessages))
	t.post("/tails/{stream}", "controlTail", "Pause a tail or let it go on.", withBody((*call).controlTail)).Changes = false
	t.get(c+"/messages/{partition}/{offset}", "getMessage", "One message in full.", withQuery((*call).fullMessage))
	t.get(c+"/messages/{partition}/{offset}/{part}", "downloadPayload", "The bytes of key, value or header-<n>, whole.",
		download[struct{}](spec.File, (*call).downloadPayload))
	t.post(c+"/messages", "produceMessages", "Write messages.", change((*call).produce))
	t.post(c+"/messages/resend", "resendMessages", "Write messages that exist once more.", change((*call).resend))
	t.post(c+"/messages/copy", "copyMessages", "Copy the messages of a query to another topic: progress, then an end. "+
		"Close the connection to stop.", ndjson[view.CopyRange, view.CopyEvent](true, (*call).copyMessages))
	t.get(c+"/searches", "listSearches", "The saved searches of a topic.", noInput((*call).listSearches))
	t.post(c+"/searches", "saveSearch", "Save a search for everybody who uses the console.", change((*call).saveSearch))
	t.del(c+"/searches/{search}", "removeSearch", "Remove a saved search.", changeWithoutBody((*call).removeSearch))
	t.post("/filters/check", "checkFilter", "Check a filter, maybe on a message.", withBody((*call).checkFilter)).Changes = false
}

func (t *routeTable) groups() {
	t.tag = "groups"
	const c = "/clusters/{cluster}/groups"
	t.get(c, "listGroups", "A page of groups.", withQuery((*call).listGroups))
	t.get("/clusters/{cluster}/groups.csv", "exportGroups", "All groups that match, as CSV.",
		download[view.GroupQuery](spec.CSV, (*call).exportGroups))
	t.post(c+"/delete", "deleteGroups", "Delete several groups without members.", change((*call).deleteGroups))
	t.get(c+"/{group}", "getGroup", "One group with members, committed offsets and why it is behind.", noInput((*call).group))
	t.del(c+"/{group}", "deleteGroup", "Delete a group without members.", changeWithoutBody((*call).deleteGroup))
	t.get(c+"/{group}/history", "getGroupHistory", "How the group did lately.", withQuery((*call).groupHistory))
	t.get(c+"/{group}/queue", "getGroupQueue", "What members of a share group hold, what came back from them, what was given up.",
		noInput((*call).queue))
	t.post(c+"/{group}/reset", "resetGroup", "Move the group's committed offsets; with dryRun show before and after.",
		change((*call).resetGroup))
	t.post(c+"/{group}/delete-offsets", "deleteGroupOffsets", "Remove the group's committed offsets in a topic.",
		change((*call).deleteGroupOffsets))
}

func (t *routeTable) transactions() {
	t.tag = "transactions"
	const c = "/clusters/{cluster}/transactions"
	t.get(c, "listTransactions", "A page of transactions, the oldest open one first.", withQuery((*call).listTransactions))
	t.get(c+"/{producer}", "getTransaction", "The transaction of a producer id, with its partitions and who waits for its end.",
		noInput((*call).transaction))
	t.post(c+"/{producer}/abort", "abortTransaction", "Abort an open transaction and fence its producer.", change((*call).abortTransaction))
}

func (t *routeTable) brokers() {
	t.tag = "brokers"
	const c = "/clusters/{cluster}"
	t.get(c+"/brokers", "listBrokers", "All brokers.", noInput((*call).listBrokers))
	t.get(c+"/brokers/{broker}", "getBroker", "One broker with its log directories.", noInput((*call).broker))
	t.get(c+"/brokers/{broker}/partitions", "listBrokerPartitions", "Leaders and replicas on a broker.", withQuery((*call).brokerPartitions))
	t.get(c+"/brokers/{broker}/configs", "getBrokerConfigs", "The configs in force on a broker.", noInput((*call).brokerConfigs))
	t.patch(c+"/brokers/{broker}/configs", "changeBrokerConfigs", "Set and unset dynamic configs of a broker; of all with the broker default.",
		change((*call).changeBrokerConfigs))
	t.get(c+"/quorum", "getQuorum", "The controllers and who follows them.", noInput((*call).quorum))
	t.get(c+"/reassignments", "listReassignments", "Replicas on the move, with progress.", noInput((*call).reassignments))
	t.post(c+"/reassignments/plan", "planReassignment", "Spread topics evenly over brokers, on paper.",
		withBody((*call).planReassignment)).Changes = false
	t.post(c+"/reassignments", "reassign", "Move replicas, or stop a move.", change((*call).reassign))
}

func (t *routeTable) access() {
	t.tag = "access"
	const c = "/clusters/{cluster}"
	t.get(c+"/access", "getAccess", "Who may do something, and the rule that decides.", withQuery((*call).access))
	t.get(c+"/permissions", "getPermissions", "List the operations that the current user is denied.", withQuery((*call).permissions))
	t.get(c+"/acls", "listAcls", "A page of ACLs.", withQuery((*call).listACLs))
	t.post(c+"/acls", "addAcl", "Add an ACL.", change((*call).addACL))
	t.post(c+"/acls/remove", "removeAcl", "Remove an ACL.", change((*call).removeACL))
	t.get(c+"/users", "listUsers", "The users with a password for SCRAM.", noInput((*call).listUsers))
	t.post(c+"/users", "setPassword", "Create a user or change its password.", change((*call).setPassword))
	t.del(c+"/users/{user}", "deleteUser", "Delete a user's passwords.", changeWithoutBody((*call).deleteUser))
}

func (t *routeTable) learn() {
	t.tag = "learn"
	t.get("/learn/partitioner", "getPartitioner", "Where a key goes and why, number by number.", withQuery((*call).partitioner))
	t.get("/clusters/{cluster}/learn", "getLearnFacts", "What the cluster shows of the tour's steps.", withQuery((*call).learnFacts))
	t.tag = "lab"
	t.get("/lab", "getLab", "The brokers of the lab.", noInput((*call).labStatus)).Lab = true
	t.post("/lab/brokers/{broker}", "controlLab", "Stop, start, pause a broker of the lab.", change((*call).labControl)).Lab = true
}

func (t *routeTable) streams() {
	t.tag = "streams"
	t.get("/stream", "openStream", "The push channel of a browser: snapshots, then deltas, at most four a second.",
		events[struct{}, view.StreamEvent]((*call).openStream))
	t.post("/look", "look", "What subscriptions show now: for pages that cannot share a stream.", withBody((*call).look)).Changes = false
	t.post("/stream/{stream}", "subscribe", "Change what a stream shows.", withBody((*call).subscribe)).Changes = false
}
