// Boxoffice is a small shop for tickets that keeps its data in etcd. Its tests pass, and three of its routes have a
// race all the same. With REPAIRED=1, each of those checks its rule again inside its transaction.
package main

import (
	"flag"
	"log"
	"net/http"
	"os"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func main() {
	listen := flag.String("listen", "127.0.0.1:8080", "address of this service")
	endpoint := flag.String("etcd", "127.0.0.1:2379", "address of etcd")
	flag.Parse()
	etcd, err := clientv3.NewFromURL(*endpoint)
	if err != nil {
		log.Fatal(err)
	}
	o := office{store{etcd}, os.Getenv("REPAIRED") != ""}
	http.HandleFunc("GET /{$}", o.page)
	http.Handle("POST /signup", action(o.signUp))
	http.Handle("POST /vouchers", action(o.issueVoucher))
	http.Handle("POST /events", action(o.announce))
	http.Handle("POST /vouchers/{code}/redeem", o.signedIn(o.redeem))
	http.Handle("POST /events/{id}/tickets", o.signedIn(o.buy))
	http.Handle("POST /tickets/{id}/check-in", o.signedIn(o.checkIn))
	http.Handle("POST /tickets/{id}/refund", o.signedIn(o.refund))
	log.Fatal(http.ListenAndServe(*listen, nil))
}
