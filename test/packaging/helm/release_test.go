//go:build integration

package helm

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// release is an installation of the chart whose pods run.
type release struct {
	*namespace
	watch    *podWatch
	values   []string                      // arguments of helm install
	roots    atomic.Pointer[x509.CertPool] // nil without TLS; they change during a rotation
	password string                        // of admin, "" without authentication
	admin    *kadm.Client
}

// testPolicy opens the ports of the controller, the metrics and the probes to the tests, for a cluster that enforces the chart's policy.
const testPolicy = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: tests}
spec:
  podSelector: {}
  ingress: [{ports: [{port: 9093}, {port: 9404}, {port: 9405}]}]
`

// newRelease prepares a release whose pods use an ID that the image does not know.
func newRelease(t *testing.T, values ...string) *release {
	t.Helper()
	r := &release{namespace: newNamespace(t)}
	image := regexp.MustCompile(`^(.+):([^:/]+)$`).FindStringSubmatch(required(t, "BROLGA_TEST_IMAGE"))
	if image == nil {
		t.Fatal("BROLGA_TEST_IMAGE must have the form REPOSITORY:TAG")
	}
	r.values = slices.Concat(values, []string{
		"--set-string", "image.repository=" + image[1] + ",image.tag=" + image[2], "--set", "minReadySeconds=0",
		"--set", "podSecurityContext.runAsUser=1000730000,podSecurityContext.runAsGroup=4242,podSecurityContext.fsGroup=4343",
	})
	r.apply(testPolicy)
	r.watch = watchPods(r.namespace)
	t.Cleanup(func() {
		if t.Failed() {
			r.logPods()
			return
		}
		r.uninstall() // while the watch still sees the exit codes
	})
	return r
}

func (r *release) logPods() {
	r.Log(r.tryKubectl("", "get", "pods", "--output", "wide"))
	r.Log(r.tryKubectl("", "events", "--types", "Warning"))
	r.Log(r.tryKubectl("", "logs", "--selector", instance, "--prefix", "--ignore-errors", "--tail", "40"))
}

// install returns Helm's output, with the chart's notes.
func (r *release) install() string {
	r.Helper()
	return r.helm(append([]string{"install", "brolga", chart}, r.values...)...)
}

func (r *release) uninstall() {
	r.Helper()
	r.helm("uninstall", "brolga")
	r.kubectl("delete", "job", "brolga-check-scale", "--ignore-not-found") // a failed hook stays for an hour
	r.awaitNoPod("brolga-")
}

// helmTest runs helm test, which must leave nothing behind, whatever its result.
func (r *release) helmTest() error {
	r.Helper()
	objects := func() string {
		return r.kubectl("get", "jobs,secrets,configmaps,services,persistentvolumeclaims", "--output", "name")
	}
	before := objects()
	_, err := r.tryHelm("test", "brolga")
	r.awaitNoPod("brolga-test")
	if after := objects(); after != before {
		r.Errorf("helm test changed the objects from\n%s\nto\n%s", before, after)
	}
	return err
}

// trust makes all clients trust these authorities only.
func (r *release) trust(ca []byte) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	r.roots.Store(roots)
}

// connect creates the administrator's client.
func (r *release) connect(ca, password []byte) {
	if ca != nil {
		r.trust(ca)
	}
	r.password = string(password)
	r.admin = kadm.NewClient(r.client("admin", r.password))
}

// connectGenerated connects with the generated credentials, which it obtains as the documentation describes.
func (r *release) connectGenerated() {
	r.connect([]byte(r.kubectl("get", "configmap", "brolga-ca", "--output", `jsonpath={.data.ca\.crt}`)),
		r.secret("brolga-auth")["admin-password"])
}

// secured adds TLS to a dialer if the release uses it.
func (r *release) secured(dial func(context.Context, string, string) (net.Conn, error)) kgo.Opt {
	return kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		roots := r.roots.Load()
		if err != nil || roots == nil {
			return conn, err
		}
		host, _, _ := net.SplitHostPort(address)
		return tls.Client(conn, &tls.Config{RootCAs: roots, ServerName: host}), nil
	})
}

func (r *release) client(user, password string, opts ...kgo.Opt) *kgo.Client {
	r.Helper()
	base := []kgo.Opt{kgo.SeedBrokers(r.fqdn("brolga") + ":9092"), r.secured(r.dial), kgo.MetadataMinAge(200 * time.Millisecond)}
	if password != "" {
		base = append(base, kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha512Mechanism()))
	}
	client, err := kgo.NewClient(append(base, opts...)...)
	r.check(err)
	r.Cleanup(client.Close)
	return client
}

// web returns an HTTP client for the names in the cluster's DNS.
func (r *release) web() *http.Client {
	transport := &http.Transport{DialContext: r.dial, TLSClientConfig: &tls.Config{RootCAs: r.roots.Load()}, DisableKeepAlives: true}
	return &http.Client{Transport: transport, Timeout: waittest.Timeout}
}

func httpGet(client *http.Client, url string) (string, error) {
	resp, err := client.Get(url)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", url, resp.Status, body)
	}
	return string(body), err
}

// post sends JSON to the console or the schema registry.
func (r *release) post(url string, body object) error {
	text, _ := json.Marshal(body)
	resp, err := r.web().Post(url, "application/json", bytes.NewReader(text))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if text, _ = io.ReadAll(resp.Body); resp.StatusCode >= 300 {
		return fmt.Errorf("%s: %s", resp.Status, text)
	}
	return nil
}

// awaitRollout waits until every pod of the StatefulSets and Deployments has the current specification and is ready.
func (r *release) awaitRollout() {
	r.Helper()
	r.awaitAll("statefulsets")
	r.awaitAll("deployments")
	waittest.EventuallyEvery(r.T, pollInterval, r.podsAreReachable)
}

// podsAreReachable returns an error if a server is stopping or not ready, or if DNS still has the previous address of a node.
func (r *release) podsAreReachable() error {
	for name, p := range r.pods() {
		if p.Spec.RestartPolicy == "Always" && (p.stopping() || !p.container().Ready) {
			return fmt.Errorf("%s is not ready", name)
		}
		if err := p.probeLiveness(); err != nil {
			return err
		}
		if p.Metadata.Labels["brolga.io/node"] == "" {
			continue
		}
		if addresses, err := net.LookupHost(r.fqdn(name + ".brolga-headless")); !slices.Equal(addresses, []string{p.Status.PodIP}) {
			return fmt.Errorf("%s resolves to %v instead of %s: %v", name, addresses, p.Status.PodIP, err)
		}
	}
	return nil
}

func (r *release) awaitAll(kind string) {
	r.Helper()
	// A rolling update replaces up to five pods in turn.
	waittest.WithinEvery(r.T, 3*waittest.Timeout, pollInterval, func() error {
		var list struct {
			Items []struct {
				Metadata struct{ Generation int }
				Spec     struct{ Replicas int }
				Status   struct{ ObservedGeneration, Replicas, ReadyReplicas, UpdatedReplicas int }
			}
		}
		err := r.call("GET", "/apis/apps/v1/namespaces/"+r.name+"/"+kind, nil, &list)
		for _, s := range list.Items {
			n, status := s.Spec.Replicas, s.Status
			if status.ObservedGeneration != s.Metadata.Generation ||
				status.Replicas != n || status.ReadyReplicas != n || status.UpdatedReplicas != n {
				return fmt.Errorf("the rollout is not complete: %+v", s)
			}
		}
		return err
	})
}

// awaitCrash waits for an expected exit of a node's container, whose description contains all texts.
func (r *release) awaitCrash(texts ...string) {
	r.Helper()
	crash := ""
	waittest.EventuallyEvery(r.T, pollInterval, func() error {
		if crash = r.watch.takeCrash(); crash == "" {
			return errors.New("no container has exited")
		}
		return nil
	})
	for _, text := range texts {
		if !strings.Contains(crash, text) {
			r.Errorf("want %q in: %s", text, crash)
		}
	}
}

func (r *release) awaitProvisioning() {
	r.Helper()
	r.kubectl("wait", "job", "--selector", "app.kubernetes.io/component=provision", "--for", "condition=complete",
		"--timeout", waittest.Timeout.String())
}

// tryExec is kubectl exec.
func (r *release) tryExec(pod string, words ...string) (string, error) {
	return r.tryKubectl("", append([]string{"exec", pod, "--"}, words...)...)
}

func (r *release) exec(pod string, words ...string) string {
	r.Helper()
	out, err := r.tryExec(pod, words...)
	r.check(err)
	return out
}

// asAdmin holds the options with which the documentation runs tools in a pod.
var asAdmin = []string{"--bootstrap-server", "brolga:9092", "--command-config", "/run/brolga/client.properties"}

// awaitVoters waits until the quorum has exactly these voters.
func (r *release) awaitVoters(ids ...int) {
	r.Helper()
	waittest.EventuallyEvery(r.T, pollInterval, func() error {
		out, err := r.tryExec("brolga-0", slices.Concat([]string{"kafka-metadata-quorum"}, asAdmin, []string{"describe", "--replication"})...)
		var voters []int
		for line := range strings.Lines(out) {
			if strings.Contains(line, "Leader") || strings.Contains(line, "Follower") {
				id, _ := strconv.Atoi(strings.Fields(line)[0])
				voters = append(voters, id)
			}
		}
		if slices.Sort(voters); err == nil && !slices.Equal(voters, ids) {
			err = fmt.Errorf("the voters are not %v:\n%s", ids, out)
		}
		return err
	})
}

func (r *release) metadata() kadm.Metadata {
	r.Helper()
	var m kadm.Metadata
	waittest.EventuallyEvery(r.T, pollInterval, func() (err error) {
		m, err = r.admin.Metadata(r.Context())
		return err
	})
	return m
}

// inSync returns an error if a partition is under-replicated.
func (r *release) inSync() error {
	topics, err := r.admin.ListTopicsWithInternal(r.Context())
	return errors.Join(err, othersInSync(topics, ""))
}

// othersInSync returns an error if a replica outside one pod is not in sync.
func othersInSync(topics kadm.TopicDetails, pod string) (err error) {
	topics.EachPartition(func(p kadm.PartitionDetail) {
		for _, id := range p.Replicas {
			if !slices.Contains(p.ISR, id) && pod != fmt.Sprint("brolga-", id) {
				err = errors.Join(err, fmt.Errorf("%s-%d has the ISR %v of %v", p.Topic, p.Partition, p.ISR, p.Replicas))
			}
		}
	})
	return err
}

// watchStops fails the test if Kubernetes stops a broker while another is not in sync, which it checks as the given user. The returned
// function ends the check, and lists the stopped brokers' pods in order.
func (r *release) watchStops(user, password string) (stopped func() []string) {
	var names []string
	r.watch.setOnStop(func(p pod) {
		if p.Metadata.Labels["app.kubernetes.io/component"] != "broker" {
			return
		}
		names = append(names, p.Metadata.Name)

		// A new client asks the Service at once. An older one can wait for seconds at the address of a pod that has been replaced, and
		// then sees the next pod being stopped.
		admin := kadm.NewClient(r.client(user, password))
		var topics kadm.TopicDetails
		err := waittest.Poll(r.Context(), waittest.Timeout, pollInterval, func() (err error) {
			topics, err = admin.ListTopicsWithInternal(r.Context())
			return err
		})
		if err = errors.Join(err, othersInSync(topics, p.Metadata.Name)); err != nil {
			r.Errorf("%s is stopped too early: %v", p.Metadata.Name, err)
		}
	})
	return func() []string {
		r.watch.setOnStop(nil)
		return names
	}
}

// loseVolume replaces a pod and its volume.
func (r *release) loseVolume(pod string) {
	r.Helper()
	r.kubectl("delete", "persistentvolumeclaim", "data-"+pod, "--wait=false")
	r.replacePods(pod)
	waittest.EventuallyEvery(r.T, pollInterval, func() error {
		if r.pod(pod).container().State.Running == nil {
			return fmt.Errorf("%s is not running", pod)
		}
		return nil
	})
}

// load produces numbered records of 1 KB to the topic orders. The returned function stops it, and verifies that every
// record was acknowledged and is read exactly once.
func (r *release) load() (verify func()) { return r.loadAs("admin", r.password) }

// loadAs is load for another user.
func (r *release) loadAs(user, password string) (verify func()) {
	const maxRecords = 20_000
	producer := r.client(user, password, kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.AlwaysRetryEOF())
	ctx, cancel := context.WithCancel(r.Context())
	var mu sync.Mutex
	var running sync.WaitGroup
	acknowledged := map[string]bool{}
	running.Go(func() {
		for i := 0; i < maxRecords && (i == 0 || i%10 != 0 || sched.Sleep(ctx, 500*time.Millisecond) == nil); i++ {
			producer.Produce(r.Context(), &kgo.Record{Key: fmt.Append(nil, i), Value: make([]byte, 1000)}, func(record *kgo.Record, err error) {
				mu.Lock()
				defer mu.Unlock()
				if err == nil {
					acknowledged[string(record.Key)] = true
				} else if r.Context().Err() == nil {
					r.Errorf("record %s: %v", record.Key, err)
				}
			})
		}
	})
	return func() {
		r.Helper()
		cancel()
		running.Wait()
		reading, stop := context.WithTimeout(r.Context(), waittest.Timeout)
		defer stop()
		r.check(producer.Flush(reading))
		r.Logf("%d records were acknowledged", len(acknowledged))
		consumer := r.client(user, password, kgo.ConsumeTopics("orders"))
		for len(acknowledged) > 0 && reading.Err() == nil {
			consumer.PollFetches(reading).EachRecord(func(record *kgo.Record) {
				if record.Key != nil && !acknowledged[string(record.Key)] {
					r.Errorf("record %s is a duplicate", record.Key)
				}
				delete(acknowledged, string(record.Key))
			})
		}
		if len(acknowledged) > 0 {
			r.Errorf("%d acknowledged records are missing", len(acknowledged))
		}
	}
}

// replacePods deletes pods of a StatefulSet and waits until they are gone. kubectl's own wait can hang if a pod is replaced at once
// by another with the same name.
func (r *release) replacePods(selection ...string) {
	r.Helper()
	uids := func(selection ...string) []string {
		list := []string{"get", "pods", "--no-headers", "--output", "custom-columns=UID:.metadata.uid"}
		return strings.Fields(r.kubectl(slices.Concat(list, selection)...))
	}
	old := uids(selection...)
	r.kubectl(slices.Concat([]string{"delete", "pods", "--wait=false"}, selection)...)
	waittest.EventuallyEvery(r.T, pollInterval, func() error {
		for _, uid := range uids() {
			if slices.Contains(old, uid) {
				return fmt.Errorf("pod %s still exists", uid)
			}
		}
		return nil
	})
}
