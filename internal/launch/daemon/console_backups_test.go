package daemon

import (
	"net/http"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestConsoleBacksUpAndRestoresATopic(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withConsole, withAuthorizer, "super.users=User:ANONYMOUS", "storage.url=file://"+t.TempDir(),
		"listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.sasl_plaintext.plain.sasl.jaas.config="+auth.PlainModule+` required user_alice="pw";`)
	defer n.stop()
	admin := producePayroll(t, n)
	const backups, restore = ownCluster + "/backups", ownCluster + "/restore"
	b := newBrowser(t, n, "127.0.0.1").login("alice")
	mustContain(t, b.expect(http.StatusForbidden, "GET", backups, ""), "DESCRIBE")

	setACL(t, admin, "alice", "*", kmsg.ACLOperationAlter, allow)
	mustContain(t, b.expect(http.StatusOK, "POST", backups+"?dryRun=true", `{"name":"dry"}`), "brolga backup create dry")
	b.expect(http.StatusOK, "POST", backups, `{"name":"before"}`)
	b.await(backups, containing(`"lastGood"`))
	list := decodeJSON[view.Backups](t, b.expect(http.StatusOK, "GET", backups, ""))
	if len(list.Backups) != 1 || list.Backups[0] != (view.Backup{Name: "before", Named: true, At: list.LastGood, Complete: true}) {
		t.Fatalf("%+v", list)
	}
	mustContain(t, b.expect(http.StatusBadRequest, "POST", backups, `{"name":"before"}`), "already exists")

	must(kadm.NewClient(admin).DeleteTopic(t.Context(), "payroll"))(t)
	const request = `{"backup":"before","topic":"payroll","as":"payroll"}`
	mustEqual(t, len(decodeJSON[view.BackupTopics](t, b.expect(http.StatusOK, "GET", backups+"/topics", "")).Topics), 0)
	mustContain(t, b.expect(http.StatusForbidden, "POST", restore+"/topic", request), "READ permission on topic payroll")
	setACL(t, admin, "alice", "*", kmsg.ACLOperationRead, allow)
	b.await(backups+"/topics", containing(`"deleted":true`))
	mustContain(t, b.expect(http.StatusForbidden, "POST", restore+"/topic", request), "CREATE permission on topic payroll")
	setACL(t, admin, "alice", "*", kmsg.ACLOperationCreate, allow)
	mustContain(t, b.expect(http.StatusOK, "POST", restore+"/topic?dryRun=true", request), `{"label":"Backup","value":"before"}`)
	mustContain(t, b.expect(http.StatusOK, "POST", restore+"/topic", request), "was restored from backup before")
	b.await(payroll+"/messages?position=oldest", containing("confidential"))
	b.await(payroll, containing(`"records":"1","exact":false`))
	mustEqual(t, len(decodeJSON[view.BackupTopics](t, b.expect(http.StatusOK, "GET", backups+"/topics", "")).Topics), 0)
	mustContain(t, b.expect(http.StatusBadRequest, "POST", restore+"/topic?dryRun=true", request), "never overwrites")

	b.expect(http.StatusOK, "POST", restore+"/finish?dryRun=true", "")
	mustContain(t, b.expect(http.StatusOK, "GET", backups, ""), `"suspendedTopics":1`)
	b.await(ownCluster+"/overview", containing(`"code":"restore_unfinished"`))
	b.expect(http.StatusOK, "POST", restore+"/finish", "")
	b.await(backups, containing(`"suspendedTopics":0`))

	setACL(t, admin, "alice", "*", kmsg.ACLOperationAlter, deny) // the existing ALLOW for ALTER still implies DESCRIBE
	b.expect(http.StatusOK, "GET", backups, "")
	mustContain(t, b.expect(http.StatusForbidden, "GET", backups+"/topics", ""), "ALTER")
	mustContain(t, b.expect(http.StatusForbidden, "POST", backups, "{}"), "ALTER")
	mustContain(t, b.expect(http.StatusForbidden, "POST", restore+"/finish", ""), "ALTER")
}

func TestScheduleWithoutStoreIsReported(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withConsole, "backup.interval.ms=900000")
	defer n.stop()
	b := newBrowser(t, n, "127.0.0.1")
	b.await(ownCluster+"/overview", containing(`"code":"backup_overdue"`))
	mustContain(t, b.expect(http.StatusOK, "GET", ownCluster+"/backups", ""), `"url":""`)
	mustContain(t, b.expect(http.StatusBadRequest, "POST", ownCluster+"/backups", "{}"), "storage.url")
}
