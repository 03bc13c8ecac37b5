package lease

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"sync"
	"syscall"
)

// A lease names its process, so that a job which is repeated on the same machine need not wait for silence.

// pidSpace identifies the processes that share their IDs with this one. It is "" except on Linux.
var pidSpace = sync.OnceValue(func() string {
	boot, noBoot := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, noNamespace := os.Readlink("/proc/self/ns/pid")
	host, noHost := os.Hostname() // machines that start from one memory image have the same boot ID
	if errors.Join(noBoot, noNamespace, noHost) != nil {
		return ""
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(boot, namespace, host)))
})

func thisProcess() string { return fmt.Sprint(os.Getpid(), " ", pidSpace()) }

// isGone reports whether a result of thisProcess is known to name a process that has ended.
func isGone(process string) bool {
	var pid int
	var space string
	if _, err := fmt.Sscan(process, &pid, &space); err != nil || space != pidSpace() {
		return false
	}
	p, err := os.FindProcess(pid)
	if err != nil {
		return false
	}
	defer p.Release()
	return errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone)
}
