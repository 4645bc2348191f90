package border

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"golang.org/x/net/bpf"
	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"
)

// The length of the header of Ethernet, and the most that is needed of a frame.
const ethernet, excerpt = 14, 128

// openings is a filter for the outgoing frames of IPv4 that have UDP, or begin a connection of TCP. A table of
// sockets would not do, because a short connection leaves it between two looks.
var openings = []bpf.Instruction{
	bpf.LoadExtension{Num: bpf.ExtType},
	bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: unix.PACKET_OUTGOING, SkipTrue: 10},
	bpf.LoadExtension{Num: bpf.ExtProto},
	bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: unix.ETH_P_IP, SkipTrue: 8},
	bpf.LoadAbsolute{Off: ethernet + 9, Size: 1}, // the protocol
	bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.IPPROTO_UDP, SkipTrue: 5},
	bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: unix.IPPROTO_TCP, SkipTrue: 5},
	bpf.LoadMemShift{Off: ethernet},
	bpf.LoadIndirect{Off: ethernet + 13, Size: 1},  // the flags
	bpf.ALUOpConstant{Op: bpf.ALUOpAnd, Val: 0x12}, // SYN and ACK
	bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: 0x02, SkipTrue: 1},
	bpf.RetConstant{Val: excerpt},
	bpf.RetConstant{Val: 0},
}

// watch notes the calls that leave, and refuses those in the dead end at once; see packet(7).
func (b *Border) watch() error {
	program, _ := bpf.Assemble(openings) // it is constant
	var filter []unix.SockFilter
	for _, i := range program {
		filter = append(filter, unix.SockFilter{Code: i.Op, Jt: i.Jt, Jf: i.Jf, K: i.K})
	}
	frames, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open a packet socket: %w", err)
	}
	everything := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ALL))
	refusals, err := net.ListenPacket("ip4:icmp", "")
	if err = errors.Join(err,
		unix.SetsockoptSockFprog(frames, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}),
		unix.Bind(frames, &unix.SockaddrLinklayer{Protocol: everything}),
	); err != nil {
		return err
	}
	go func() {
		for frame := make([]byte, excerpt); ; {
			if n, err := unix.Read(frames, frame); err == nil { // the errors are interrupts
				b.see(frame[:n], refusals)
			}
		}
	}()
	return nil
}

func (b *Border) see(frame []byte, refusals net.PacketConn) {
	const quoted = 8 // bytes after the header of IP, which include the ports
	packet := frame[min(ethernet, len(frame)):]
	header, err := ipv4.ParseHeader(packet)
	if err != nil || header.FragOff != 0 || len(packet) < header.Len+quoted {
		return
	}
	to := netip.AddrFrom4([4]byte(header.Dst.To4()))
	c := Call{Address: to, Port: binary.BigEndian.Uint16(packet[header.Len+2:]), Blocked: bytes.HasPrefix(frame, nobody)}
	// Apart from HTTP/3, UDP has metrics and logs, which are no calls.
	if b.isOutside(to) && c.Port != dnsPort && (header.Protocol == unix.IPPROTO_TCP || slices.Contains(WebPorts, c.Port)) {
		b.note(c)
	}
	if c.Blocked {
		const portUnreachable = 3
		m := icmp.Message{Type: ipv4.ICMPTypeDestinationUnreachable, Code: portUnreachable, Body: &icmp.DstUnreach{Data: packet[:header.Len+quoted]}}
		refusal, _ := m.Marshal(nil)                                  // it is well formed
		_, _ = refusals.WriteTo(refusal, &net.IPAddr{IP: header.Src}) // the caller sends its packet again
	}
}
