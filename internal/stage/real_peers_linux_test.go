package stage

import (
	"net"
	"os"
	"testing"
)

func TestOnlyOpenConnectionsCauseAListingOfProcesses(t *testing.T) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	dialed, err := net.Dial("tcp4", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer dialed.Close()
	accepted, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer accepted.Close()

	o := newOwners()
	listings := 0
	o.adopt("here", func() ([]int, error) {
		listings++
		return []int{os.Getpid()}, nil
	})
	if node, err := o.identify(accepted); node != "here" || listings != 1 {
		t.Fatalf("open: got %q, %v after %d listings", node, err, listings)
	}
	dialed.Close()
	if node, err := o.identify(accepted); err == nil || listings != 1 {
		t.Errorf("closed: got %q, %v after %d listings", node, err, listings)
	}
}
