package program

import (
	"fmt"
	"testing"
)

func TestOnlyAndSkipMatchPartsOfRoutes(t *testing.T) {
	const route = "POST /orders/{id}/pay"
	for pattern, want := range map[string]bool{
		route: true, "pay": true, "post  /orders": true, "/orders/*/pay": true, "/orders/:order/pay": true, "/orders/{orderId}/pay": true,
		"GET /orders": false, "/orders/pay": false, "p.y": false, "(": false, "\xff": false,
	} {
		if only, skip := (&Suite{Only: []string{pattern}}).Chooses(route), (&Suite{Skip: []string{pattern}}).Chooses(route); only != want || skip == want {
			t.Errorf("%q: --only chooses the route: %v, --skip: %v", pattern, only, skip)
		}
	}
}

func TestEachRouteBelongsToOneShard(t *testing.T) {
	sizes := map[int]int{}
	for i := range 200 {
		owners := 0
		for n := 1; n <= 4; n++ {
			if (&Suite{Shard: fmt.Sprint(n, " / 4")}).Owns(fmt.Sprint("POST /route", i)) {
				owners++
				sizes[n]++
			}
		}
		if owners != 1 {
			t.Fatalf("the route %d has %d shards", i, owners)
		}
	}
	if min(sizes[1], sizes[2], sizes[3], sizes[4]) < 35 {
		t.Errorf("the shards have %v routes", sizes)
	}
}
