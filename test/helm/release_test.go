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
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// release is an installation of the chart whose pods run.
type release struct {
	*kubelet
	values   []string       // arguments of helm install
	roots    *x509.CertPool // nil without TLS
	password string         // of admin, "" without authentication
	admin    *kadm.Client
}

// newRelease prepares a release whose pods use an ID that the image does not know.
func newRelease(t *testing.T, values ...string) *release {
	t.Helper()
	values = append(values, "--set", "image.repository=brolga/brolga,image.tag=helm-test,minReadySeconds=0",
		"--set", "podSecurityContext.runAsUser=1000730000,podSecurityContext.runAsGroup=4242,podSecurityContext.fsGroup=4343")
	return &release{kubelet: startKubelet(startControlPlane(t)), values: values}
}

func (r *release) install() {
	r.Helper()
	r.helm(append([]string{"install", "brolga", chart}, r.values...)...)
}

// connect creates the administrator's client.
func (r *release) connect(ca, password []byte) {
	if ca != nil {
		r.roots = x509.NewCertPool()
		r.roots.AppendCertsFromPEM(ca)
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
		var roots *x509.CertPool
		r.locked(func() { roots = r.roots }) // they change during a rotation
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
	transport := &http.Transport{DialContext: r.dial, TLSClientConfig: &tls.Config{RootCAs: r.roots}, DisableKeepAlives: true}
	return &http.Client{Transport: transport}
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
}

func (r *release) awaitAll(kind string) {
	r.Helper()
	waittest.EventuallyEvery(r.T, pollInterval, func() error {
		var list struct {
			Items []struct {
				Metadata struct{ Generation int }
				Spec     struct{ Replicas int }
				Status   struct{ ObservedGeneration, Replicas, ReadyReplicas, UpdatedReplicas int }
			}
		}
		err := r.call("GET", "/apis/apps/v1/namespaces/"+r.namespace+"/"+kind, nil, &list)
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
		r.locked(func() { crash, r.crashes = strings.Join(r.crashes, ""), nil })
		if crash == "" {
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
	return run("", append([]string{"docker", "exec", r.container(pod).id}, words...)...)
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
	topics.EachPartition(func(p kadm.PartitionDetail) {
		if len(p.ISR) < len(p.Replicas) {
			err = errors.Join(err, fmt.Errorf("%s-%d has the ISR %v of %v", p.Topic, p.Partition, p.ISR, p.Replicas))
		}
	})
	return err
}

// loseVolume replaces a pod and its volume.
func (r *release) loseVolume(pod string) {
	r.Helper()
	r.kubectl("delete", "persistentvolumeclaim", "data-"+pod, "--wait=false")
	r.replacePods(pod)
	waittest.EventuallyEvery(r.T, pollInterval, func() error {
		if r.container(pod).id == "" {
			return fmt.Errorf("%s is not running", pod)
		}
		return nil
	})
}

// load produces numbered records of 1 KB to the topic orders. The returned function stops it, and verifies that every
// acknowledged record can be read.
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
		for i := 0; i < maxRecords && (i == 0 || i%10 != 0 || pause(ctx)); i++ {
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
			consumer.PollFetches(reading).EachRecord(func(record *kgo.Record) { delete(acknowledged, string(record.Key)) })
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
