package contents

import (
	"fmt"
	"math/rand/v2"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/lockcheck/lockcheck/backends"
)

// walk makes random changes with a point after each, and returns to random points in between.
func walk(t *testing.T, e backends.Endpoint, change func(key, value int), dump func() string) {
	d, random := follow(t, e), rand.New(rand.NewPCG(1, 2))
	var points []*Point
	var dumps []string
	for step := range 60 {
		p, err := d.Save(t.Context())
		must(t, err)
		points, dumps = append(points, p), append(dumps, dump())
		change(random.IntN(4), random.IntN(4))
		if step%3 < 2 {
			continue
		}
		i := random.IntN(len(points))
		if must(t, d.Return(t.Context(), points[i])); dump() != dumps[i] || summary(t, d) != "" {
			t.Fatalf("step %d: the point %d has %s and the changes %q, want %s", step, i, dump(), summary(t, d), dumps[i])
		}
	}
	// The first of two changes to different rows is taken out.
	must(t, d.Return(t.Context(), points[0]))
	change(8, 1)
	first, err1 := d.Save(t.Context())
	change(9, 1)
	second, err2 := d.Save(t.Context())
	must(t, err1, err2, d.Return(t.Context(), points[0]))
	change(9, 1)
	want := dump()
	if must(t, d.Return(t.Context(), second.Without(first))); dump() != want || len(first.Changes()) == 0 {
		t.Errorf("without the changes %v, the data is %s, want %s", first.Changes(), dump(), want)
	}
}

func TestPointsInSQL(t *testing.T) {
	eachSQL(t, func(t *testing.T, e backends.Endpoint) {
		c := connect(t, e)
		c.run(t, "CREATE TABLE keyed (id int PRIMARY KEY, n int); CREATE TABLE plain (id int, n int)")
		walk(t, e, func(key, value int) {
			c.run(t, fmt.Sprintf("DELETE FROM keyed WHERE id = %d; UPDATE plain SET n = %d WHERE id = %[1]d", key, value))
			if value > 0 {
				c.run(t, fmt.Sprintf("INSERT INTO keyed VALUES (%d, %d); INSERT INTO plain VALUES (%[1]d, 0)", key, value))
			}
		}, func() string { return c.run(t, "SELECT * FROM keyed ORDER BY 1; SELECT * FROM plain ORDER BY 1, 2") })
	})
}

func TestPointsInRedis(t *testing.T) {
	e := start(t, "redis")
	c := connect(t, e)
	walk(t, e, func(key, value int) {
		c.run(t, fmt.Sprintf([]string{"DEL k%d k%[1]d%d", "SET k%d %d", "SET k%d %d EX 600", "RPUSH list k%d%d"}[value], key, value))
	}, func() string { return c.run(t, "MGET k0 k1 k2 k3 k8 k9; LRANGE list 0 -1") })
}

func TestPointsInEtcd(t *testing.T) {
	e := start(t, "etcd")
	c, err := clientv3.NewFromURL(e.URL)
	must(t, err)
	defer c.Close()
	walk(t, e, func(key, value int) {
		op := clientv3.OpPut(fmt.Sprint(key), fmt.Sprint(value))
		if value == 0 {
			op = clientv3.OpDelete(fmt.Sprint(key))
		}
		_, err := c.Do(t.Context(), op)
		must(t, err)
	}, func() (text string) {
		all, err := c.Get(t.Context(), "", clientv3.WithPrefix())
		must(t, err)
		for _, kv := range all.Kvs {
			text += fmt.Sprintf("%s=%s ", kv.Key, kv.Value)
		}
		return text
	})
}
