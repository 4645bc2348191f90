package transient_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestEtcdErrorsAreReal(t *testing.T) {
	t.Parallel()
	members := startAll(t, serverstest.Etcds(2))
	in, ctx := newInjector(t, members[0], "etcd"), t.Context()
	conn := must(grpc.NewClient(in.Host, grpc.WithTransportCredentials(insecure.NewCredentials())))
	defer conn.Close()
	web := &http.Client{Transport: &http.Transport{}}
	defer web.CloseIdleConnections()
	kv, leases := pb.NewKVClient(conn), pb.NewLeaseClient(conn)
	needsLeader := metadata.AppendToOutgoingContext(ctx, "hasleader", "true")

	aftermath := func(_ any, err error) string {
		var used peer.Peer
		found := must(kv.Range(t.Context(), &pb.RangeRequest{Key: []byte("k"), Serializable: true}, grpc.Peer(&used)))
		return fmt.Sprintf("%v, %d keys, connection %v", err, found.Count, used.LocalAddr)
	}
	renew := func(stream pb.Lease_LeaseKeepAliveClient) string {
		_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: 1}) // Recv has the error
		_, err := stream.Recv()
		return fmt.Sprint(err)
	}
	answered := make(chan pb.Lease_LeaseKeepAliveClient, 2) // streams on which the server has sent its headers
	for range cap(answered) {
		stream := must(leases.LeaseKeepAlive(needsLeader))
		renew(stream)
		answered <- stream
	}
	post := func(path, body, hasLeader string) string {
		request := must(http.NewRequestWithContext(ctx, http.MethodPost, in.String()+path, strings.NewReader(body)))
		request.Header.Set("Grpc-Metadata-Hasleader", hasLeader)
		response := must(web.Do(request))
		defer response.Body.Close()
		text := strings.TrimSpace(string(must(io.ReadAll(response.Body))))
		return fmt.Sprintf("%s, %s, %s, closed: %t", response.Status, response.Header.Get("Content-Type"), text, response.Close)
	}
	type call struct {
		name, text string
		see        func() string
	}
	calls := []call{
		{"no-leader", "no leader, 0 keys", func() string { return aftermath(kv.Put(needsLeader, &pb.PutRequest{Key: []byte("k")})) }},
		{"no-leader", "no leader", func() string { return renew(must(leases.LeaseKeepAlive(needsLeader))) }},
		{"no-leader", "no leader", func() string { return renew(<-answered) }},
		{"request-timeout", "timed out, 0 keys", func() string { return aftermath(kv.Range(ctx, &pb.RangeRequest{Key: []byte("k")})) }},
	}
	if servers.CompareNumbers(members[0].Version(), "3.5") < 0 { // later gateways arrange the JSON differently
		calls = append([]call{
			{"no-leader", "no leader", func() string { return post("/v3/kv/put", `{"key":"aw=="}`, "true") }},
			{"no-leader", "no leader", func() string { return post("/v3/lease/keepalive", `{"ID":1}`, "false") }},
			{"request-timeout", "timed out", func() string { return post("/v3/kv/range", `{"key":"aw=="}`, "false") }},
		}, calls...)
	}

	injected := make([]string, len(calls))
	for i, c := range calls {
		in.arm(c.name)
		injected[i] = c.see()
	}
	if err := members[1].Kill(ctx); err != nil {
		t.Fatal(err)
	}
	serverstest.Eventually(t, "no leader", func() bool { return must(pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{})).Leader == 0 })
	var provoking sync.WaitGroup // a timeout takes seconds
	for i, c := range calls {
		provoking.Go(func() { compare(t, c.text, c.see(), injected[i]) })
	}
	provoking.Wait()
}
