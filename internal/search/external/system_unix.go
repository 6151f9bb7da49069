//go:build unix

package external

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// checkSystem returns an error if this operating system lacks what the search needs.
func checkSystem() error { return nil }

func ownSession() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// signalAll sends a signal to a process group, and to the processes with the marker that have left it.
func signalAll(group int, marker string, s signal) {
	number := [...]syscall.Signal{sigTerm: syscall.SIGTERM, sigKill: syscall.SIGKILL, sigStop: syscall.SIGSTOP, sigCont: syscall.SIGCONT}[s]
	_ = syscall.Kill(-group, number)
	for _, pid := range marked(marker) {
		if other, err := syscall.Getpgid(pid); err == nil && other != group {
			_ = syscall.Kill(pid, number)
		}
	}
}

// marked returns the processes whose environment has the marker. It finds none on a system without /proc.
func marked(marker string) (pids []int) {
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil {
			if environment, _ := os.ReadFile("/proc/" + entry.Name() + "/environ"); bytes.Contains(environment, []byte(marker+"\x00")) {
				pids = append(pids, pid)
			}
		}
	}
	return pids
}

// costOf returns the cost of the running processes with the marker. It is zero on a system without /proc.
func costOf(marker string) (c cost) {
	const tick, userTime, residentPages = 10 * time.Millisecond, 11, 21 // the indexes count from the field after the name
	for _, pid := range marked(marker) {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if len(fields) <= residentPages {
			continue
		}
		for _, field := range fields[userTime : userTime+4] { // user and system time, of the process and of its ended children
			ticks, _ := strconv.ParseInt(field, 10, 64)
			c.cpu += time.Duration(ticks) * tick
		}
		pages, _ := strconv.ParseInt(fields[residentPages], 10, 64)
		c.memory += pages * int64(os.Getpagesize())
	}
	return c
}

// ownCPU returns the CPU time of this process and of its ended children.
func ownCPU() (self, children time.Duration) {
	of := func(who int) time.Duration {
		var u syscall.Rusage
		_ = syscall.Getrusage(who, &u)
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	return of(syscall.RUSAGE_SELF), of(syscall.RUSAGE_CHILDREN)
}

// availableMemory returns how many bytes further processes can use, or 0 if that is unknown.
func availableMemory() (available int64) {
	info, _ := os.ReadFile("/proc/meminfo")
	_, line, _ := strings.Cut(string(info), "MemAvailable:")
	_, _ = fmt.Sscan(line, &available)
	available <<= 10
	text, _ := os.ReadFile("/sys/fs/cgroup/memory.max")
	if limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil {
		return min(available, limit)
	}
	return available
}
