package e2e

import (
	"fmt"
	"os/exec"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"dorisgo/internal/retry"
)

// slowDisk delays the fsyncs of one process, and leaves its other system calls alone. See seccomp_unotify(2).
type slowDisk struct {
	tb testing.TB
	// delay is a time.Duration.
	delay atomic.Int64
}

// spawn starts the process from a thread of its own, whose filter the process inherits.
func (d *slowDisk) spawn(cmd *exec.Cmd) error {
	started := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so the filtered thread ends with this goroutine
		listener, err := interceptSyncs()
		if err != nil {
			started <- fmt.Errorf("cannot intercept fsyncs: %w", err)
			return
		}
		defer unix.Close(listener)
		err = cmd.Start()
		started <- err
		if err == nil {
			d.serve(listener)
			_ = cmd.Process.Kill() // without the listener its fsyncs would fail
		}
	}()
	return <-started
}

// interceptSyncs makes each fsync of the calling thread and of its children wait for an answer on the listener.
func interceptSyncs() (listener int, err error) {
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FSYNC, Jt: 2},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return 0, err
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_NEW_LISTENER, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return 0, errno
	}
	return int(fd), nil
}

// serve lets each fsync go on after the delay, until the test ends.
func (d *slowDisk) serve(listener int) {
	ioctl := func(request uintptr, arg unsafe.Pointer) bool {
		_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(listener), request, uintptr(arg))
		return errno == 0 // otherwise a signal has interrupted the fsync, which then comes again
	}
	var answering sync.WaitGroup
	defer answering.Wait()
	for ctx := d.tb.Context(); ctx.Err() == nil; {
		var call struct { // seccomp_notif
			id uint64
			_  [72]byte
		}
		waiting, _ := unix.Poll([]unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}, 100) // a signal may interrupt it
		if waiting <= 0 {
			continue
		}
		received := ioctl(unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&call))
		if !received {
			continue
		}
		answering.Go(func() {
			retry.Sleep(ctx, time.Duration(d.delay.Load()))
			answer := struct { // seccomp_notif_resp
				id    uint64
				_     [12]byte
				flags uint32
			}{id: call.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
			ioctl(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&answer))
		})
	}
}
