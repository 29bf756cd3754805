//go:build integration

package helm

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
	"github.com/brolga-io/brolga/test/framework/s3"
)

const instance = "app.kubernetes.io/instance=brolga"

// TestRestoreCluster follows the documentation after the loss of all volumes and Secrets, and then replaces a volume of the restored
// cluster, which must keep its newer records.
func TestRestoreCluster(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, values, brokers string }{
		{"combined", "replicas=4", "0,1,2,3"},
		{"dedicated", "replicas=2,controllers.dedicated=true", "0,1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := newRelease(t, "--set", c.values+",schemaRegistry.enabled=true,schemaRegistry.replicas=1")
			r.values = append(r.values, "--values", r.write("values.yaml", initialResources), "--set", r.startStore())
			r.install()
			r.connectGenerated()
			r.awaitRollout()
			r.awaitProvisioning()
			verifyOld := r.load()
			r.check(r.post("https://admin:"+r.password+"@brolga:8081/subjects/orders-value/versions", object{"schema": `"string"`}))
			verifyOld()
			ends := r.endOffsets()
			var positions kadm.Offsets
			positions.AddOffset("orders", 0, ends[0], -1)
			r.check(r.admin.CommitAllOffsets(t.Context(), "reports", positions))
			r.brolga("backup", "create", "nightly")
			oldID, oldPassword := r.metadata().Cluster, string(r.secret("brolga-user-shop")["password"])

			t.Log("disaster")
			r.uninstall()
			r.kubectl("delete", "persistentvolumeclaims,secrets,configmaps", "--selector", instance)

			restoreAsDocumented(r, c.brokers)
			if id, got := r.metadata().Cluster, r.endOffsets(); id == oldID || !maps.Equal(got, ends) {
				t.Errorf("got cluster %s with the end offsets %v, want a new ID and %v", id, got, ends)
			}
			if n := r.countRecords(); n != sum(ends) {
				t.Errorf("read %d of %d records", n, sum(ends))
			}
			waittest.EventuallyEvery(t, pollInterval, func() error {
				committed, err := r.admin.FetchOffsets(t.Context(), "reports")
				if at := committed["orders"][0].At; err == nil && at != ends[0] {
					err = fmt.Errorf("the group is at offset %d, want %d", at, ends[0])
				}
				_, registryErr := httpGet(r.web(), "https://admin:"+r.password+"@brolga:8081/subjects/orders-value/versions/1")
				return errors.Join(err, registryErr)
			})
			r.check(r.post("https://"+r.fqdn("brolga-console")+":8080/api/v1/login", object{"user": "admin", "password": r.password}))
			r.check(r.client("shop", oldPassword).ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
			newPassword := string(r.secret("brolga-user-shop")["password"])
			_, err := r.tryKubectl(newPassword, slices.Concat([]string{"exec", "--stdin", "brolga-0", "--",
				"brolga", "user", "set-password", "shop", "--password-file", "-"}, asAdmin)...)
			r.check(err)
			waittest.EventuallyEvery(t, pollInterval, func() error { return r.client("shop", newPassword).Ping(t.Context()) })
			r.brolga("restore", "finish", "--yes")

			t.Log("lost volume")
			ends, restoredID := r.endOffsets(), r.metadata().Cluster
			r.loseVolume("brolga-0")
			r.awaitRollout()
			r.check(r.inSync())
			if id, got := r.metadata().Cluster, r.endOffsets(); id != restoredID || !maps.Equal(got, ends) {
				t.Errorf("got cluster %s with the end offsets %v, want %s with %v", id, got, restoredID, ends)
			}
		})
	}
}

// restoreAsDocumented follows "Restore a cluster" in docs/operate/kubernetes.md.
func restoreAsDocumented(r *release, brokers string) {
	r.helm(slices.Concat([]string{"install", "brolga", chart}, r.values, []string{"--set", "diagnosticMode=true"})...)
	waittest.EventuallyEvery(r.T, pollInterval, func() error {
		out, err := r.tryExec("brolga-0", "brolga", "backup", "list", "--from", s3.URL, "--config", "/run/brolga/server.properties")
		if err == nil && !strings.Contains(out, "nightly") {
			err = fmt.Errorf("the backup is not listed:\n%s", out)
		}
		return err
	})
	pods := strings.Fields(r.kubectl("get", "pods", "--selector", instance+",brolga.io/node", "--output", "name"))
	for _, pod := range pods {
		waittest.EventuallyEvery(r.T, pollInterval, func() error { // until the pod runs
			_, err := r.tryExec(strings.TrimPrefix(pod, "pod/"), "brolga", "restore", "cluster", "--from", s3.URL, "--at", "nightly",
				"--brokers", brokers)
			return err
		})
	}
	r.helm(upgrade("diagnosticMode=false")...)
	r.replacePods("--selector", instance)
	r.connectGenerated()
	r.awaitRollout()
	r.awaitProvisioning()
}

// startStore starts an S3 server at the address from which the tests reach the cluster, and returns the values that select it.
func (r *release) startStore() string {
	binary, err := s3.Binary(".")
	r.check(err)
	conn, err := r.dial(r.Context(), "tcp", "kubernetes.default.svc.cluster.local:443")
	r.check(err)
	defer conn.Close()
	host := conn.LocalAddr().(*net.TCPAddr).IP
	store := &s3.Server{Binary: binary, Dir: r.TempDir(), Address: fmt.Sprint(host, ":", harness.FreePort(r.T))}
	r.check(store.Start(r.Context()))
	r.Cleanup(func() { store.Kill() })
	r.kubectl("create", "secret", "generic", "brolga-s3",
		"--from-literal", "AWS_ACCESS_KEY_ID="+s3.AccessKey, "--from-literal", "AWS_SECRET_ACCESS_KEY="+s3.SecretKey)
	return "storage.url=" + s3.URL + ",storage.endpoint=http://" + store.Address + ",storage.region=us-east-1,storage.existingSecret=brolga-s3"
}

// brolga runs a command as the administrator.
func (r *release) brolga(args ...string) string {
	r.Helper()
	return r.exec("brolga-0", slices.Concat([]string{"brolga"}, args, asAdmin)...)
}

// endOffsets returns the end offsets of the topic orders.
func (r *release) endOffsets() (ends map[int32]int64) {
	r.Helper()
	waittest.EventuallyEvery(r.T, pollInterval, func() error {
		listed, err := r.admin.ListEndOffsets(r.Context(), "orders")
		ends = offsetsOf(listed)
		return errors.Join(err, listed.Error())
	})
	return ends
}

// countRecords reads the topic orders up to its end offsets, and returns the number of distinct keys.
func (r *release) countRecords() int64 {
	ctx, cancel := context.WithTimeout(r.Context(), waittest.Timeout)
	defer cancel()
	consumer, want, keys := r.client("admin", r.password, kgo.ConsumeTopics("orders")), sum(r.endOffsets()), map[string]bool{}
	for int64(len(keys)) < want && ctx.Err() == nil {
		consumer.PollFetches(ctx).EachRecord(func(record *kgo.Record) { keys[string(record.Key)] = true })
	}
	return int64(len(keys))
}

func sum(offsets map[int32]int64) (total int64) {
	for _, offset := range offsets {
		total += offset
	}
	return total
}
