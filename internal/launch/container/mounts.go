package container

import (
	"bufio"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// mounts lists the mount points of the container.
type mounts []string

// readMounts parses mountinfo (proc_pid_mountinfo(5)).
func readMounts(mountinfo string) mounts {
	f, err := os.Open(mountinfo)
	if err != nil {
		return nil
	}
	defer f.Close()
	var all mounts
	for in := bufio.NewScanner(f); in.Scan(); {
		const mountPoint = 4
		if fields := strings.Fields(in.Text()); len(fields) > mountPoint {
			all = append(all, fields[mountPoint])
		}
	}
	return all
}

// volume is the mount point of another image's data volume, and the data directory within it.
type volume struct{ mounted, data string }

// brokerVolumes are the data volumes of Kafka images other than Confluent's, whose directory is the default. Each data
// directory matches that of the original image, so that an existing volume can be reused.
var brokerVolumes = []volume{
	{"/bitnami/kafka", "/bitnami/kafka/data"},
	{"/bitnami/kafka/data", "/bitnami/kafka/data"},
	{"/bitnami", "/bitnami/kafka/data"},
	{"/kafka/data", "/kafka/data/1"},
	{"/kafka", "/kafka/kafka-logs"},
	{"/tmp/kraft-combined-logs", "/tmp/kraft-combined-logs"},
	{"/tmp/kafka-logs", "/tmp/kafka-logs"},
}

// zooKeeperVolumes are the volumes of ZooKeeper images. ZooKeeper's own data in them stays
// untouched.
var zooKeeperVolumes = []volume{
	{"/var/lib/zookeeper/data", "/var/lib/zookeeper/data/brolga"},
	{"/var/lib/zookeeper", "/var/lib/zookeeper/brolga"},
	{"/bitnami/zookeeper", "/bitnami/zookeeper/brolga"},
	{"/bitnami", "/bitnami/zookeeper/brolga"},
	{"/zookeeper/data", "/zookeeper/data/brolga"},
	{"/data", "/data/brolga"},
}

// dir returns the data directory in the first volume that is mounted, or the default dataDir.
func (m mounts) dir(volumes []volume) string {
	for _, v := range volumes {
		if slices.Contains(m, v.mounted) {
			return v.data
		}
	}
	return dataDir
}

// brokerDir returns the default data directory of a broker. Unless that of the first mounted volume is formatted, it
// prefers another image's directory that is, so that data is found however its volume is mounted.
func (m mounts) brokerDir(formatted func(dir string) bool) string {
	dir := m.dir(brokerVolumes)
	if formatted(dir) {
		return dir
	}
	for _, v := range brokerVolumes {
		mounted := slices.ContainsFunc(m, func(at string) bool { return at != "/" && strings.HasPrefix(v.data+"/", at+"/") })
		if mounted && formatted(v.data) {
			return v.data
		}
	}
	return dir
}

func isFormatted(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "meta.properties"))
	return err == nil
}

const (
	// propertiesFile is where Confluent's image writes the properties. The paths that other images
	// use are links to it (deploy/image/install.sh).
	propertiesFile = "/etc/kafka/kafka.properties"
	// bitnamiFile is Bitnami's mounted configuration. If it exists, KAFKA_CFG_ variables are ignored.
	bitnamiFile = "/bitnami/kafka/config/server.properties"
)

// mountedFiles are the paths at which users mount their own server.properties. The first two exist only if they are
// mounted.
var mountedFiles = []string{
	"/mnt/shared/config/server.properties",
	bitnamiFile,
	"/opt/kafka/config/server.properties",
	"/opt/kafka/config/kraft/server.properties",
	"/etc/kafka/server.properties",
	propertiesFile,
}

// file returns the path of the mounted server.properties, or "". A file at one of the image's own paths is used only if
// it or its directory is mounted; otherwise this image wrote it.
func (m mounts) file() (string, error) {
	for i, path := range mountedFiles {
		const always = 2
		real, err := filepath.EvalSymlinks(path)
		switch {
		case errors.Is(err, fs.ErrNotExist), err == nil && i >= always && m.writes(real):
		case err != nil:
			return "", err
		default:
			return path, nil
		}
	}
	return "", nil
}

// writes reports whether the image may write a file, that is, whether neither the file nor its directory is mounted.
func (m mounts) writes(path string) bool {
	return !slices.Contains(m, path) && !slices.Contains(m, filepath.Dir(path))
}
