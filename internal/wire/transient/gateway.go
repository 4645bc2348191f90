package transient

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
)

// This file has the errors of etcd as its JSON gateway gives them, over HTTP/1.

var gatewayErrors = []kind{{noLeader.name, noLeader.overHTTP}, {timedOut.name, timedOut.overHTTP}}

// gatewayMethods has the methods by the end of their paths.
var gatewayMethods = map[string]string{
	"kv/range": "KV/Range", "kv/put": "KV/Put", "kv/deleterange": "KV/DeleteRange", "kv/txn": "KV/Txn",
	"lease/grant": "Lease/LeaseGrant", "lease/keepalive": keepAlive,
	"lease/revoke": "Lease/LeaseRevoke", "kv/lease/revoke": "Lease/LeaseRevoke",
	"lease/timetolive": "Lease/LeaseTimeToLive", "kv/lease/timetolive": "Lease/LeaseTimeToLive",
	"lock/lock": "Lock/Lock", "lock/unlock": "Lock/Unlock",
}

// overHTTP breaks the end of the request's JSON. Many clients write their headers first, so the server may have those.
func (e etcdError) overHTTP(r Request) *swap {
	method := gatewayMethods[strings.TrimPrefix(r.Name, "POST /v3/")]
	end := bytes.LastIndexByte(r.data, '}')
	if !slices.Contains(e.methods, method) || end < 0 || r.Context.Stream != 0 {
		return nil
	}
	body := fmt.Sprintf(`{"error":%q,"message":%[1]q,"code":14}`, e.text)
	if method == keepAlive {
		body = fmt.Sprintf(`{"error":{"grpc_code":14,"http_code":503,"message":%q,"http_status":"Service Unavailable"}}`, e.text)
	}
	const response = "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"
	return &swap{
		request:    r.data[:end+1],
		substitute: append(bytes.Clone(r.data[:end]), '!'),
		answer:     fmt.Appendf(nil, response, len(body), body),
		size:       responseSize,
		rejects:    func(response []byte) bool { return !bytes.HasPrefix(response, []byte("HTTP/1.1 100")) },
	}
}

func responseSize(data []byte) int {
	source := bytes.NewReader(data)
	buffered := bufio.NewReader(source)
	response, err := http.ReadResponse(buffered, nil)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	if _, err := io.Copy(io.Discard, response.Body); err != nil {
		return 0
	}
	return len(data) - source.Len() - buffered.Buffered()
}
