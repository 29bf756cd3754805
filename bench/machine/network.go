package machine

import (
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	tunnelName = "delay0"
	// packetBytes is the tunnel's MTU. Large packets keep the relay cheap, as segmentation offload does for a real interface.
	packetBytes = 65000
	// namespaceVariable holds the process's ID once it has left the network namespace in which it was started.
	namespaceVariable = "BROLGA_BENCH_NAMESPACE"
)

// DelayLoopback delays every packet to 127.0.0.1, for this process and its children. It first executes the program again from its
// start, in a network namespace of its own that has no other interfaces. It requires root and iproute2.
//
// The packets take a detour through a tunnel device and this process, because not every kernel has netem.
func DelayLoopback(delay time.Duration) error {
	if pid := fmt.Sprint(os.Getpid()); os.Getenv(namespaceVariable) != pid {
		return executeInNamespace(pid)
	}

	tunnel, err := openTunnel()
	if err != nil {
		return fmt.Errorf("failed to create a tunnel device: %w", err)
	}
	if err := routeThroughTunnel(); err != nil {
		return fmt.Errorf("failed to route the loopback address through a tunnel: %w", err)
	}
	// Go's own timers can be a millisecond late.
	timer, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return fmt.Errorf("failed to create a timer: %w", err)
	}

	const maxPackets = 4096
	r := &relay{tunnel: tunnel, timer: timer, delayed: make(chan packet, maxPackets), free: make(chan []byte, maxPackets)}
	// Without the relay, every connection times out, which fails the benchmark.
	go func() { log.Print("failed to receive a packet: ", r.receive(delay)) }()
	go func() { log.Print("failed to deliver a packet: ", r.deliver()) }()
	return nil
}

func executeInNamespace(pid string) error {
	if os.Geteuid() != 0 {
		return errors.New("a network namespace requires root")
	}
	self, selfErr := os.Executable()
	unshare, err := exec.LookPath("unshare")
	if err := errors.Join(selfErr, err, os.Setenv(namespaceVariable, pid)); err != nil {
		return err
	}
	return unix.Exec(unshare, slices.Concat([]string{unshare, "--net", self}, os.Args[1:]), os.Environ())
}

func openTunnel() (*os.File, error) {
	request, err := unix.NewIfreq(tunnelName)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), tunnelName), nil
}

// routeThroughTunnel sends what local processes send to 127.0.0.1 into the tunnel, and accepts it when it comes back.
func routeThroughTunnel() error {
	for _, setting := range []string{tunnelName + "/route_localnet", tunnelName + "/accept_local"} {
		if err := set("/proc/sys/net/ipv4/conf/"+setting, "1"); err != nil {
			return err
		}
	}
	for _, args := range []string{
		"link set lo up",
		fmt.Sprint("link set ", tunnelName, " up txqueuelen 10000 mtu ", packetBytes),
		"route add 127.0.0.1 dev " + tunnelName + " src 127.0.0.1 table 1",
		"rule add priority 1 iif lo lookup 1",
		"rule add priority 2 lookup local",
		"rule delete priority 0",
	} {
		if err := command("ip", strings.Fields(args)...)(); err != nil {
			return err
		}
	}
	return nil
}

// relay returns each packet to the tunnel after a delay.
type relay struct {
	tunnel  *os.File
	timer   int // a timerfd
	delayed chan packet
	free    chan []byte
}

type packet struct {
	bytes []byte
	due   time.Time
}

func (r *relay) receive(delay time.Duration) error {
	for {
		var buffer []byte
		select {
		case buffer = <-r.free:
		default:
			buffer = make([]byte, packetBytes)
		}

		n, err := r.tunnel.Read(buffer[:packetBytes])
		if err != nil {
			return err
		}
		r.delayed <- packet{buffer[:n], time.Now().Add(delay)}
	}
}

func (r *relay) deliver() error {
	expirations, count := os.NewFile(uintptr(r.timer), "timer"), make([]byte, 8)
	for {
		p := <-r.delayed
		if wait := time.Until(p.due); wait > 0 {
			if err := unix.TimerfdSettime(r.timer, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(wait))}, nil); err != nil {
				return err
			}
			if _, err := expirations.Read(count); err != nil {
				return err
			}
		}

		if _, err := r.tunnel.Write(p.bytes); err != nil {
			return err
		}
		select {
		case r.free <- p.bytes:
		default:
		}
	}
}
