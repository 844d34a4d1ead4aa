package origin

import (
	"encoding/binary"
	"net/netip"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// The layouts of inet_diag_req_v2 and inet_diag_msg in sock_diag(7), each behind a netlink header.
const (
	requestBytes, replyBytes = 72, 88

	requestFamily, requestProtocol, requestPorts, requestFrom, requestTo, requestCookie = 16, 17, 24, 28, 44, 64

	replyPorts, replyUser, replyInode = 20, 80, 84
)

// diag is the netlink socket of all lookups, or 0 before the first.
var diag struct {
	sync.Mutex
	fd int
}

// ownsSocket reports whether root or this process's user has the TCP socket that connects two addresses. It asks
// the kernel for that one socket, in microseconds: /proc/net/tcp lists them all, which takes milliseconds.
func ownsSocket(from, to netip.AddrPort) bool {
	var request [requestBytes]byte
	binary.NativeEndian.PutUint32(request[0:], requestBytes)
	binary.NativeEndian.PutUint16(request[4:], unix.SOCK_DIAG_BY_FAMILY)
	binary.NativeEndian.PutUint16(request[6:], unix.NLM_F_REQUEST)
	request[requestFamily], request[requestProtocol] = unix.AF_INET6, unix.IPPROTO_TCP
	if from.Addr().Is4() {
		request[requestFamily] = unix.AF_INET
	}
	binary.BigEndian.PutUint16(request[requestPorts:], from.Port())
	binary.BigEndian.PutUint16(request[requestPorts+2:], to.Port())
	copy(request[requestFrom:], from.Addr().AsSlice())
	copy(request[requestTo:], to.Addr().AsSlice())
	binary.NativeEndian.PutUint64(request[requestCookie:], 1<<64-1) // INET_DIAG_NOCOOKIE

	var reply [replyBytes]byte
	if n, err := ask(request[:], reply[:]); err != nil || n < replyBytes || binary.NativeEndian.Uint16(reply[4:]) != unix.SOCK_DIAG_BY_FAMILY {
		return false
	}
	// The kernel may answer with a listener on that port. And a socket that its process has closed has no inode,
	// and counts as root's.
	connected := binary.BigEndian.Uint16(reply[replyPorts+2:]) == to.Port() && binary.NativeEndian.Uint32(reply[replyInode:]) != 0
	user := int(binary.NativeEndian.Uint32(reply[replyUser:]))
	return connected && (user == 0 || user == os.Geteuid())
}

// ask does not wait, since the kernel has answered when the write returns. What does not fit into reply is dropped.
func ask(request, reply []byte) (int, error) {
	diag.Lock()
	defer diag.Unlock()
	if diag.fd == 0 {
		fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
		if err != nil {
			return 0, err
		}
		diag.fd = fd
	}
	if _, err := unix.Write(diag.fd, request); err != nil {
		return 0, err
	}
	return unix.Read(diag.fd, reply)
}
