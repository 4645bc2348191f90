package servers

import (
	"errors"
	"net"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
)

func TestPortsAreOutsideTheKernelsRange(t *testing.T) {
	tests := []struct{ first, last, low, high int }{
		{32768, 60999, 10000, 32768},
		{49152, 65535, 10000, 32768},
		{20000, 60999, 10000, 20000},
		{1024, 60999, 61000, 65536},
		{1024, 65535, 10000, 32768}, // no room outside: any will do
	}
	for _, tt := range tests {
		p := &ports{low: 10000, high: 32768}
		p.outside(tt.first, tt.last)
		if p.low != tt.low || p.high != tt.high {
			t.Errorf("outside(%d, %d): [%d, %d), want [%d, %d)", tt.first, tt.last, p.low, p.high, tt.low, tt.high)
		}
	}
}

func TestPortsAreGivenOutOnce(t *testing.T) {
	a, b := newPorts(), newPorts()
	defer a.close()
	defer b.close()
	// With so few ports, they must collide.
	for _, p := range []*ports{a, b} {
		p.low, p.high = 10000, 10020
	}
	seen := map[int]bool{}
	for range 8 {
		for _, p := range []*ports{a, b} {
			port, err := p.take()
			if err != nil {
				t.Skipf("others use these ports: %v", err)
			}
			if seen[port] {
				t.Errorf("port %d is given out twice", port)
			}
			seen[port] = true
		}
	}
}

// TestAServiceReportsThatItsPortIsTaken checks the error upon which Start tries
// another port.
func TestAServiceReportsThatItsPortIsTaken(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	s := &service{node: &Node{server: backends.Server{Name: "test-service"}}, port: l.Addr().(*net.TCPAddr).Port}
	var taken *portTakenError
	if err := s.start(t.Context()); !errors.As(err, &taken) {
		t.Errorf("start = %v, want a portTakenError", err)
	}
}
