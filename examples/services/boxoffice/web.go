package main

import (
	"cmp"
	_ "embed"
	"errors"
	"html/template"
	"log"
	"net/http"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// refusal tells a customer why a request is not allowed.
type refusal string

func (r refusal) Error() string { return string(r) }

// action handles a form. After a success, the browser returns to the page.
type action func(http.ResponseWriter, *http.Request) error

func (a action) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch err := a(w, r); {
	case errors.As(err, new(refusal)):
		http.Error(w, err.Error(), http.StatusConflict)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	default:
		http.Redirect(w, r, "/", http.StatusSeeOther)
	}
}

// user returns the name of whoever has sent a request, or "".
func (o office) user(r *http.Request) (string, error) {
	cookie, _ := r.Cookie("session") // nil if there is none
	return o.get(r.Context(), "sessions/"+cmp.Or(cookie, &http.Cookie{}).Value)
}

func (o office) signedIn(handle func(r *http.Request, user string) error) action {
	return func(_ http.ResponseWriter, r *http.Request) error {
		user, err := o.user(r)
		if err != nil || user == "" {
			return cmp.Or[error](err, refusal("Sign up first."))
		}
		return handle(r, user)
	}
}

//go:embed page.html
var source string

var layout = template.Must(template.New("page").Parse(source))

func (o office) page(w http.ResponseWriter, r *http.Request) {
	user, err := o.user(r)
	all, failure := o.etcd.Get(r.Context(), "", clientv3.WithPrefix())
	if err = errors.Join(err, failure); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	data := map[string]map[string]string{"credit": {}, "vouchers": {}, "seats": {}, "tickets": {}}
	for _, kv := range all.Kvs {
		if kind, id, _ := strings.Cut(string(kv.Key), "/"); data[kind] != nil {
			data[kind][id] = string(kv.Value)
		}
	}
	if err := layout.Execute(w, map[string]any{"user": user, "data": data}); err != nil {
		log.Print(err)
	}
}
