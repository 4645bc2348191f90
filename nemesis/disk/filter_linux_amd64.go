package disk

import (
	"slices"

	"golang.org/x/sys/unix"
)

// The system calls that a Behaviour applies to, by number.
var (
	syncCalls  = []uint32{unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_SYNC_FILE_RANGE, unix.SYS_SYNCFS, unix.SYS_MSYNC, unix.SYS_SYNC}
	writeCalls = []uint32{unix.SYS_WRITE, unix.SYS_PWRITE64, unix.SYS_WRITEV, unix.SYS_PWRITEV, unix.SYS_PWRITEV2, unix.SYS_FALLOCATE}
)

// otherChanges are the calls besides writeCalls that can change or sync a file.
var otherChanges = []uint32{
	unix.SYS_SENDFILE, unix.SYS_COPY_FILE_RANGE, unix.SYS_SPLICE, unix.SYS_IO_SUBMIT, unix.SYS_IO_URING_SETUP, unix.SYS_IO_URING_ENTER,
}

const (
	lastStandard = 2       // the descriptor of standard error
	passesData   = 1 << 30 // the bit of an ioctl that gives the kernel an argument
)

// behaves reports whether a Behaviour applies to a call. All others are intercepted only to be followed.
func (n notification) behaves() bool {
	syncs := slices.Contains(syncCalls, n.Number)
	writesFile := slices.Contains(writeCalls, n.Number) && uint32(n.Args[0]) > lastStandard
	return n.Arch == unix.AUDIT_ARCH_X86_64 && (syncs || writesFile)
}

// filter returns the BPF program for an option of Control.Kind. It passes the selected calls to us and
// allows all others.
func filter(option string) []unix.SockFilter {
	const nr, arch, args = 0, 4, 16 // offsets in struct seccomp_data
	load := func(at uint32) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: at}
	}
	skip := func(test uint16, k uint32, ifTrue, ifFalse uint8) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_JMP | test | unix.BPF_K, K: k, Jt: ifTrue, Jf: ifFalse}
	}
	pass := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_USER_NOTIF}
	allow := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW}

	foreign := allow
	if option == withPower {
		foreign = pass
	}
	p := []unix.SockFilter{load(arch), skip(unix.BPF_JEQ, unix.AUDIT_ARCH_X86_64, 1, 0), foreign, load(nr)}
	always := func(calls []uint32) {
		for _, n := range calls {
			p = append(p, skip(unix.BPF_JEQ, n, 0, 1), pass)
		}
	}
	// when passes calls if the low half of an argument meets a test.
	when := func(arg uint32, test uint16, k uint32, calls ...uint32) {
		for _, n := range calls {
			p = append(p, skip(unix.BPF_JEQ, n, 0, 4), load(args+8*arg), skip(test, k, 0, 1), pass, allow)
		}
	}
	always(syncCalls)
	switch option {
	case withWrites:
		when(0, unix.BPF_JGT, lastStandard, writeCalls...)
	case withPower:
		always(writeCalls)
		always(otherChanges)
		when(1, unix.BPF_JSET, passesData, unix.SYS_IOCTL)
		when(2, unix.BPF_JSET, unix.PROT_WRITE, unix.SYS_MPROTECT, unix.SYS_PKEY_MPROTECT)
		when(3, unix.BPF_JSET, unix.MAP_SHARED, unix.SYS_MMAP)
	}
	return append(p, allow)
}
