// Package launch contains the packages that start processes: the server, the standalone services, the image's entry point, the commands of
// Kubernetes pods and the lab. They read flags, the environment and signals, and assemble brokers and services. They may import any other
// directory.
package launch
