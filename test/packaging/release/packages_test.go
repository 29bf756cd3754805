//go:build integration

package release

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// oldVersion is the version of the packages that the tests upgrade from.
const oldVersion = "0.0.1"

// buildOldPackages builds this machine's packages as oldVersion, with a different default configuration, and returns their
// directory.
func buildOldPackages(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	text := strings.NewReplacer(
		"goarch: [amd64, arm64]", "goarch: ["+runtime.GOARCH+"]", "goos: [darwin]", "skip: true",
		"-out dist", "-out "+dir+"/dist",
		"- src: deploy/package/server.properties", "- src: "+dir+"/server.properties",
	).Replace(shell(t, harness.Root(t), "cat .goreleaser.yaml")) + "\ndist: " + dir + "/dist\n"
	if err := os.WriteFile(filepath.Join(dir, "config.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	shell(t, harness.Root(t), "(cat deploy/package/server.properties; echo '# old') >"+dir+"/server.properties; "+
		"BROLGA_VERSION="+oldVersion+" scripts/goreleaser.sh release --snapshot --skip=docker --config "+dir+"/config.yaml")
	return filepath.Join(dir, "dist")
}

// machine is a Debian container.
type machine struct {
	*testing.T
	id string
}

// newMachine starts a container whose first process is init. It has no network, and it is not privileged, so systemd cannot
// change the host's kernel settings. SYS_ADMIN lets systemd create the service's namespaces.
func newMachine(t *testing.T, init string) machine {
	t.Helper()
	id := shell(t, ".", `docker run --detach --network none --cgroupns private --cap-add SYS_ADMIN --security-opt apparmor=unconfined \
		--tmpfs /run --env container=docker brolga/systemd sh -c \
		'mount -o remount,rw /sys/fs/cgroup/systemd 2>/dev/null || mount -o remount,rw /sys/fs/cgroup; exec `+init+`'`)
	m := machine{t, id}
	t.Cleanup(func() {
		if t.Failed() {
			journal, _ := m.try("journalctl --no-pager --lines 40")
			t.Log(journal)
		}
		exec.Command("docker", "rm", "--force", id).Run()
	})
	return m
}

func (m machine) copyIn(from, to string) {
	m.Helper()
	shell(m.T, ".", "docker cp "+from+" "+m.id+":"+to)
}

func (m machine) try(script string) (string, error) {
	out, err := exec.Command("docker", "exec", m.id, "bash", "-ec", script).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out)), err
}

// run runs a script that must succeed and print each of the given texts.
func (m machine) run(script string, want ...string) string {
	m.Helper()
	out, err := m.try(script)
	if err != nil {
		m.Fatal(err)
	}
	for _, text := range want {
		if !strings.Contains(out, text) {
			m.Fatalf("%s: the output lacks %q:\n%s", script, text, out)
		}
	}
	return out
}

// await repeats a script until it succeeds.
func (m machine) await(script string) {
	m.Helper()
	waittest.Eventually(m.T, func() error {
		_, err := m.try(script)
		return err
	})
}

// get returns a script that prints the response of a local HTTP server.
func get(port int, path string) string {
	return fmt.Sprintf(`exec 3<>/dev/tcp/127.0.0.1/%d; printf 'GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n' >&3; cat <&3`, port, path)
}

const (
	bootstrap = " --bootstrap-server localhost:9092"
	mainPID   = "systemctl show --value --property MainPID brolga"
)

// expectData verifies the record and the committed offset that testLifecycle writes.
func (m machine) expectData() {
	m.Helper()
	m.await("brolga health")
	m.run("kafka-console-consumer.sh --topic t --from-beginning --max-messages 1 --timeout-ms 60000"+bootstrap, "precious")
	m.run("kafka-consumer-groups --list"+bootstrap, "readers")
}

// format has the commands for a package format. The commands that install a file are followed by its path.
type format struct {
	name, install, remove string
	keptConfig            string // path of a changed configuration after remove
}

func TestPackages(t *testing.T) {
	shell(t, harness.Root(t), "scripts/docker.sh systemd")
	old, platform := buildOldPackages(t), "linux_"+runtime.GOARCH
	boot := func(t *testing.T, init, format string) machine {
		m := newMachine(t, init)
		m.copyIn(artifact(t, old, platform+"."+format), "/old."+format)
		m.copyIn(artifact(t, distDir(t), platform+"."+format), "/new."+format)
		if strings.Contains(init, "systemd") {
			m.await("systemctl is-active multi-user.target")
		}
		return m
	}
	const systemd = "/lib/systemd/systemd"
	for _, f := range []format{
		{"deb", "apt-get install -y -o Dpkg::Options::=--force-confold", "apt-get remove -y brolga", "server.properties"},
		// The container is not managed by rpm, so its database lists no dependencies.
		{"rpm", "rpm --upgrade --nodeps", "rpm --erase brolga", "server.properties.rpmsave"},
	} {
		t.Run(f.name, func(t *testing.T) { testLifecycle(boot(t, systemd, f.name), f) })
	}
	t.Run("unit", func(t *testing.T) { testUnit(boot(t, systemd, "deb")) })
	t.Run("missing volume", func(t *testing.T) { testMissingVolume(boot(t, systemd, "deb")) })
	t.Run("services", func(t *testing.T) { testServices(boot(t, systemd, "deb")) })
	t.Run("completions", func(t *testing.T) {
		m := boot(t, "sleep infinity", "deb")
		m.run("dpkg --install /new.deb")
		m.run(`set +e; . /usr/share/bash-completion/bash_completion; __load_completion kafka-topics; complete -p kafka-topics || exit
			COMP_WORDS=(kafka-topics --desc) COMP_CWORD=1 COMP_LINE='kafka-topics --desc' COMP_POINT=19
			__start_brolga; echo "${COMPREPLY[@]}"`, "--describe")
		m.run(`zsh -c 'autoload compinit; compinit -D; echo $_comps[brolga] $_comps[kafka-topics]'`, "_brolga _brolga")
	})
	t.Run("without systemd running", func(t *testing.T) {
		m := boot(t, "sleep infinity", "deb")
		m.run("dpkg --install /old.deb; echo data >/var/lib/brolga/file; dpkg --install /new.deb")
		m.run("cat /etc/brolga/server.properties; if grep '# old' /etc/brolga/server.properties; then exit 1; fi") // it was not edited
		m.run("dpkg --purge brolga; test ! -e /etc/brolga; test ! -e /usr/share/doc/brolga; cat /var/lib/brolga/file", "data")
	})
}

// testLifecycle installs, upgrades, removes, purges and reinstalls a package, and checks the data after each step.
func testLifecycle(m machine, f format) {
	m.run(f.install+" /old."+f.name, "systemctl enable --now brolga")
	m.run(`test -z "$(ls -A /var/lib/brolga)"; systemctl show --property ActiveState,UnitFileState brolga`, "=inactive", "=disabled")
	m.run("stat -c '%n %U:%G %a' /var/lib/brolga /etc/brolga/server.properties /usr/bin/brolga; getent passwd brolga",
		"lib/brolga brolga:brolga 750", "server.properties root:brolga 640", "bin/brolga root:root 755", "nologin")
	m.run("printf 'num.partitions=2\\ngroup.initial.rebalance.delay.ms=0\\n' >>/etc/brolga/server.properties; systemctl enable --now brolga")
	m.await("brolga health")
	m.run("echo precious | kafka-console-producer --topic t" + bootstrap)
	m.run("kafka-console-consumer --topic t --group readers --from-beginning --max-messages 1"+bootstrap, "precious")
	pid := m.run(mainPID)
	m.run("stat -c %U /proc/"+pid, "brolga")

	version, commit := identity(m.T)
	m.run(f.install+" /new."+f.name, "systemctl restart brolga")
	m.run("brolga version; systemctl is-enabled brolga", "brolga "+version+" (commit "+commit)
	if now := m.run(mainPID); now != pid {
		m.Errorf("the upgrade replaced process %s with %s", pid, now)
	}
	m.run(get(9404, "/metrics"), `version="`+oldVersion+`"`)
	m.run("systemctl restart brolga")
	m.expectData()
	m.run(get(9404, "/metrics"), `version="`+version+`"`)
	m.run("kafka-topics --create --topic u"+bootstrap+"; kafka-topics --describe --topic u"+bootstrap, "PartitionCount: 2")

	pid = m.run(mainPID)
	m.run(f.remove, "/var/lib/brolga was kept")
	m.run("test ! -e /proc/" + pid + "; test -z \"$(find /usr/bin /etc/systemd -name 'kafka-*' -o -name 'brolga*')\"")
	m.run("cat /etc/brolga/"+f.keptConfig+" /var/lib/brolga/.kafka_cleanshutdown", "num.partitions=2")
	if f.name == "deb" {
		m.run("apt-get purge -y brolga; test ! -e /etc/brolga/server.properties")
	}
	m.run(f.install + " /new." + f.name + "; systemctl start brolga")
	m.expectData()
}

// testUnit checks the hardening of the unit, and that the broker works within it.
func testUnit(m machine) {
	m.run("dpkg --install /new.deb")
	if out := m.run("systemd-analyze verify /usr/lib/systemd/system/brolga.service"); out != "" {
		m.Errorf("systemd-analyze verify: %s", out)
	}
	m.Log(m.run("systemd-analyze security --offline true --threshold 20 /usr/lib/systemd/system/brolga.service >/out; tail -n 1 /out"))

	const configure = "cp /original /etc/brolga/server.properties; echo >>/etc/brolga/server.properties "
	m.run("cp /etc/brolga/server.properties /original; install -d -o brolga -g brolga -m 750 /mnt/disk1/brolga")
	for dir, message := range map[string]string{"/tmp/kafka-logs": "permission denied", "/mnt/disk1/brolga": "read-only file system"} {
		m.run(configure + "log.dirs=" + dir + "; systemctl restart brolga")
		m.await("journalctl --unit brolga | grep '" + dir + ".*" + message + "'")
	}
	// The drop-in is the one in docs/operate/install.md. The node has a quorum because a standalone node records no boot ID.
	m.run(configure + `$'log.dirs=/mnt/disk1/brolga\naudit.log.file=/var/log/brolga/audit.log'
		printf '%s\n' controller.quorum.voters=1@localhost:9093 controller.listener.names=CONTROLLER \
			listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093 >>/etc/brolga/server.properties
		mkdir /etc/systemd/system/brolga.service.d
		printf '[Unit]\nRequiresMountsFor=/mnt/disk1\n[Service]\nReadWritePaths=/mnt/disk1/brolga\n' \
			>/etc/systemd/system/brolga.service.d/override.conf
		systemctl daemon-reload; systemctl restart brolga`)
	m.await("brolga health")
	m.run("echo precious | kafka-console-producer --topic t" + bootstrap + "; test -f /var/log/brolga/audit.log")
	m.await(get(8080, "/actuator/health") + " | grep UP")
	m.run(get(9404, "/metrics"), "process_open_fds")
	pid := m.run(mainPID)
	m.run("cat /proc/"+pid+"/status", "NoNewPrivs:\t1", "CapBnd:\t0000000000000000", "Seccomp:\t2")
	m.run("grep -rF $(cat /proc/sys/kernel/random/boot_id) /mnt/disk1/brolga")

	m.run("kill -KILL " + pid)
	m.await("test $(" + mainPID + ") != " + pid + "; brolga health")
	m.run("kafka-console-consumer --topic t --partition 0 --offset 0 --max-messages 1"+bootstrap, "precious")
	m.run("systemctl stop brolga; systemctl show --property Result brolga", "Result=success")
}

// testMissingVolume checks that the service creates a second cluster only after kafka-storage format.
func testMissingVolume(m machine) {
	m.run("dpkg --install /new.deb; systemctl start brolga")
	m.await("brolga health")
	m.run("kafka-topics --create --topic old" + bootstrap)

	m.run("systemctl stop brolga; mv /var/lib/brolga /volume; systemctl start brolga")
	m.await("journalctl --unit brolga | grep 'now empty or missing.*kafka-storage format'")
	m.run(`systemctl stop brolga; test -z "$(ls -A /var/lib/brolga)"`)

	m.run(`test -z "$(runuser -u brolga -- kafka-storage format -t "$(kafka-storage random-uuid)" -c /etc/brolga/server.properties 2>&1 \
		>/dev/null)"; systemctl start brolga`)
	m.await("brolga health")
	m.run("kafka-topics --create --topic old" + bootstrap)
}

// testServices runs the standalone services next to a broker, and kills them.
func testServices(m machine) {
	m.run(`dpkg --install /new.deb; echo console.listener=none >>/etc/brolga/server.properties
		echo topics=t >>/etc/brolga/table-writer.properties
		systemctl enable --now brolga brolga-console brolga-schema-registry brolga-http-proxy brolga-table-writer`)
	m.await("brolga health")
	m.run("echo precious | kafka-console-producer --topic t" + bootstrap)
	broker := m.run(mainPID)
	for name, works := range map[string]string{
		"console": get(8080, "/api/v1/clusters/brolga/topics/t"), "schema-registry": get(8081, "/subjects"),
		"http-proxy": get(8082, "/topics/t"), "table-writer": get(8181, "/v1/namespaces/kafka/tables/t"),
	} {
		unit := "brolga-" + name
		m.run(`test -z "$(systemd-analyze verify ` + unit + `.service 2>&1)"`)
		m.run(`systemd-analyze security --threshold 20 --offline true ` + unit + ".service")
		m.await(works + " | grep '200 OK'")
		pid := m.run(mainPID + "-" + name)
		m.run("stat -c %U /proc/"+pid+"; systemctl show --property MemoryMax "+unit, unit, "MemoryMax=1073741824")
		m.run("runuser -u " + unit + " -- test ! -r /etc/brolga/server.properties -a ! -x /var/lib/brolga")
		m.run("kill -KILL " + pid)
		m.run("kafka-console-consumer --topic t --partition 0 --offset 0 --max-messages 1"+bootstrap, "precious")
		m.await(works + " | grep '200 OK'")
	}
	m.await(get(9406, "/metrics") + " | grep brolga_schema_registry_read_only")
	m.await(get(9407, "/metrics") + " | grep brolga_http_proxy_requests_total")
	m.run("test $(" + mainPID + ") = " + broker + "; ls /var/lib/brolga-console/console-history-*")
	m.run(`dpkg --remove brolga; test -z "$(systemctl list-units --state active --no-legend 'brolga*'; find /etc/systemd -name 'brolga*')"`)
}
